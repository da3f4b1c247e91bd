/** Keeps mysqld's dynamic options at their desired values, and resets those that are no longer specified. */
import { isDeepStrictEqual } from "node:util";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { DynamicOptionsStatus } from "../../../api/wire/memberStatus";
import { toSetGlobalValue } from "../../../api/plan/effectiveOptions";
import { MYSQL_OPTION_DEFAULTS, selectDynamicOptionDefaults } from "./config";
import { computeDirtyPageOptions } from "./dirtyPages";
import {
  describeInitConnectFailures,
  buildInitConnectFailuresQuery,
  omitInvalidInitConnect,
} from "./initConnect";
import { readStartupUserConfig } from "./lastGoodOptions";
import { fitBufferPool, setDynamicMysqlOptions } from "./dynamicOptions";
import { computeConnectionLimits } from "../connections/ownConnections";
import { RedoChecksumEnforcer, omitRedoChecksumOption } from "./redoChecksums";
import type { MysqldServer } from "../server";
import type { MysqlSession } from "../connections/session";
import { isOptionSetAsLoose, queryOptionsToReset, type DynamicOptionValues } from "./resetOptions";

const MAX_BINLOG_SIZE = "max_binlog_size";
/** In microseconds. */
const COMMIT_DELAY = "binlog_group_commit_sync_delay";

const LOGIN_CHECK_INTERVAL_MS = 10_000;
const UNANSWERED_RETRY_MS = 10_000;
/** The retry delay for rejected options. */
const REFUSED_RETRY_MS = 60_000;

type RunInActionQueue = (description: string, work: (session: MysqlSession) => Promise<void>) => void;

export class DynamicOptionManager {
  /** The desired options. Undefined until they have been received. */
  private desiredOptions: Readonly<Record<string, string>> | undefined;
  private maxBinlogSize: string | undefined;
  private result: DynamicOptionsStatus | undefined;
  private retryTimer: NodeJS.Timeout | undefined;
  /** Serialises the runs, because a late statement from one run would undo the next. */
  private pendingRun: Promise<void> = Promise.resolve();
  /** Dirty pages are being flushed because mysqld will be stopped. */
  private isFlushing = false;
  /** Overrides the user's commit delay while writes are throttled. */
  private throttleOptions: Readonly<Record<string, string>> = {};
  private readonly redoChecksums: RedoChecksumEnforcer;
  private loginFailure: string | undefined;
  /** The current `init_connect` value, and since when it has been set, in Unix milliseconds. */
  private initConnect: { readonly sql: string | undefined; readonly since: number } | undefined;

  constructor(
    private readonly server: MysqldServer,
    private readonly runInActionQueue: RunInActionQueue,
  ) {
    this.redoChecksums = new RedoChecksumEnforcer(server, () => this.set({ again: true }));
    setInterval(() => void this.checkLoginFailures(), LOGIN_CHECK_INTERVAL_MS).unref();
  }

  /** Options that were rejected at startup are reported only once the dynamic ones have a result. */
  get status(): DynamicOptionsStatus | undefined {
    const { result, server, loginFailure } = this;
    if (result?.refused === undefined) return result;
    const logins = loginFailure !== undefined && { init_connect: loginFailure };
    return { ...result, refused: { ...server.rejectedOptions, ...logins, ...result.refused } };
  }

  setDesired({ max_binlog_size: logBytes, ...online }: Readonly<Record<string, string>>): void {
    const desired = omitRedoChecksumOption(online);
    // Intents also change for other reasons, such as the archive's position, which must not look like a change here.
    const again = logBytes === this.maxBinlogSize && isDeepStrictEqual(desired, this.desiredOptions);
    this.maxBinlogSize = logBytes;
    this.desiredOptions = desired;
    this.set({ again });
  }

  /** Queues a run with the latest desired options. `status` is pending meanwhile, unless this is a retry. */
  set({ again = false } = {}): void {
    this.setMaxBinlogSize();
    if (!again && this.server.runningPid !== undefined) this.result = { pending: true };
    const run = (): Promise<void> => this.server.loginHold.withHoldSuspended(() => this.setNow());
    this.pendingRun = this.pendingRun.then(run).catch((error: unknown) => {
      this.server.options.log("failed to set the MySQL options", { error: getErrorMessage(error) });
      this.scheduleRetry(UNANSWERED_RETRY_MS);
    });
  }

  /** Like `set`, but resolves when the run has ended. Never rejects. */
  setAndWait(): Promise<void> {
    this.set();
    return this.pendingRun;
  }

  /** Flushes dirty pages as fast as the disk allows, or returns to the user's settings. */
  setFlushing(flushing: boolean): void {
    if (flushing === this.isFlushing) return;
    this.isFlushing = flushing;
    this.setSubset(computeDirtyPageOptions(this.desiredOptions ?? {}, flushing));
  }

  /**
   * Never lowers the user's own delay. A restarted agent resets it along with all other unspecified options.
   */
  throttleCommits(delayMs: number | undefined): void {
    const micros = Math.round((delayMs ?? 0) * 1_000);
    const delay = micros > Number(this.desiredOptions?.[COMMIT_DELAY] ?? 0) ? String(micros) : undefined;
    if (delay === this.throttleOptions[COMMIT_DELAY]) return;
    this.throttleOptions = delay === undefined ? {} : { [COMMIT_DELAY]: delay };
    this.setSubset({ [COMMIT_DELAY]: delay ?? this.desiredOptions?.[COMMIT_DELAY] });
  }

