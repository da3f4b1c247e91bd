/** Handles clients that still connect to this member shortly after it was the primary. */
import { FAST_ROUTING_MS } from "../../utils/lateArrivals";
import type { AgentEnv } from "../runtime/env";
import {
  forwardBesideMysqld,
  forwardFromTerminatingPod,
  type ClientForwardingOptions,
} from "../routing/forward/forward";
import { probeWritablePrimary } from "../routing/forward/probe";
import type { IntentStore } from "../http/intent";
import type { MemberMysqld } from "../member/control";
import type { AgentLogger } from "../runtime/log";
import type { PeerNetwork } from "../peers";
import type { EndpointPublishTarget, PrimaryServiceWatcher } from "../routing/publish";
import { pollOnSharedTimer } from "../runtime/pollTimer";
import { sleep } from "../runtime/sleep";
import type { ReplicationTopology } from "../topology/topology";
import { requestAccountHosts, requestForwardedSessionDrain } from "./peerRequests";

/**
 * A new primary normally opens in a fraction of this time, but a cluster that is being deleted never gets
 * one.
 */
const NEW_PRIMARY_TIMEOUTS_MS = { terminating: 2_000, running: 10_000 };
/** Most switchovers are over by then, and the probe would take CPU from the promotion. */
const PROBE_AFTER_MS = 200;

export interface LateClientDependencies {
  readonly env: AgentEnv;
  readonly log: AgentLogger;
  readonly peers: PeerNetwork;
  readonly target: EndpointPublishTarget;
  readonly intents: IntentStore;
  readonly mysql: Pick<MemberMysqld, "snapshot">;
  readonly primaryService: PrimaryServiceWatcher;
  readonly topology: Pick<ReplicationTopology, "history" | "member">;
  /** Returns monotonic time in milliseconds. */
  readonly now: () => number;
}

export class LateClientForwarding {
  private wasOpen = false;
  private isTerminating = false;
  /** The latest forwarding beside a running mysqld. */
  private current = { done: Promise.resolve(0), abort: new AbortController() };

  constructor(private readonly dependencies: LateClientDependencies) {}

  /** Starts forwarding when this member has stepped down, and stops when other members may need its port. */
  onMemberChange(): void {
    const { env, intents, topology } = this.dependencies;
    const { leadership, mayWrite, isSwitchoverTarget } = topology.member();
    if (leadership === "open") this.wasOpen = true;
    const mayLead = leadership !== "none" && leadership !== "preCandidate";
    if (mayLead || isSwitchoverTarget === true) return this.current.abort.abort();
    if (mayWrite || !this.wasOpen) return;
    this.wasOpen = false;
    // On mysqld's own address, the kernel would divide the clients between the two.
    if (env.listenAddress === env.podIp || intents.current()?.writers === "all") return;
    const abort = new AbortController();
    if (this.mayHaveSuccessor()) this.current = { done: this.forwardWhileMysqldRuns(abort), abort };
  }

  /** Call this before the agent exits while mysqld keeps running. */
  async finish(): Promise<void> {
    await this.current.done;
  }

  /** Forwards the late clients of a terminating pod until no more arrive. Never throws. */
  async beforeStop(): Promise<void> {
    const { topology, now } = this.dependencies;
    this.isTerminating = true;
    if ((await this.current.done) > 0) return;
    const { steppedDownAt = -Infinity } = topology.history();
    if (now() - steppedDownAt > FAST_ROUTING_MS || !this.mayHaveSuccessor()) return;
    await forwardFromTerminatingPod(this.buildOptions(new AbortController().signal));
  }

  private mayHaveSuccessor(): boolean {
    const { peers, intents } = this.dependencies;
    return peers.addresses().length > 0 && intents.current()?.stopped !== true;
  }

  private async forwardWhileMysqldRuns(abort: AbortController): Promise<number> {
    const { mysql, primaryService } = this.dependencies;
    const { pid } = mysql.snapshot();
    if (pid === undefined) return 0;
    // The next mysqld could not bind its port.
    const stopPolling = pollOnSharedTimer(() => {
      if (!this.isTerminating && mysql.snapshot().pid !== pid) abort.abort();
    });
    const forwarding = sleep(PROBE_AFTER_MS).then(() => forwardBesideMysqld(this.buildOptions(abort.signal)));
    return primaryService.trackForwarding(forwarding).finally(stopPolling);
  }

  private buildOptions(signal: AbortSignal): ClientForwardingOptions {
    const { env, log, peers, target, primaryService, topology, now } = this.dependencies;
    return {
      port: env.mysqlPort,
      ownAddresses: primaryService.listOwnAddresses(),
      readPrimaryAddresses: async () => (await target.slices.read("primary"))?.ips ?? [],
      isWritablePrimary: (host) => probeWritablePrimary(host, env.healthPort, FAST_ROUTING_MS),
      readAccountHosts: (address) => requestAccountHosts(peers, address),
      probeService: () => primaryService.probe(),
      closeIdleSessions: () =>
        requestForwardedSessionDrain(peers, topology.member(), env.podIp).catch(() => undefined),
      listMemberAddresses: () => peers.addresses(),
      signal,
      getNewPrimaryTimeoutMs: () => NEW_PRIMARY_TIMEOUTS_MS[this.isTerminating ? "terminating" : "running"],
      now,
      log,
    };
  }
}

/** Stopping mysqld uses CPU and disk that, on a small machine, the new primary needs in order to open. */
const PROMOTION_GRACE_MS = 400;

/** Returns immediately unless this member has just been the leader. */
export async function yieldToNewPrimary({
  topology,
  now,
}: Pick<LateClientDependencies, "topology" | "now">): Promise<void> {
  const { steppedDownAt = -Infinity } = topology.history();
  const leftMs = steppedDownAt + PROMOTION_GRACE_MS - now();
  if (leftMs > 0) await sleep(leftMs);
}
