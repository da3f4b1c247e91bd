/** Copies a donor's data into a folder of the Job with remote CLONE. */
import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { escape } from "mysql2";
import type { BackupConfig } from "../../api/wire/backups";
import { CLONE_MIB_PER_S } from "../../api/mysql/clone";
import { errorText } from "../../api/kinds/errorText";
import { SEALED } from "../../keyring/volume";
import { withRoom } from "./disk";
import type { Account, Donor } from "./donor";
import { Mysqld, PASSING, type Program } from "./mysqld";
import type { Progress } from "./progress";

const MIB = 2 ** 20;
const LOOK_MS = 500;
/** A waiting commit on the donor blocks a clone indefinitely (docs/design/mysql.md, Clone). */
const STALL_MS = 60_000;
/** Each thread counts towards the donor's `max_connections`. */
const THREADS = 4;

const STAGES =
  "SELECT SUM(estimate) estimate, SUM(data) data, GROUP_CONCAT(state) states FROM performance_schema.clone_progress";

export interface CloneInput {
  readonly program: Program;
  readonly config: Pick<BackupConfig, "source" | "tls" | "scratch" | "bytesPerSecond">;
  readonly account: Account;
  readonly donor: Donor;
  readonly progress: Progress;
}

/**
 * Clones into `target`, which must not exist. @throws Error if the donor or the recipient fails, or the clone
 * stalls
 */
export async function cloneInto(target: string, input: CloneInput): Promise<void> {
  const { program, config, donor } = input;
  const own = join(config.scratch, "recipient");
  const options = { ...donor.options, ...donor.compared, ...PASSING };
  const plugins = [...new Set([...donor.plugins, "mysql_clone.so"])].join(";");
  let server: Mysqld | undefined;
  try {
    await rm(own, { recursive: true, force: true }); // A killed attempt may have left it.
    await Mysqld.initialise(program, own, options);
    server = await Mysqld.start(program, own, { ...options, plugin_load_add: plugins });
    for (const [name, value] of Object.entries(settings(config)))
      await server.query(`SET GLOBAL ${name}=${typeof value === "number" ? value : escape(value)}`);
    const ended = new AbortController();
    const copying = server.query(statement(target, input));
    copying.catch(() => undefined);
    try {
      await Promise.race([copying, donor.gone, watch(server, input.progress, ended.signal)]);
      // The copy is encrypted with the recipient's keys, not the donor's.
      if (program.encryption) await copyFile(join(own, SEALED), join(target, SEALED));
    } finally {
      ended.abort();
    }
  } catch (error) {
    throw new Error(`failed to clone ${config.source.instance}: ${withRoom(errorText(error))}`, {
      cause: error,
    });
  } finally {
    await server?.kill();
    await rm(own, { recursive: true, force: true });
  }
}

function settings({
  source,
  tls,
  bytesPerSecond,
}: CloneInput["config"]): Readonly<Record<string, string | number>> {
  const asked = bytesPerSecond === undefined ? undefined : Math.max(1, Math.floor(bytesPerSecond / MIB));
  return {
    clone_valid_donor_list: `${source.host}:${source.port}`,
    clone_ssl_ca: join(tls, "ca.crt"),
    clone_max_data_bandwidth: asked ?? CLONE_MIB_PER_S[source.serves],
    clone_max_concurrency: THREADS,
  };
}

function statement(target: string, { account, config }: CloneInput): string {
  const { host, port } = config.source;
  const from = `${escape(account.username)}@${escape(host)}:${port} IDENTIFIED BY ${escape(account.password)}`;
  return `CLONE INSTANCE FROM ${from} DATA DIRECTORY = ${escape(target)} REQUIRE SSL`;
}

/** Reports progress, and rejects if the clone stalls. */
async function watch(server: Mysqld, progress: Progress, signal: AbortSignal): Promise<never> {
  let last = "";
  let movedAt = performance.now();
  for (;;) {
    await sleep(LOOK_MS, undefined, { signal });
    const [row] = await server.query(STAGES);
    progress.at(Number(row?.["data"] ?? 0), Number(row?.["estimate"] ?? 0));
    const now = JSON.stringify(row);
    if (now !== last) [last, movedAt] = [now, performance.now()];
    if (performance.now() - movedAt > STALL_MS)
      throw new Error(
        `the clone made no progress for ${STALL_MS / 1_000} s. A waiting commit on the donor may be blocking it`,
      );
  }
}
