/** Executes the actions that agent/group decides on, one at a time. */
import { isDeepStrictEqual } from "node:util";
import { errorText } from "../../api/kinds/errorText";
import { computeBackoffMs } from "../../lib/backoff";
import { agreementOn } from "../group/agree";
import { takesCopy } from "../group/copy";
import { recent } from "../group/accounts";
import type { Order } from "../group/types";
import { slotOf } from "../group/writers";
import type { Terms } from "../groupReplication/port";
import type { Place } from "../groupReplication/sql";
import { DataLost } from "../mysqld/boot";
import type { Desk, WantedCluster } from "./desk";
import { accountOf, isModeSettled, isPrimary } from "./state";

const RETRY_BACKOFF = { initialMs: 1_000, maxMs: 30_000 } as const;
/** An election within this time after an announced switchover is reported as a switchover, not a failover. */
const CHOSEN_MS = 15_000;

export class Orders {
  private working: Promise<void> | undefined;
  /** The last step that failed, its number of consecutive failures, and the earliest time for a retry. */
  private failed = { doing: "", times: 0, until: -Infinity };
  /** Why this member bootstrapped its current group. */
  private began: "bootstrap" | "restart" | undefined;

  constructor(private readonly desk: Desk) {}

  get isIdle(): boolean {
    return this.working === undefined;
  }

  /** Starts the step unless it is backing off after a failure. The backoff does not delay other steps. */
  private attempt(doing: string, work: () => Promise<void>): void {
    const { failed } = this;
    if (failed.doing !== doing || this.desk.ports.clock.now() >= failed.until) this.begin(doing, work);
  }

  /** Resolves when no step is in progress. */
  async idle(): Promise<void> {
    while (this.working !== undefined) await this.working;
  }

  /**
   * Starts a step without awaiting it. A failure is reported and followed by a backoff, so that repairs do
   * not thrash.
   */
  begin(doing: string, work: () => Promise<void>): void {
    const { clock, log } = this.desk.ports;
    this.desk.set({ doing });
    const ended = (failure?: string): void => {
      this.working = undefined;
      this.desk.set({ doing: undefined, failure });
    };
    this.working = work().then(
      () => {
        this.failed = { ...this.failed, times: 0 };
        ended();
      },
      (error: unknown) => {
        const times = this.failed.doing === doing ? this.failed.times : 0;
        const pauseMs = computeBackoffMs(RETRY_BACKOFF, times);
        this.failed = { doing, times: times + 1, until: clock.now() + pauseMs };
        log.warn({ doing, error: errorText(error), pauseMs }, "a Group Replication step failed");
        ended(`${doing}: ${errorText(error)}`);
      },
    );
  }

  startMysqld(): void {
    const { mysqld } = this.desk.ports;
    this.attempt("start mysqld", async () => {
      this.desk.set({ mysqld: "starting" });
      try {
        const { copied } = await mysqld.start({ isGivenUp: this.desk.state.durable.cloning });
        if (copied) await this.desk.save({ cloning: false });
        this.desk.set({ mysqld: "running", startError: undefined });
      } catch (error) {
        this.desk.set({ mysqld: "down", startError: errorText(error) });
        // The member restarts empty and is cloned. Until then, its peers treat its data as unknown.
        if (error instanceof DataLost) await this.desk.save({ cloning: true, abstain: true });
        throw error;
      }
    });
  }

  async carryOut(order: Order, wanted: WantedCluster): Promise<void> {
    const { desk } = this;
    switch (order.do) {
      case "wait":
        return;
      case "ask":
        await desk.agree(agreementOn(desk.state.durable.memberId, order.request.term));
        return desk.set({ asks: order.request });
      case "found":
        return this.attempt("found", () => this.found(wanted));
      case "join":
        return this.hasRemains
          ? this.attempt("empty", () => desk.ports.mysqld.empty())
          : this.attempt("join", () => this.join());
      case "leave":
        return this.attempt("leave", () => this.leave());
      case "close":
        return this.isClosed ? undefined : this.attempt("close", () => this.close());
      case "open":
        return this.open(wanted);
    }
  }

  private get isClosed(): boolean {
    const { look, leadership } = this.desk.state;
    return look?.offline === true && leadership === "none";
  }

  /**
   * Whether obsolete data remains: a partial clone, or data that an administrator replaced. The group has the
   * correct data.
   */
  private get hasRemains(): boolean {
    const { durable, look } = this.desk.state;
    return durable.cloning && look?.received !== "";
  }

  /** The votes are valid for one attempt only, whether or not it succeeds. */
  private async found({ isMulti }: WantedCluster): Promise<void> {
    const { state, ports } = this.desk;
    this.began = state.asks?.since === undefined ? "bootstrap" : "restart";
    this.desk.set({ asks: undefined });
    await ports.mysqld.found(this.place({ copies: false, isMulti }));
  }

  private async join(): Promise<void> {
    const { state, ports } = this.desk;
    const inside = recent(state.others, ports.clock.now()).filter(({ standing }) => standing === "in");
    const copies = takesCopy(accountOf(state).has, inside);
    this.began = undefined;
    await this.desk.save({ ...this.desk.ofCluster(), cloning: copies, abstain: false });
    await ports.mysqld.join(this.place({ copies, isMulti: inside.some(({ isMulti }) => isMulti) }));
  }

