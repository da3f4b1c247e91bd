/** Keeps mysqld's dynamic options at their desired values, and resets those that are no longer specified. */
import { errorText } from "../../api/kinds/errorText";
import type { OnlineOptions } from "../../api/wire/memberStatus";
import { sqlValue } from "../../api/plan/effectiveOptions";
import { DEFAULTS, onlineDefaults } from "./config";
import { dirtyPages } from "./dirtyPages";
import { cutOff, readCutOff, withoutHarm } from "./initConnect";
import { startedWith } from "./lastGoodOptions";
import { setOnline } from "./onlineOptions";
import { connectionOptions } from "./ownConnections";
import { RedoChecksums, withoutChecksums } from "./redoChecksums";
import type { Server } from "./server";
import type { Session } from "./session";
import { isLoose, takenBack, type OnlineValues } from "./takenBack";

const LOG_BYTES = "max_binlog_size";
/** In microseconds. */
const COMMIT_DELAY = "binlog_group_commit_sync_delay";

/** How often the agent checks for logins that init_connect has aborted. */
const LOGINS_MS = 10_000;
/** The retry delay for options that got no response. */
const UNANSWERED_RETRY_MS = 10_000;
/**
 * The retry delay for rejected options. For example, a buffer pool that is being resized rejects a new size.
 */
const REFUSED_RETRY_MS = 60_000;

type Aside = (what: string, work: (session: Session) => Promise<void>) => void;

export class OptionKeeper {
  /** The desired options. Undefined until they have been received. */
  private online: Readonly<Record<string, string>> | undefined;
  private logBytes: string | undefined;
  private result: OnlineOptions | undefined;
  private again: NodeJS.Timeout | undefined;
  /** Serialises the runs, because a late statement from one run would undo the next. */
  private setting: Promise<void> = Promise.resolve();
  /** Dirty pages are being flushed because mysqld will be stopped. */
  private flushing = false;
  /** Overrides the user's commit delay while writes are throttled. */
  private slowed: Readonly<Record<string, string>> = {};
  private readonly redo: RedoChecksums;
  /** Describes the logins that `init_connect` has aborted. */
  private keptOut: string | undefined;
  /** The current `init_connect` value, and since when it has been set, in Unix milliseconds. */
  private atLogin: { readonly run: string | undefined; readonly since: number } | undefined;

  constructor(
    private readonly server: Server,
    private readonly aside: Aside,
  ) {
    this.redo = new RedoChecksums(server, () => this.set({ again: true }));
    setInterval(() => void this.lookAtLogins(), LOGINS_MS).unref();
  }

  /** Options that were rejected at startup are reported only once the dynamic ones have a result. */
  get taken(): OnlineOptions | undefined {
    const { result, server, keptOut } = this;
    if (result?.refused === undefined) return result;
    const logins = keptOut !== undefined && { init_connect: keptOut };
    return { ...result, refused: { ...server.refusedOptions, ...logins, ...result.refused } };
  }

  want({ max_binlog_size: logBytes, ...online }: Readonly<Record<string, string>>): void {
    this.logBytes = logBytes;
    this.online = withoutChecksums(online);
    this.set();
  }

  /** Queues a run with the latest desired options. `status` is pending meanwhile, unless this is a retry. */
  set({ again = false } = {}): void {
    this.setLogBytes();
    if (!again && this.server.runningPid !== undefined) this.result = { pending: true };
    const run = (): Promise<void> => this.server.logins.notDuring(() => this.setNow());
    this.setting = this.setting.then(run).catch((error: unknown) => {
      this.server.options.log("failed to set the MySQL options", { error: errorText(error) });
      this.setAgainIn(UNANSWERED_RETRY_MS);
    });
  }

  /** Flushes dirty pages as fast as the disk allows, or returns to the user's settings. */
  flush(flushing: boolean): void {
    if (flushing === this.flushing) return;
    this.flushing = flushing;
    this.setAlone(dirtyPages(this.online ?? {}, flushing));
  }

