/** Implements GroupMysqldPort for a real mysqld. */
import { rm } from "node:fs/promises";
import { errorText } from "../../api/kinds/errorText";
import { parseGtidSet } from "../../api/mysql/gtid";
import { boot, bootForClone, openFenceSessions, removeDoublewriteFiles } from "../mysqld/boot";
import { closeGate } from "../mysqld/gate";
import type { MysqlOptions } from "../mysqld/options";
import type { Session } from "../mysqld/session";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import { refuseWrites, replicationAccount, setGlobals } from "../mysqld/sql";
import { isStartupUnfinished, reapplyStartupSettings, resumeStartup } from "../mysqld/startupSteps";
import { unlogged } from "../mysqld/unlogged";
import { Counts } from "../replication/counts";
import { KeptMysqld } from "../replication/keptMysqld";
import { afterLook, UNKNOWN_LAG } from "../replication/lag";
import { leaveOtherSite } from "../replication/verbs/otherSite";
import { readDeposed, readSiteRows, takesNoWrites } from "../site/rows";
import { STARTS_AGAIN } from "../supervisor/protocol";
import type { Epoch, MemberId } from "../topology/member";
import { lookOf, namedIn, type Look, type Named } from "./look";
import type { GroupListener, GroupPort, Terms } from "./port";
import {
  admitToGroup,
  AFTER_BACKLOG,
  beginGroup,
  EVENTUAL,
  IS_SEALED,
  LOOK,
  nameLeader,
  numbering,
  READ_TERM,
  seal,
  setConsistency,
  setPrimary,
  settings,
  startGroup,
  STOP_GROUP,
  switchMode,
  UNSEAL,
  type Consistency,
  type Place,
} from "./sql";

const LOOK_MS = 2_000;
/** MySQL's own timeout is one minute, which does not include a clone. */
const START_MS = 90_000;
/** Leaving a group usually takes three seconds, but half a minute if it waits for failed members. */
const STOP_MS = 5_000;
/** The time that running transactions get to finish during a switchover. */
const HAND_OVER_S = 5;
const HAND_OVER_MS = 15_000;
/** This timeout is short because the member must keep reporting to its peers. */
const ROW_MS = 500;

export function createGroupMysqld(options: MysqlOptions): GroupPort {
  return new GroupMysqld(options);
}

class GroupMysqld extends KeptMysqld implements GroupPort {
  private listener: GroupListener | undefined;
  private epoch: Epoch | undefined;
  private entered: { readonly password: string; replacedAt?: number } | undefined;
  /** The user's dynamic MySQL options, which are applied together with the AUTO_INCREMENT offset. */
  private online: Readonly<Record<string, string>> = {};
  private slot: number | undefined;
  private lag = UNKNOWN_LAG;
  private named: Named | undefined;
  private last: MysqldSnapshot = {};
  private readonly counts = new Counts(this.server);
  private asides: Promise<void> = Promise.resolve();

  constructor(options: MysqlOptions) {
    super(options, {
      onExit: () => {
        this.forget();
        this.listener?.exited();
      },
      onShutdown: () => this.listener?.shutdown(),
    });
  }

  listen(listener: GroupListener): void {
    this.listener = listener;
  }

  async inspect(): Promise<boolean> {
    const state = await this.server.state();
    if (state.kind === "initialise") await this.server.kill(); // Left by a crashed agent; it is redone.
    if (state.kind !== "serve") return false;
    await this.server.endPreviousAgent();
    await openFenceSessions(this.server);
    if (await isStartupUnfinished(this.server)) return false; // `start` completes it.
    reapplyStartupSettings(this.server);
    return true;
  }

  async start({ isGivenUp }: { readonly isGivenUp: boolean }): Promise<{ readonly copied: boolean }> {
    if ((await this.server.state()).kind === "serve") {
      await this.server.withoutExitReports(() => resumeStartup(this.server, () => this.stopGroup()));
      this.keeper.set();
      return { copied: false };
    }
    await this.server.gone();
    const copied = (await this.server.state()).lastExit?.code === STARTS_AGAIN;
    await this.server.withoutExitReports(async () => {
      if (copied) await removeDoublewriteFiles(this.options.paths.datadir);
      await (isGivenUp ? bootForClone(this.server) : boot(this.server));
    });
    this.keeper.set();
    return { copied };
  }

  private async stopGroup(): Promise<void> {
    await this.leaveSite();
    await this.server.session("group").query(STOP_GROUP, START_MS);
  }

  async empty(): Promise<void> {
    // Hide the exit so that mysqld is not restarted before the last file has been deleted.
    await this.server.withoutExitReports(() => this.server.kill());
    this.forget();
    await rm(this.options.paths.datadir, { recursive: true, force: true }).finally(() =>
      this.listener?.exited(),
    );
  }

