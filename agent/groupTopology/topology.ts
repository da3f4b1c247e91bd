/**
 * The Group Replication topology (docs/adr/0033). The group elects the primary and certifies transactions.
 * The agents bootstrap the group, rejoin members, and open mysqld on the group's primary.
 */
import { errorText } from "../../api/kinds/errorText";
import { instanceOfMember } from "../../api/kinds/names";
import { GROUP_ACCOUNT } from "../../api/wire/group";
import type { Intent } from "../../api/wire/intent";
import { messageIn } from "../../api/wire/schema";
import { slotOf } from "../group/writers";
import type { GroupPort } from "../groupReplication/port";
import type { Log } from "../log";
import type { Peers } from "../peers";
import type { ClockPort } from "../ports";
import type { Store } from "../store/store";
import { emptyHistory, onTransition, type History } from "../topology/history";
import type { Member, MemberReport, Reader } from "../topology/member";
import type { Publications, Traffic } from "../topology/surroundings";
import type { Caller, Closure, LoneRecovery, Refusal, Successor, Topology } from "../topology/topology";
import type { DeskPorts, WantedCluster } from "./desk";
import { announcementOf } from "./events";
import { GroupLoop } from "./loop";
import { isConfirmed, memberOf, readersOf, servesReads, successorOf } from "./member";
import { reportOf } from "./report";
import { isPrimary, type GroupState } from "./state";
import { wantedOf } from "./wanted";

export interface GroupOptions {
  readonly instance: string;
  readonly store: Pick<Store, "durable" | "restored" | "save">;
  readonly mysqld: GroupPort;
  readonly peers: Pick<Peers, "sendByName" | "seen">;
  readonly publications: Publications;
  readonly traffic: Traffic;
  readonly intent: () => Intent | undefined;
  /** Returns the `host:port` of an instance's mysqld. */
  readonly addressOf: (instance: string) => string;
  readonly tls?: string;
  /** This pod's IP address. */
  readonly ip: string;
  readonly clock: ClockPort;
  readonly log: Log;
  /** Stops mysqld, then exits the process. */
  readonly exit: (clean: boolean) => Promise<void>;
  /** Logs an internal error and exits the process. */
  readonly fatal: (error: unknown) => void;
}

/** An older poll of mysqld says nothing about its current state. */
const FRESH_MS = 3_000;

export const createGroupTopology = (options: GroupOptions): Topology => new GroupTopology(options);

class GroupTopology implements Topology {
  private readonly loop: GroupLoop;
  private past: History = emptyHistory;
  private lookedAt = -Infinity;

  constructor(private readonly options: GroupOptions) {
    const { mysqld, store, ip, clock, log, fatal, publications } = options;
    this.loop = new GroupLoop({
      mysqld,
      store,
      address: ip,
      clock,
      log,
      fatal,
      wanted: () => this.wanted(),
      place: () => this.place(),
      tell: (account) => {
        for (const { name } of options.intent()?.members ?? [])
          options.peers.sendByName(name, account, account.type);
        options.traffic.message(account.type, "out");
      },
      changed: (before, after) => this.onChange(before, after),
      elected: (epoch) => publications.publishPrimary(epoch),
    });
  }

  start(): Promise<void> {
    return this.loop.start(() => this.close());
  }

  member(): Member {
    return memberOf(
      this.loop.state,
      this.options.intent()?.members.map(({ name }) => name),
    );
  }

  report(): MemberReport {
    return reportOf({ state: this.loop.state, wanted: this.wanted(), now: this.options.clock.now() });
  }

  history(): History {
    return this.past;
  }

  isReady(): boolean {
    if (this.canCommit()) return true;
    return servesReads(this.loop.state) && this.options.mysqld.snapshot().caughtUp === true;
  }

  canCommit(): boolean {
    const { state } = this.loop;
    const now = this.options.clock.now();
    const isFresh = state.look?.standing === "in" && now - this.lookedAt < FRESH_MS;
    return state.leadership === "open" && isFresh && isConfirmed(state, now);
  }

  readers(): readonly Reader[] {
    return readersOf(this.loop.state, this.options.clock.now());
  }

  /** The loop reads the rest of the intent on each poll. */
  take({ consistency }: Intent): void {
    const { mysqld } = this.options;
    const wanted = this.wanted();
    mysqld.setConsistency(consistency);
    mysqld.setSlot(wanted?.isMulti ? slotOf(this.loop.state.durable.memberId, wanted) : undefined);
  }

