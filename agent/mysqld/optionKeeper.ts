/**
 * Keeps the options that mysqld takes without a restart as they are asked for: set, and taken back when they
 * no longer are.
 */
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

/** How often is asked whom init_connect keeps out. */
const LOGINS_MS = 10_000;
/** How long until options are set again about which mysqld did not answer, */
const UNANSWERED_RETRY_MS = 10_000;
/** and until those that it refused: a buffer pool that is still being resized takes no new size. */
const REFUSED_RETRY_MS = 60_000;

type Aside = (what: string, work: (session: Session) => Promise<void>) => void;

export class OptionKeeper {
  /** undefined = nobody has said yet. */
  private online: Readonly<Record<string, string>> | undefined;
  private logBytes: string | undefined;
  private result: OnlineOptions | undefined;
  private again: NodeJS.Timeout | undefined;
  /** One run after the other: a late statement of the previous run would undo the next one's. */
  private setting: Promise<void> = Promise.resolve();
  /** Dirty pages are being flushed because mysqld will be stopped. */
  private flushing = false;
  /** In place of the user's delay of commits. */
  private slowed: Readonly<Record<string, string>> = {};
  private readonly redo: RedoChecksums;
  /** By its `init_connect`. */
  private keptOut: string | undefined;
  /** What that is, and since when (ms since 1970). */
  private atLogin: { readonly run: string | undefined; readonly since: number } | undefined;

  /** @param aside runs work in the queue of the verbs */
  constructor(
    private readonly server: Server,
    private readonly aside: Aside,
  ) {
    this.redo = new RedoChecksums(server, () => this.set({ again: true }));
    setInterval(() => void this.lookAtLogins(), LOGINS_MS).unref();
  }

  /** Options refused at the start are reported only together with the online ones. */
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

  /** Sets the options that are wanted by then. `taken` is unknown meanwhile, unless this only tries again. */
  set({ again = false } = {}): void {
    this.setLogBytes();
    if (!again && this.server.runningPid !== undefined) this.result = { pending: true };
    const run = (): Promise<void> => this.server.logins.notDuring(() => this.setNow());
    this.setting = this.setting.then(run).catch((error: unknown) => {
      this.server.options.log("options not set", { error: errorText(error) });
      this.setAgainIn(UNANSWERED_RETRY_MS);
    });
  }

  /** Writes dirty pages as fast as the disk takes them, or as the user set. */
  flush(flushing: boolean): void {
    if (flushing === this.flushing) return;
    this.flushing = flushing;
    this.setAlone(dirtyPages(this.online ?? {}, flushing));
  }

  /** Never less than the user set. The next agent takes it back with all else that nobody asks for. */
  slowCommits(delayMs: number | undefined): void {
    const micros = Math.round((delayMs ?? 0) * 1_000);
    const delay = micros > Number(this.online?.[COMMIT_DELAY] ?? 0) ? String(micros) : undefined;
    if (delay === this.slowed[COMMIT_DELAY]) return;
    this.slowed = delay === undefined ? {} : { [COMMIT_DELAY]: delay };
    this.setAlone({ [COMMIT_DELAY]: delay ?? this.online?.[COMMIT_DELAY] });
  }

  private setAlone(options: OnlineValues): void {
    if (this.server.runningPid === undefined) return; // They go with the others when it runs.
    this.setting = this.setting.then(async () => {
      // A session that is open already: while clients reconnect to a gate that has just closed, a login would
      // delay one of them.
      const outcome = await setOnline(this.server.session("observe"), options);
      if (Object.keys(outcome?.unanswered ?? {}).length > 0) this.setAgainIn(UNANSWERED_RETRY_MS);
    });
  }

  /**
   * In the queue of the verbs: together with a START REPLICA it makes mysqld hang forever, and mysqld then
   * accepts no connections (MySQL 9.7.4).
   */
  private setLogBytes(): void {
    const { server, online } = this;
    if (online === undefined || server.runningPid === undefined) return;
    this.aside("max_binlog_size not set", async (session) => {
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
    if (outcome === undefined) return; // Others are wanted: their run is next.
    const run = logins.options["init_connect"];
    if (this.atLogin?.run !== run) this.atLogin = { run, since: Date.now() };
    const refused = { ...outcome.refused, ...logins.refused };
    const unanswered = { ...outcome.unanswered, ...late, ...former.unanswered };
    const isPending = Object.keys(unanswered).length > 0;
    this.result = { refused, ...(online && { takesBack: true }), ...(isPending && { pending: true }) };
    if (!isPending && Object.keys(refused).length === 0) return;
    server.options.log("options not set", { refused, unanswered });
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

  /** What nobody asks for any more. Never rejects. */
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