  async look(): Promise<Look> {
    const look = lookOf(await this.server.session("observe").batch(LOOK, LOOK_MS));
    this.note(look);
    await this.counts.look().catch(() => undefined); // The next poll tries again.
    if (!look.isMulti || look.standing !== "in") return look;
    this.named = await this.readNamed("named", ROW_MS).catch(() => this.named);
    return { ...look, named: this.named };
  }

  private async readNamed(purpose: string, limitMs: number): Promise<Named> {
    return namedIn((await this.server.session(purpose).batch([EVENTUAL, READ_TERM], limitMs))[1]);
  }

  async found(place: Place): Promise<void> {
    await this.prepare(place);
    const session = this.server.session("group");
    await session.query(beginGroup(true));
    // Always clear the flag. Otherwise the next START, perhaps days later, would bootstrap a second group.
    await this.enter().finally(() => session.query(beginGroup(false), LOOK_MS));
  }

  async join(place: Place): Promise<void> {
    await this.prepare(place);
    await this.enter();
  }

  async abandon(): Promise<void> {
    this.options.log("killing mysqld because the group that it is joining no longer exists");
    await this.server.kill();
  }

  private async prepare(place: Place): Promise<void> {
    this.named = undefined;
    await unlogged(this.server, [admitToGroup(replicationAccount(await this.options.secrets()))]);
    const statements = [...settings(place), setConsistency(place.consistency)];
    await this.server.session("group").batch(statements, LOOK_MS);
  }

  /** The AUTO_INCREMENT options must be among the requested options, because all others are reset. */
  override applyOnlineConfig(config: Readonly<Record<string, string>>): void {
    this.online = config;
    super.applyOnlineConfig({ ...config, ...numbering(this.slot) });
  }

  setSlot(slot: number | undefined): void {
    if (slot === this.slot) return;
    this.slot = slot;
    this.applyOnlineConfig(this.online);
  }

  setConsistency(level: Consistency | undefined): void {
    if (this.last.version === undefined) return;
    this.aside("failed to set group_replication_consistency", async (session) => {
      await session.query(setConsistency(level), LOOK_MS);
    });
  }

  private async enter(): Promise<void> {
    const account = replicationAccount(await this.options.secrets());
    this.entered = { password: account.password };
    await this.server.session("group").query(startGroup(account), START_MS);
  }

  /** A new password counts only after a delay, because the other members may not have the new Secret yet. */
  async isOutdated(): Promise<boolean> {
    const { password } = replicationAccount(await this.options.secrets());
    // If a previous agent joined the group, it most likely used the current password.
    const entered = (this.entered ??= { password });
    if (entered.password === password) return false;
    entered.replacedAt ??= performance.now();
    return performance.now() - entered.replacedAt > this.server.limits.mountsMs;
  }

  async leave(): Promise<void> {
    await this.close();
    try {
      await this.server.session("group").query(STOP_GROUP, STOP_MS);
    } catch (error) {
      // Killing is safe because no client with a waiting commit has received OK.
      this.options.log("killing mysqld because it failed to leave the group", { error: errorText(error) });
      await this.server.kill();
    }
  }

  async claim(self: MemberId, above: Epoch, seen?: Named): Promise<Epoch> {
    const session = this.server.session("open");
    // Clients are accepted only after this member has applied all earlier commits.
    const now = namedIn((await session.batch([AFTER_BACKLOG, READ_TERM], START_MS))[1]);
    const from = seen ?? now;
    const epoch = Math.max(above, from.epoch) + 1;
    await this.name(from, { epoch, holder: self });
    return epoch;
  }

  async name(from: Named, to: Named): Promise<void> {
    const [answer] = await this.server.session("open").query(nameLeader(from, to), START_MS);
    if (Number(answer?.["affectedRows"]) !== 1)
      throw new Error("another member became the primary in the meantime");
    this.named = to;
  }

  async open(epoch: Epoch, terms?: Terms): Promise<void> {
    const { isReadOnly } = this.server;
    const follows = await this.readSite();
    // Readers may be connected already.
    if (follows) await this.server.session("open").query(refuseWrites(true), LOOK_MS);
    await this.prepareSite(this.server.session("open"), !follows);
    await this.admit(terms, [refuseWrites(isReadOnly || follows)]);
    this.server.openedReadOnly = isReadOnly;
    this.leads(epoch);
  }

  /** @returns whether another cluster is the active one. */
  private async readSite(): Promise<boolean> {
    const { server } = this;
    await readDeposed(server);
    server.siteRows = await readSiteRows(server.session("open"), START_MS);
    server.hasSiteTable = server.siteRows.length > 0;
    return takesNoWrites(server, server.siteRows);
  }

