/**
 * The main loop of a group member: poll mysqld, persist, report to the peers, decide and execute. The
 * decisions are made in agent/group. The member keeps reporting while an action is running.
 */
import type { GroupAccount } from "../../api/wire/group";
import { agree, agreementOn } from "../group/agree";
import { decide, isJoinInVain } from "../group/decide";
import { isSame, remember } from "../group/remember";
import type { Order } from "../group/types";
import { Desk, type DeskPorts, type WantedCluster } from "./desk";
import { Orders } from "./orders";
import { accountOf, isPrimary, lastGroupOf, memberByUuid, type GroupState, type HeardAccount } from "./state";

/** A poll takes only a millisecond, and writers wait for the next poll after each change of primary. */
const LOOK_MS = 100;
/** Much shorter than the time after which peers consider a member unresponsive. */
const TELL_MS = 300;
/** How long a terminating pod waits for the action in progress. */
const LAST_STEP_MS = 10_000;

export class GroupLoop {
  private readonly desk: Desk;
  private readonly orders: Orders;
  private told = { at: -Infinity, news: "" };
  private beganAt: number | undefined;

  constructor(private readonly ports: DeskPorts) {
    this.desk = new Desk(ports);
    this.orders = new Orders(this.desk);
  }

  get state(): GroupState {
    return this.desk.state;
  }

  /** The monotonic time at which the current iteration started, or undefined if the loop is idle. */
  get busySince(): number | undefined {
    return this.beganAt;
  }

  /** `onShutdown` is called when the pod is terminating. */
  async start(onShutdown: () => void): Promise<void> {
    const { mysqld } = this.ports;
    mysqld.listen({ exited: () => this.onExit(), shutdown: onShutdown });
    if (await mysqld.inspect()) await this.takeOver();
    this.again();
  }

  /** Only the agent was restarted, so connected clients keep writing. */
  private async takeOver(): Promise<void> {
    const { mysqld, elected } = this.ports;
    this.desk.set({ mysqld: "running" });
    await this.look();
    if (!isPrimary(this.state) || this.state.look?.offline !== false) return;
    // In multi-primary mode, mysqld is also open if the row has just named this member and it has not claimed
    // leadership yet.
    const { memberId, ledTerm: epoch } = this.state.durable;
    if (!(await mysqld.resume({ epoch, holder: memberId }))) return;
    this.desk.set({ leadership: "open" });
    elected(epoch);
  }

  hear(account: GroupAccount): void {
    const at = this.ports.clock.now();
    const before = this.state.others.find(({ from }) => from === account.from);
    const isNews = before?.standing !== account.standing || before.has !== account.has;
    if (account.handsOver) this.desk.set({ handedOver: { term: account.term, at } });
    // The local mysqld may have been paused and not yet know that the group continued without it.
    if (
      this.state.leadership === "open" &&
      account.standing === "in" &&
      account.term > this.state.durable.term
    )
      this.desk.set({ leadership: "ending" });
    // The group lists an exited mysqld for a few seconds, and would reject its replacement during that time.
    const serverUuid = account.serverUuid ?? before?.serverUuid;
    const heard: HeardAccount = { ...account, serverUuid, at, since: isNews ? at : before.since };
    this.desk.set({ others: [...this.state.others.filter(({ from }) => from !== account.from), heard] });
  }

  /** @throws Error if a switchover is not possible now. */
  async handOver(to: string | undefined): Promise<void> {
    await this.orders.idle();
    await new Promise<void>((resolve, reject) => {
      this.orders.begin("hand over", () => this.orders.handOver(to).then(resolve, reject));
    });
  }

  continueAs(clusterId: string): void {
    this.desk.set({ others: [], asks: undefined });
    const { memberId, term, former, clusterId: before } = this.state.durable;
    const ids = { clusterId, former: [...former, before] };
    void this.desk.agree(agreementOn(memberId, term + 1), ids).catch(this.ports.fatal);
  }

  /** Leaves the group cleanly. A leader switches over first, unless the whole cluster is stopping. */
  async end(): Promise<void> {
    this.desk.set({ isEnding: true });
    const { clock, mysqld } = this.ports;
    await Promise.race([this.orders.idle(), new Promise<void>((done) => clock.after(LAST_STEP_MS, done))]);
    if (this.state.look === undefined || this.state.look.standing === "out") return;
    if (this.ports.wanted()?.stopped) await mysqld.leave();
    else await this.orders.leave();
  }

  private onExit(): void {
    const gone = { look: undefined, cause: undefined, asks: undefined, admitted: undefined };
    this.desk.set({ mysqld: "down", leadership: "none", ...gone });
  }