  /**
   * Never lowers the user's own delay. A restarted agent resets it along with all other unspecified options.
   */
  slowCommits(delayMs: number | undefined): void {
    const micros = Math.round((delayMs ?? 0) * 1_000);
    const delay = micros > Number(this.online?.[COMMIT_DELAY] ?? 0) ? String(micros) : undefined;
    if (delay === this.slowed[COMMIT_DELAY]) return;
    this.slowed = delay === undefined ? {} : { [COMMIT_DELAY]: delay };
    this.setAlone({ [COMMIT_DELAY]: delay ?? this.online?.[COMMIT_DELAY] });
  }

  private setAlone(options: OnlineValues): void {
    if (this.server.runningPid === undefined) return; // They are set with the rest after the start.
    this.setting = this.setting.then(async () => {
      // Use a session that is already open. While clients are reconnecting to a server that has just closed
      // to them, a new login would delay one of them.
      const outcome = await setOnline(this.server.session("observe"), options);
      if (Object.keys(outcome?.unanswered ?? {}).length > 0) this.setAgainIn(UNANSWERED_RETRY_MS);
    });
  }

  /**
   * This runs in the action queue, because setting the option during START REPLICA makes mysqld hang
   * permanently and stop accepting connections (MySQL 9.7.4).
   */
  private setLogBytes(): void {
    const { server, online } = this;
    if (online === undefined || server.runningPid === undefined) return;
    this.aside("failed to set max_binlog_size", async (session) => {
      if (this.logBytes === undefined && isLoose(await this.started(), LOG_BYTES)) return;
      const bytes = sqlValue(this.logBytes ?? DEFAULTS[LOG_BYTES] ?? "");
      const { present } = await session.row(`SELECT @@global.${LOG_BYTES} present`);
      if (String(present) !== bytes) await session.query(`SET GLOBAL ${LOG_BYTES}=${Number(bytes)}`);
    });
  }

  private async setNow(): Promise<void> {
    const { online, server } = this;
    clearTimeout(this.again);
    if (server.runningPid === undefined) return;
    const late = await this.redo.switchOn();
    const session = server.session("online");
    const wanted = {
      ...onlineDefaults(await server.userConfig()),
      ...online,
      ...connectionOptions(online ?? {}),
      ...dirtyPages(online ?? {}, this.flushing || this.redo.isFlushing),
      ...this.slowed,
    };
    const logins = await withoutHarm(server.session("login"), wanted);
    const former = online === undefined ? {} : await this.former(session, wanted);
    const isWanted = (): boolean => online === this.online;
    const outcome = await setOnline(session, { ...former.options, ...logins.options }, isWanted);
    if (outcome === undefined) return; // A run with newer options is queued.
    const run = logins.options["init_connect"];
    if (this.atLogin?.run !== run) this.atLogin = { run, since: Date.now() };
    const refused = { ...outcome.refused, ...logins.refused };
    const unanswered = { ...outcome.unanswered, ...late, ...former.unanswered };
    const isPending = Object.keys(unanswered).length > 0;
    this.result = { refused, ...(online && { takesBack: true }), ...(isPending && { pending: true }) };
    if (!isPending && Object.keys(refused).length === 0) return;
    server.options.log("failed to set some MySQL options", { refused, unanswered });
    this.setAgainIn(isPending ? UNANSWERED_RETRY_MS : REFUSED_RETRY_MS);
  }

  private setAgainIn(ms: number): void {
    clearTimeout(this.again);
    this.again = setTimeout(() => this.set({ again: true }), ms).unref();
  }

  private async lookAtLogins(): Promise<void> {
    const { run = "", since = 0 } = this.atLogin ?? {};
    const isRun = run !== "" && this.server.runningPid !== undefined;
    const rows = isRun ? this.server.session("login").query(readCutOff(since), LOGINS_MS) : [];
    this.keptOut = cutOff(await Promise.resolve(rows).catch(() => []));
  }

  /** Returns the reset values of options that are no longer specified. Never rejects. */
  private async former(
    session: Session,
    wanted: OnlineValues,
  ): Promise<{ readonly options?: OnlineValues; readonly unanswered?: Readonly<Record<string, string>> }> {
    try {
      return { options: await takenBack(session, { wanted, started: await this.started() }) };
    } catch (error) {
      return { unanswered: { "options taken back": errorText(error) } };
    }
  }

  private async started(): Promise<string> {
    return (await startedWith(this.server.configFile).catch(() => undefined)) ?? "";
  }
}