  private place(how: Pick<Place, "copies" | "isMulti">): Place {
    const { state, ports } = this.desk;
    return { ...ports.place(), clusterId: state.durable.clusterId, ...how };
  }

  /** Leaves the group cleanly. A leader switches over first if it can. */
  async leave(): Promise<void> {
    const { mysqld, log } = this.desk.ports;
    const { look, leadership } = this.desk.state;
    if (leadership === "open" && isPrimary(this.desk.state) && (look?.members.length ?? 0) > 1)
      await this.handOver().catch((error: unknown) =>
        log.warn({ error: errorText(error) }, "failed to switch over before leaving the group"),
      );
    await mysqld.leave();
    this.desk.set({ leadership: "none", cause: undefined });
  }

  /**
   * `to` is a member ID and defaults to the member with the least lag. @throws Error if a switchover is not
   * possible now.
   */
  async handOver(to?: string): Promise<void> {
    const { state, ports } = this.desk;
    const next = recent(state.others, ports.clock.now())
      .filter(({ from, standing }) => standing === "in" && (to === undefined || from === to))
      .sort((a, b) => a.lagMs - b.lagMs)[0];
    if (next?.serverUuid === undefined)
      throw new Error("no other member of the group can become the primary now");
    this.desk.set({ leadership: "ending" });
    ports.tell(accountOf(this.desk.state));
    await ports.mysqld.holdClients();
    const named = state.look?.named;
    if (named !== undefined) {
      // Close first so that the clients' commits precede the row. If the row is not updated, this member
      // reopens.
      await this.close();
      return ports.mysqld.name(named, { ...named, holder: next.from });
    }
    try {
      await ports.mysqld.handOver(next.serverUuid);
    } catch (error) {
      this.desk.set({ leadership: "open" });
      throw error;
    }
    await this.close();
  }

  private async close(past?: { readonly tookWrites: boolean }): Promise<void> {
    await this.desk.ports.mysqld.close(past);
    this.desk.set({ leadership: "none", cause: undefined });
  }

  /** Accepts writes where the group allows them, and reads on the other members. */
  private open(wanted: WantedCluster): void {
    const { state } = this.desk;
    const { leadership, look, durable } = state;
    const slot = slotOf(durable.memberId, wanted);
    const terms = look?.isMulti ? { slot, refusesWrites: wanted.readOnly } : undefined;
    // The previous agent opened mysqld.
    if (state.admitted === undefined && look?.offline === false) this.desk.set({ admitted: { terms } });
    if (!isPrimary(state) || leadership === "ending") return this.serve(terms);
    if (leadership === "open") return this.keepLeading(terms, wanted);
    if (look?.readOnly === false) this.attempt("open", () => this.lead(terms));
    else this.attempt("unseal", () => this.desk.ports.mysqld.unseal());
  }

  private serve(terms: Terms | undefined): void {
    const { state, ports } = this.desk;
    if (state.leadership !== "none") return this.attempt("close", () => this.close());
    if (state.look?.offline === true)
      return this.attempt("serve", async () => {
        await ports.mysqld.serve(terms);
        this.desk.set({ admitted: { terms } });
      });
    // Clients must reconnect: a session keeps its initial AUTO_INCREMENT settings, and a writer would stay on
    // a member that rejects its writes. Wait for a mode change to finish, because closing would kill MySQL's
    // thread for that change and so remove the member from the group.
    if (!isDeepStrictEqual(state.admitted?.terms, terms) && isModeSettled(state))
      this.attempt("close", () => this.close({ tookWrites: terms === undefined }));
  }

  private keepLeading(terms: Terms | undefined, { isMulti }: WantedCluster): void {
    const { look, admitted } = this.desk.state;
    const { mysqld } = this.desk.ports;
    if (admitted?.terms?.slot !== terms?.slot || look?.offline === true)
      return this.attempt("reopen", async () => {
        await mysqld.reopen(terms);
        this.desk.set({ admitted: { terms } });
      });
    // Only a single primary can be kept read-only for another site.
    if (isMulti && this.isClosedForOtherSite()) return;
    // MySQL rejects a mode change while a member is joining or unreachable.
    if (look?.isMulti !== isMulti && look?.members.every(({ state }) => state === "ONLINE"))
      this.attempt("switch mode", () => mysqld.switchMode(isMulti));
  }

  private isClosedForOtherSite(): boolean {
    const { site } = this.desk.ports.mysqld.snapshot();
    return site !== undefined && site.phase !== "writes";
  }

  private async lead(terms: Terms | undefined): Promise<void> {
    const { mysqld, elected } = this.desk.ports;
    const { durable, others, look } = this.desk.state;
    const above = Math.max(durable.term, ...others.map(({ term }) => term));
    const epoch = await mysqld.claim(durable.memberId, above, look?.named);
    await this.desk.save({ term: epoch, ledTerm: epoch, vote: undefined });
    this.desk.set({ leadership: "won", cause: this.causeOfElection(above) });
    elected(epoch);
    await mysqld.open(epoch, terms);
    this.desk.set({ leadership: "open", admitted: { terms } });
    elected(epoch);
  }

  private causeOfElection(before: number): "bootstrap" | "restart" | "transfer" | "leader-silent" {
    const { handedOver } = this.desk.state;
    const since = this.desk.ports.clock.now() - CHOSEN_MS;
    const { began } = this;
    this.began = undefined;
    if (began !== undefined) return began;
    return handedOver?.term === before && handedOver.at > since ? "transfer" : "leader-silent";
  }
}
