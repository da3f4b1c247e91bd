/** Moves the readers off a replica that is about to stop or to become the primary (docs/adr/0065). */
import type { AccountHosts, DrainResponse } from "../../../api/wire/drain";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import { getErrorMessage } from "../../../utils/errorMessage";
import { FAST_ROUTING_MS, LateArrivalWatch } from "../../../utils/lateArrivals";
import type { AgentLogger } from "../../runtime/log";
import {
  closeSessionsWhenIdle,
  listApplicationSessions,
  type ClientSessionPort,
} from "../../mysqld/clients/idleSessions";
import { readAccountHosts } from "../forward/accountHosts";
import type { EndpointPublishTarget } from "../publish";
import type { MemberMysqld } from "../../member/control";
import { sleep } from "../../runtime/sleep";
import type { MemberSummary } from "../../topology/member";
import { runWithinGracePeriod } from "./gracePeriod";

/** The leader writes a slice at most once a second. */
const REMOVAL_TIMEOUT_MS = 2_000;
const REMOVAL_POLL_MS = 100;
const CLOSE_TIMEOUT_MS = 2_000;
/** The former primary closes the remaining connections between two statements. */
const FORWARDED_CLOSE_LIMITS = { timeoutMs: CLOSE_TIMEOUT_MS, stallTimeoutMs: 300 };
const QUERY_TIMEOUT_MS = 1_000;
/** A pod with a shorter grace period needs all of it to stop mysqld. */
const MIN_GRACE_MS = 30_000;

export interface ReplicaDrainDependencies {
  readonly self: Pick<PublishedEndpoint, "instance" | "ip">;
  readonly mysql: Pick<
    MemberMysqld,
    "diagnosticsSession" | "listOwnUsers" | "snapshot" | "countRejectedLogins"
  >;
  readonly target: Pick<EndpointPublishTarget, "slices" | "deletionGraceMs">;
  /** Connects through a Service. mysqld counts a probe that it receives as a rejected login. Never rejects. */
  readonly probeService: (service: string) => Promise<unknown>;
  readonly member: () => Pick<MemberSummary, "mayWrite" | "lastReplyAt">;
  readonly intent: () => ClusterIntent | undefined;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly log: AgentLogger;
}

export class ReplicaDrain {
  constructor(private readonly dependencies: ReplicaDrainDependencies) {}

  /** @throws if mysqld cannot list its sessions */
  async countConnections(): Promise<DrainResponse> {
    return { connections: (await listApplicationSessions(await this.openPort())).length };
  }

  /** The leader must already know that this member is leaving the endpoints. @throws as `countConnections` */
  async closeConnections(): Promise<DrainResponse> {
    const { self, mysql, probeService, intent, now, log } = this.dependencies;
    const service = intent()?.members.find(({ name }) => name === self.instance)?.pool ?? "replicas";
    const source = {
      countArrivals: () => mysql.countRejectedLogins(),
      probe: () => probeService(service),
      now,
    };
    if (await this.waitForEndpointRemoval(service)) await new LateArrivalWatch(now(), source).wait();
    else await sleep(FAST_ROUTING_MS);
    const limits = { timeoutMs: CLOSE_TIMEOUT_MS, stallTimeoutMs: CLOSE_TIMEOUT_MS };
    const result = await closeSessionsWhenIdle(await this.openPort(), limits);
    log.info(result, "drained the replica's client connections");
    return { connections: result.busy };
  }

  /** On a primary, tells its predecessor whom it may forward. @throws the server's error */
  async listAccountHosts(): Promise<AccountHosts> {
    return readAccountHosts(await this.openPort({ mayBePrimary: true }));
  }

  /** On a primary, closes the sessions that its predecessor has forwarded. @throws as `countConnections` */
  async closeForwardedConnections(address: string): Promise<DrainResponse> {
    const port = await this.openPort({ mayBePrimary: true });
    const { busy } = await closeSessionsWhenIdle(port, FORWARDED_CLOSE_LIMITS, (_, host) => host === address);
    return { connections: busy };
  }

  /** Ends early if the primary fails, because the election may need this member to restart. Never rejects. */
  async beforeStop(): Promise<void> {
    const { mysql, target, member, intent, now, log } = this.dependencies;
    const shouldContinue = (): boolean => {
      const { stopped, timing } = intent() ?? {};
      const hasLeader = now() - (member().lastReplyAt ?? now()) < (timing?.electionTimeoutMs ?? 0);
      return hasLeader && stopped !== true && mysql.snapshot().offline === false;
    };
    await runWithinGracePeriod(() => this.closeConnections(), {
      target,
      minGraceMs: MIN_GRACE_MS,
      shouldContinue,
    }).catch((error: unknown) =>
      log.warn({ error: getErrorMessage(error) }, "failed to drain client connections"),
    );
  }

  /** Returns false if the Service still names this member. */
  private async waitForEndpointRemoval(service: string): Promise<boolean> {
    const { self, target, now } = this.dependencies;
    for (const endsAt = now() + REMOVAL_TIMEOUT_MS; now() < endsAt; await sleep(REMOVAL_POLL_MS)) {
      const slice = await target.slices.read(service).catch(() => undefined);
      if (slice?.ips.includes(self.ip) !== true) return true;
    }
    return false;
  }

  private async openPort({ mayBePrimary = false } = {}): Promise<ClientSessionPort> {
    const { mysql, member } = this.dependencies;
    return {
      ownUsers: await mysql.listOwnUsers(),
      async batch(statements) {
        if (!mayBePrimary && member().mayWrite) throw new Error("this member has become the primary");
        return mysql.diagnosticsSession.runBatch(statements, QUERY_TIMEOUT_MS);
      },
    };
  }
}
