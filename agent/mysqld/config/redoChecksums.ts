/**
 * Keeps redo log checksums enabled.
 *
 * With checksums enabled, crash recovery stops at the first block that was written without one, which loses
 * commits and entire tables (measured on 9.7.4). With checksums disabled, mysqld reads both kinds of block.
 * So a mysqld that may have written such blocks starts with checksums disabled, and they are enabled at run
 * time.
 */
import { getErrorMessage } from "../../../utils/errorMessage";
import { saveLastGoodConfig, saveStartupConfigAsLastGood, readStartupUserConfig } from "./lastGoodOptions";
import type { MysqldServer } from "../server";
import { sleep } from "../../runtime/sleep";
import { getMyCnfOption } from "./userOption";

const OPTION = "innodb_log_checksums";

/** The user may have set the option, but only RedoChecksumEnforcer changes it. */
export const omitRedoChecksumOption = (
  online: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(online).filter(([name]) => name !== OPTION));

/**
 * Returns the arguments for starting on data that was written under `previousUserConfig`, which may differ
 * from the current configuration.
 */
export function buildRedoChecksumArgs(previousUserConfig: string | undefined): readonly string[] {
  const value = getMyCnfOption(previousUserConfig ?? "", OPTION);
  return value !== undefined && /^(off|false|0)$/i.test(value) ? ["--innodb-log-checksums=OFF"] : [];
}

const LSN_QUERY =
  "SHOW GLOBAL STATUS WHERE variable_name IN ('Innodb_redo_log_checkpoint_lsn', 'Innodb_redo_log_current_lsn')";
const POLL_MS = 200;
const QUERY_TIMEOUT_MS = 5_000;
/** Long enough to flush a large buffer pool. */
const FLUSH_TIMEOUT_MS = 600_000;

export class RedoChecksumEnforcer {
  /** Pages are being flushed until recovery no longer needs the redo log blocks without checksums. */
  isFlushing = false;

  /** @param onFlushed called when the flush has finished or timed out */
  constructor(
    private readonly server: MysqldServer,
    private readonly onFlushed: () => void,
  ) {}

  /** Enables checksums if they are disabled. Never rejects: an error is returned under the option's name. */
  enable(): Promise<Readonly<Record<string, string>>> {
    return this.tryEnable().then(
      () => ({}),
      (error: unknown) => ({ [OPTION]: getErrorMessage(error) }),
    );
  }

  private async tryEnable(): Promise<void> {
    const session = this.server.session("online");
    const { isOn } = await session.row(`SELECT @@global.${OPTION} isOn`, QUERY_TIMEOUT_MS);
    if (Number(isOn) === 1) return;
    await this.recordDisabled();
    await session.query(`SET GLOBAL ${OPTION}=ON`, QUERY_TIMEOUT_MS);
    const { current } = await this.readLsns();
    this.isFlushing = true;
    void this.flush(current).finally(() => {
      this.isFlushing = false;
      this.onFlushed();
    });
  }

  /** Makes the next start disable checksums, in case mysqld crashes before the pages are flushed. */
  private async recordDisabled(): Promise<void> {
    const { options, configFile } = this.server;
    const started = (await readStartupUserConfig(configFile)) ?? "";
    await saveLastGoodConfig(options.paths.datadir, `${started}\n${OPTION}=OFF\n`);
  }

  /** Waits until the checkpoint reaches `end`. Never rejects. */
  private async flush(end: bigint): Promise<void> {
    const { options, runningPid } = this.server;
    options.log("the redo log was written without checksums; flushing dirty pages to the data files");
    const endsAt = performance.now() + FLUSH_TIMEOUT_MS;
    while (this.server.runningPid === runningPid && performance.now() < endsAt) {
      const position = await this.readLsns().catch(() => undefined);
      if (position !== undefined && position.checkpoint >= end) return this.recordEnabled();
      await sleep(POLL_MS);
    }
    options.log("timed out flushing dirty pages after enabling redo log checksums");
  }

  /** From here on recovery relies on checksums again, so the next start enables them. */
  private async recordEnabled(): Promise<void> {
    const { options, configFile } = this.server;
    options.log(
      "flushed dirty pages; crash recovery no longer needs the redo log that was written without checksums",
    );
    await saveStartupConfigAsLastGood(options.paths.datadir, configFile).catch((error: unknown) =>
      options.log("failed to save the last working MySQL options", { error: getErrorMessage(error) }),
    );
  }

  private async readLsns(): Promise<{ readonly checkpoint: bigint; readonly current: bigint }> {
    const rows = await this.server.session("online").query(LSN_QUERY, QUERY_TIMEOUT_MS);
    const position = (of: string): bigint =>
      BigInt(String(rows.find((row) => String(row["Variable_name"]).endsWith(of))?.["Value"]));
    return { checkpoint: position("checkpoint_lsn"), current: position("current_lsn") };
  }
}
