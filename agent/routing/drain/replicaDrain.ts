/** Moves the readers off a replica that is about to stop or to become the primary (docs/adr/0065). */
import type { DrainResponse } from "../../../api/wire/drain";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { AgentLogger } from "../../runtime/log";
import {
  closeSessionsWhenIdle,
  listApplicationSessions,
  type ClientSessionPort,
} from "../../mysqld/clients/idleSessions";
import type { EndpointPublishTarget } from "../publish";
import type { MemberMysqld } from "../../member/control";
import { sleep } from "../../runtime/sleep";
import type { MemberSummary } from "../../topology/member";
import { runWithinGracePeriod } from "./gracePeriod";

/** The leader writes a slice at most once a second. */
const REMOVAL_TIMEOUT_MS = 2_000;
const REMOVAL_POLL_MS = 100;
const CLOSE_TIMEOUT_MS = 2_000;
const QUERY_TIMEOUT_MS = 1_000;
/** A pod with a shorter grace period needs all of it to stop mysqld. */
const MIN_GRACE_MS = 30_000;

export interface ReplicaDrainDependencies {
  readonly self: Pick<PublishedEndpoint, "instance" | "ip">;
  readonly mysql: Pick<MemberMysqld, "diagnosticsSession" | "listOwnUsers" | "snapshot">;
  readonly target: Pick<EndpointPublishTarget, "slices" | "routingDelayMs" | "deletionGraceMs">;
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
    const { target, log } = this.dependencies;
    await this.waitForEndpointRemoval();
    await sleep(target.routingDelayMs);
    const limits = { timeoutMs: CLOSE_TIMEOUT_MS, stallTimeoutMs: CLOSE_TIMEOUT_MS };
    const result = await closeSessionsWhenIdle(await this.openPort(), limits);
    log.info(result, "drained the replica's client connections");
    return { connections: result.busy };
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

  private async waitForEndpointRemoval(): Promise<void> {
    const { self, target, intent, now } = this.dependencies;
    const service = intent()?.members.find(({ name }) => name === self.instance)?.pool ?? "replicas";
    for (const endsAt = now() + REMOVAL_TIMEOUT_MS; now() < endsAt; await sleep(REMOVAL_POLL_MS)) {
      const slice = await target.slices.read(service).catch(() => undefined);
      if (slice?.ips.includes(self.ip) !== true) return;
    }
  }

  private async openPort(): Promise<ClientSessionPort> {
    const { mysql, member } = this.dependencies;
    return {
      ownUsers: await mysql.listOwnUsers(),
      async batch(statements) {
        if (member().mayWrite) throw new Error("this member has become the primary");
        return mysql.diagnosticsSession.runBatch(statements, QUERY_TIMEOUT_MS);
      },
    };
  }
}