  private setSubset(options: DynamicOptionValues): void {
    if (this.server.runningPid === undefined) return; // They are set with the rest after the start.
    this.pendingRun = this.pendingRun.then(async () => {
      // Use a session that is already open. While clients are reconnecting to a server that has just closed
      // to them, a new login would delay one of them.
      const outcome = await setDynamicMysqlOptions(this.server.session("observe"), options);
      if (Object.keys(outcome?.unconfirmedOptions ?? {}).length > 0) this.scheduleRetry(UNANSWERED_RETRY_MS);
    });
  }

  /**
   * This runs in the action queue, because setting the option during START REPLICA can deadlock mysqld
   * (mysql.md, Starting replication).
   */
  private setMaxBinlogSize(): void {
    const { server, desiredOptions } = this;
    if (desiredOptions === undefined || server.runningPid === undefined) return;
    this.runInActionQueue("failed to set max_binlog_size", async (session) => {
      if (
        this.maxBinlogSize === undefined &&
        isOptionSetAsLoose(await this.readStartupConfig(), MAX_BINLOG_SIZE)
      )
        return;
      const bytes = toSetGlobalValue(this.maxBinlogSize ?? MYSQL_OPTION_DEFAULTS[MAX_BINLOG_SIZE] ?? "");
      const { present } = await session.row(`SELECT @@global.${MAX_BINLOG_SIZE} present`);
      if (String(present) !== bytes) await session.query(`SET GLOBAL ${MAX_BINLOG_SIZE}=${Number(bytes)}`);
    });
  }

  private get maxPoolBytes(): number | undefined {
    return this.server.options.getLimits?.()?.maxPoolBytes;
  }

  private async setNow(): Promise<void> {
    const { desiredOptions, server } = this;
    clearTimeout(this.retryTimer);
    if (server.runningPid === undefined) return;
    const redoErrors = await this.redoChecksums.enable();
    const session = server.session("online");
    const desired = {
      ...selectDynamicOptionDefaults(await server.userConfig()),
      ...desiredOptions,
      ...computeConnectionLimits(desiredOptions ?? {}),
      ...computeDirtyPageOptions(desiredOptions ?? {}, this.isFlushing || this.redoChecksums.isFlushing),
      ...this.throttleOptions,
    };
    const logins = await omitInvalidInitConnect(server.session("login"), desired);
    const resets = desiredOptions === undefined ? {} : await this.findOptionsToReset(session, desired);
    const isWanted = (): boolean => desiredOptions === this.desiredOptions;
    const options = await fitBufferPool(session, { ...resets.options, ...logins.options }, this.maxPoolBytes);
    const outcome = await setDynamicMysqlOptions(session, options, isWanted);
    if (outcome === undefined) return; // A run with newer options is queued.
    const sql = logins.options["init_connect"];
    if (this.initConnect?.sql !== sql) this.initConnect = { sql, since: Date.now() };
    const refused = { ...outcome.rejectedOptions, ...logins.rejectedOptions };
    const unanswered = { ...outcome.unconfirmedOptions, ...redoErrors, ...resets.unconfirmedOptions };
    const isPending = Object.keys(unanswered).length > 0;
    this.result = {
      refused,
      ...(isPending && { pending: true }),
    };
    if (!isPending && Object.keys(refused).length === 0) return;
    // MySQL's errors quote the values, which may come from a Secret. The cluster's status has the reasons.
    server.options.log("failed to set some MySQL options", {
      refused: Object.keys(refused),
      unanswered: Object.keys(unanswered),
    });
    this.scheduleRetry(isPending ? UNANSWERED_RETRY_MS : REFUSED_RETRY_MS);
  }

  private scheduleRetry(ms: number): void {
    clearTimeout(this.retryTimer);
    this.retryTimer = setTimeout(() => this.set({ again: true }), ms).unref();
  }

  private async checkLoginFailures(): Promise<void> {
    const { sql = "", since = 0 } = this.initConnect ?? {};
    const isRun = sql !== "" && this.server.runningPid !== undefined;
    const rows = isRun
      ? this.server.session("login").query(buildInitConnectFailuresQuery(since), LOGIN_CHECK_INTERVAL_MS)
      : [];
    this.loginFailure = describeInitConnectFailures(await Promise.resolve(rows).catch(() => []));
  }

  /** Returns the reset values of options that are no longer specified. Never rejects. */
  private async findOptionsToReset(
    session: MysqlSession,
    desired: DynamicOptionValues,
  ): Promise<{
    readonly options?: DynamicOptionValues;
    readonly unconfirmedOptions?: Readonly<Record<string, string>>;
  }> {
    try {
      return {
        options: await queryOptionsToReset(session, {
          desiredOptions: desired,
          startupConfig: await this.readStartupConfig(),
        }),
      };
    } catch (error) {
      return { unconfirmedOptions: { "options taken back": getErrorMessage(error) } };
    }
  }

  private async readStartupConfig(): Promise<string> {
    return (await readStartupUserConfig(this.server.configFile).catch(() => undefined)) ?? "";
  }
}