  private again(): void {
    this.ports.clock.after(LOOK_MS, () => {
      this.beganAt = this.ports.clock.now();
      this.tick()
        .then(() => {
          this.beganAt = undefined;
          this.again();
        })
        .catch(this.ports.fatal);
    });
  }

  private async tick(): Promise<void> {
    // Read this before polling, because a poll that starts before an action finishes may not show its
    // effects.
    const { isIdle } = this.orders;
    await this.look();
    const wanted = this.ports.wanted();
    if (wanted !== undefined) await this.writeDown(wanted);
    this.tell();
    if (this.state.doing === "join" && isJoinInVain(this.state.others, this.ports.clock.now()))
      await this.ports.mysqld.abandon();
    if (this.state.isEnding || wanted === undefined || !isIdle || !this.orders.isIdle) return;
    if (this.state.mysqld === "down") return this.orders.startMysqld();
    const order = this.decide(wanted);
    if (JSON.stringify(order) !== JSON.stringify(this.state.order)) this.desk.set({ order });
    await this.orders.carryOut(order, wanted);
  }

  private decide(wanted: WantedCluster): Order {
    const { others, look } = this.state;
    const now = this.ports.clock.now();
    return decide({ self: accountOf(this.state), others, wanted, now, expelled: look?.isExpelled });
  }

  /** If mysqld does not respond, its state is assumed unchanged. An exit is reported separately. */
  private async look(): Promise<void> {
    const { mysqld } = this.ports;
    if (this.state.mysqld !== "running") return;
    const look = await mysqld.look().catch(() => undefined);
    const isOutdated = await mysqld.isOutdated().catch(() => false);
    if (look === undefined || this.state.mysqld !== "running") return;
    const { lagMs = 0, accountsDue } = mysqld.snapshot();
    this.desk.set({ look, isOutdated, lagMs });
    // This applies only to a sole first member. In a larger group, account changes wait until no member is
    // joining.
    const isReady = this.state.leadership === "open" && accountsDue !== true;
    this.desk.set({ isBusy: isPrimary(this.state) && look.members.length === 1 && !isReady });
  }

  /** The state must be on disk before it is reported and before clients are accepted. */
  private async writeDown(wanted: WantedCluster): Promise<void> {
    const { look, others, durable } = this.state;
    const now = this.ports.clock.now();
    if (look?.standing === "in") return this.rememberGroup(wanted);
    if (wanted.formerClusterIds.includes(durable.clusterId)) return this.followRecovery(wanted);
    const agreement = agree(accountOf(this.state), others, now);
    if (agreement === undefined) return;
    this.desk.set({ asks: undefined });
    this.ports.log.info(
      { ...agreement, before: durable.term },
      "voting for another member to bootstrap the group",
    );
    await this.desk.agree(agreement);
  }

  /**
   * An administrator has recovered the cluster without this member, or restored other data. The member gives
   * up its own data once it has left the old group.
   */
  private async followRecovery({ clusterId, formerClusterIds: former }: WantedCluster): Promise<void> {
    if (accountOf(this.state).standing !== "out") return;
    this.desk.set({ others: [], asks: undefined });
    const forgotten = { config: undefined, vote: undefined, cloning: true, abstain: false };
    await this.desk.save({ clusterId, former, ...forgotten });
  }

  private async rememberGroup(wanted: WantedCluster): Promise<void> {
    const { look, others, durable } = this.state;
    const inside = others.filter(({ standing }) => standing === "in");
    const before = lastGroupOf(durable);
    const term = Math.max(before?.term ?? 0, ...inside.map(({ group }) => group?.term ?? 0));
    const lists = (look?.members ?? []).map(({ uuid }) => memberByUuid(this.state, uuid));
    const seen = { term, view: look?.viewNumber ?? 0, lists };
    const group = remember(before, seen, { others, wanted, now: this.ports.clock.now() });
    if (!isSame(before, group)) await this.desk.remember(group);
    // The leader determines the epoch. A former leader that has not closed must not adopt it, or it would
    // publish itself in its successor's epoch.
    const epoch = Math.max(durable.term, ...inside.map((one) => one.term));
    if (epoch > durable.term && this.state.leadership === "none")
      await this.desk.save({ term: epoch, vote: undefined });
    if (durable.cloning) await this.desk.save({ cloning: false });
  }

  private tell(): void {
    const at = this.ports.clock.now();
    const account = accountOf(this.state);
    const news = JSON.stringify([account.standing, account.term, account.lists, account.writes]);
    if (at - this.told.at < TELL_MS && news === this.told.news) return;
    this.told = { at, news };
    this.ports.tell(account);
  }
}