  hear(body: unknown, { address, membersPort }: Caller): Refusal | undefined {
    const account = messageIn(GROUP_ACCOUNT, body);
    if (typeof account === "string") return { status: 400, refused: `groupAccount: ${account}` };
    const clusterId = this.loop.state.durable.clusterId || (this.options.intent()?.clusterId ?? "");
    if (clusterId !== "" && account.clusterId !== "" && account.clusterId !== clusterId)
      return {
        status: 409,
        refused: `the message is from cluster ${account.clusterId}, but this is cluster ${clusterId}`,
      };
    this.options.peers.seen(account.from, address, membersPort);
    this.options.traffic.message(account.type, "in");
    this.loop.hear(account);
    return undefined;
  }

  successor(to?: string): Successor {
    return successorOf(this.loop.state, to, this.options.clock.now());
  }

  transfer({ to, reason }: { readonly to?: string; readonly reason: string }): void {
    const { log, publications, clock } = this.options;
    const successor = this.successor(to);
    if ("reason" in successor) return log.info({ to, reason, why: successor.reason }, "cannot switch over");
    const id = this.loop.state.others.find(({ from }) => instanceOfMember(from) === successor.to)?.from;
    log.info({ to: successor.to, reason }, "switching over");
    const begin = (): void =>
      void this.loop
        .handOver(id)
        .catch((error: unknown) =>
          log.warn({ error: errorText(error) }, "the switchover failed; this member remains the primary"),
        );
    clock.after(publications.busyMs(), begin);
  }

  closure(): Closure {
    const { state } = this.loop;
    const isClosed = this.options.intent()?.stopped === true && state.leadership === "none";
    const whyOpen = isClosed
      ? undefined
      : "has not closed to clients yet, so the cluster may still accept writes";
    return { whyOpen, ledLast: isPrimary(state) };
  }

  close(): void {
    if (this.loop.state.isEnding) return;
    const { log, exit } = this.options;
    void this.loop
      .end()
      .catch((error: unknown) => log.warn({ error: errorText(error) }, "failed to leave the group cleanly"))
      .then(() => exit(true));
  }

  readonly recovery: LoneRecovery = {
    remains: () => {
      const { look, durable } = this.loop.state;
      const obstacle = obstacleOf(this.loop.state);
      return {
        obstacle,
        waitsForOthers: false,
        isStuck: true,
        received: look?.received ?? "",
        lastEpoch: durable.term,
        receivedEpoch: durable.term,
      };
    },
    begin: () => undefined, // mysqld runs regardless of the group's state.
    continueAs: (clusterId) => this.loop.continueAs(clusterId),
  };

  busySince(): number | undefined {
    return this.loop.busySince;
  }

  private wanted(): WantedCluster | undefined {
    const { intent, store } = this.options;
    const wanted = intent();
    return wanted && wantedOf(wanted, this.loop.state.durable, store.restored);
  }

  private place(): ReturnType<DeskPorts["place"]> {
    const { intent, instance, addressOf, tls } = this.options;
    const seeds = (intent()?.members ?? []).map(({ name }) => addressOf(name));
    return { address: addressOf(instance), seeds, tls, consistency: intent()?.consistency };
  }

  private onChange(before: GroupState, after: GroupState): void {
    const { clock, publications, instance } = this.options;
    if (after.look !== before.look) this.lookedAt = clock.now();
    const now = clock.now();
    const wall = new Date().toISOString();
    this.past = onTransition(this.past, { before: memberOf(before), after: memberOf(after), now, wall });
    const event = announcementOf(before, after, instance);
    if (event !== undefined) publications.announce(event);
    publications.follow();
  }
}

/** Explains why this member cannot be the sole survivor, regardless of which other members respond. */
function obstacleOf({ mysqld, look, durable }: GroupState): string | undefined {
  const name = instanceOfMember(durable.memberId);
  if (mysqld !== "running" || look === undefined) return `mysqld is not running on ${name}`;
  if (durable.cloning || durable.config === undefined)
    return `${name} does not have a complete copy of the data`;
  if (look.standing === "in") return `${name} is in a group that still has a majority`;
  return look.standing === "joins" ? `${name} is joining a group` : undefined;
}