  protected override async prepareSite(session: Session, writes: boolean): Promise<void> {
    const isSealed = (await session.query(IS_SEALED, START_MS)).length > 0;
    if (isSealed === writes) await session.query(seal(!writes), START_MS);
  }

  async unseal(): Promise<void> {
    const session = this.server.session("open");
    const [, sealed = []] = await session.batch([EVENTUAL, IS_SEALED], LOOK_MS);
    if (sealed.length > 0) await session.batch([AFTER_BACKLOG, READ_TERM, EVENTUAL, ...UNSEAL], START_MS);
  }

  async reopen(terms?: Terms): Promise<void> {
    await closeGate(this.server, "fence", this.server.limits.readOnlyMs);
    await this.admit(terms, this.site.isClosed ? [] : [refuseWrites(this.server.openedReadOnly)]);
  }

  private async admit(terms: Terms | undefined, before: readonly string[]): Promise<void> {
    const statements = [...setGlobals(numbering(terms?.slot)), ...before, "SET GLOBAL offline_mode=OFF"];
    await this.server.session("open").batch(statements, LOOK_MS);
  }

  async resume(own: Named): Promise<boolean> {
    const { epoch, holder } = await this.readNamed("open", LOOK_MS);
    if (epoch !== own.epoch || holder !== own.holder) return false;
    await this.readSite();
    this.leads(epoch);
    return true;
  }

  private leads(epoch: Epoch): void {
    this.epoch = epoch;
    this.server.handsOver = false;
    this.server.keepSessions("primary");
    this.opened();
  }

  async serve(terms?: Terms): Promise<void> {
    await this.endLeadership();
    // Writers are still routed here for a short time. Staying offline makes them reconnect.
    if (this.server.lateMs === 0) await this.admit(terms, terms ? [refuseWrites(terms.refusesWrites)] : []);
  }

  async close({ tookWrites = false } = {}): Promise<void> {
    await this.endLeadership();
    if (tookWrites) this.server.ledUntil = performance.now();
    await closeGate(this.server, "fence", this.server.limits.readOnlyMs);
    this.writeDown();
  }

  private async endLeadership(): Promise<void> {
    if (this.epoch === undefined) return;
    this.epoch = undefined;
    this.server.ledUntil = performance.now();
    this.server.keepSessions("replica");
    void this.scheduler.stop();
    await this.leaveSite();
  }

  /** MySQL cannot change the primary while the primary has its own replication channel. */
  private leaveSite(): Promise<void> {
    return leaveOtherSite({ server: this.server, check: () => undefined }).catch(() => undefined);
  }

  async holdClients(): Promise<void> {
    await this.options.holdClients?.();
  }

  async handOver(uuid: string): Promise<void> {
    await this.leaveSite();
    try {
      await this.server.session("group").query(setPrimary(uuid, HAND_OVER_S), HAND_OVER_MS);
    } catch (error) {
      this.server.handsOver = false;
      throw error;
    }
  }

  async switchMode(isMulti: boolean): Promise<void> {
    await this.server.session("group").query(switchMode(isMulti), START_MS);
  }

  protected openTerm(): Epoch | undefined {
    return this.epoch;
  }

  protected seen(): MysqldSnapshot {
    return this.last;
  }

  protected aside(what: string, work: (session: Session) => Promise<void>): void {
    const log = (error: unknown): void => this.options.log(what, { error: errorText(error) });
    this.asides = this.asides.then(() => work(this.server.session("aside"))).catch(log);
  }

  protected beforeStop(): Promise<void> {
    return Promise.resolve();
  }

  private forget(): void {
    this.epoch = undefined;
    this.named = undefined;
    this.last = {};
    this.lag = UNKNOWN_LAG;
    this.counts.forget();
  }

  private note(look: Look): void {
    const { executed, received, readOnly, standing, uuid } = look;
    // In a multi-primary group, a member that is not the leader has lag like a replica.
    const writable = !readOnly && (!look.isMulti || this.epoch !== undefined);
    this.lag = afterLook(this.lag, {
      at: performance.now(),
      connected: standing === "in",
      writable,
      received: parseGtidSet(received),
      executed: parseGtidSet(executed),
      behindSeconds: 0,
    });
    this.server.awaitsLogins = look.members.some(({ state }) => state !== "ONLINE");
    const { ms, caughtUp } = this.lag;
    const { version, purged, offline } = look;
    this.last = {
      version,
      executed,
      received,
      purged,
      readOnly,
      offline,
      caughtUp,
      serverUuid: uuid,
      lagMs: writable ? undefined : ms,
      ...this.counts.last,
    };
  }
}
