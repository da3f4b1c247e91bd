/**
 * Manual recovery from quorum loss, in two steps (protocol.md, Quorum loss). The plan step reports what would
 * be done and what may be lost, and changes nothing. The execute step turns this member into a new
 * single-member cluster. It needs the plan's token, and the plan must still be accurate. Both steps are
 * logged on the volume.
 */
import { buildElectorate, decideRecovery } from "../../api/plan/recovery";
import { randomBytes, randomUUID, timingSafeEqual } from "node:crypto";
import { appendFile } from "node:fs/promises";
import { getErrorMessage } from "../../utils/errorMessage";
import { getInstanceName } from "../../api/kinds/names";
import type { ClusterIntent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import {
  RECOVERY_PLAN_TTL_MS,
  QUORUM_RECOVERY_REQUEST_SCHEMA,
  type QuorumRecoveryResult,
  type QuorumRecoveryPlan,
  type RecoveryRejectionCode,
} from "../../api/wire/recovery";
import { parseWireMessage } from "../../api/wire/schema";
import { type AgentLogger } from "../runtime/log";
import { sleep } from "../runtime/sleep";
import type { MemberSummary } from "../topology/member";
import type { ReplicationTopology } from "../topology/topology";
import { getPublishedElection, type RecoveryCommitGuard } from "./recoveryCommit";

export interface QuorumRecoveryDependencies {
  readonly topology: Pick<ReplicationTopology, "member" | "recovery" | "busySince">;
  readonly commitGuard: Pick<RecoveryCommitGuard, "slices" | "adoptClusterId" | "commit">;
  /** @throws if the Kubernetes API does not respond. */
  readonly isPodReady: (instance: string) => Promise<boolean>;
  readonly getOwnStatus: () => MemberStatus;
  readonly getStoredClusterId: () => string;
  readonly getIntent: () => ClusterIntent | undefined;
  /** @throws if the member does not respond. */
  readonly fetchStatus: (instance: string) => Promise<MemberStatus>;
  /** Path of the audit log, a JSON Lines file on the data volume. */
  readonly auditLogFile: string;
  readonly log: AgentLogger;
  /** Returns Unix time in milliseconds. */
  readonly wallClock: () => number;
}

export interface QuorumRecoveryRejection {
  readonly status: 400 | 409 | 503;
  readonly reason: string;
  readonly code?: RecoveryRejectionCode;
}

interface Assessment {
  readonly facts: Omit<QuorumRecoveryPlan, "token" | "clusterId">;
  readonly publishedElection: string;
}

interface PendingPlan extends Pick<Assessment, "publishedElection"> {
  readonly plan: QuorumRecoveryPlan;
  readonly plannedAt: number;
}

const STEP_TIMEOUT_MS = 5_000;

export class QuorumRecoveryHandler {
  private pendingPlan: PendingPlan | undefined;

  constructor(private readonly ports: QuorumRecoveryDependencies) {}

  async handle(body: unknown): Promise<QuorumRecoveryPlan | QuorumRecoveryResult | QuorumRecoveryRejection> {
    const request = parseWireMessage(QUORUM_RECOVERY_REQUEST_SCHEMA, body);
    if (typeof request === "string") return { status: 400, reason: request };
    return request.step === "plan" ? this.plan() : this.execute(request.token);
  }

  private async plan(): Promise<QuorumRecoveryPlan | QuorumRecoveryRejection> {
    const found = await this.assess();
    if ("reason" in found) return found;
    const { facts, publishedElection } = found;
    const plan = { token: randomBytes(16).toString("hex"), clusterId: randomUUID(), ...facts };
    this.pendingPlan = { plan, publishedElection, plannedAt: this.ports.wallClock() };
    await this.writeAuditEntry("planned", plan);
    return plan;
  }

  private async execute(token: string): Promise<QuorumRecoveryResult | QuorumRecoveryRejection> {
    const { pendingPlan } = this;
    if (pendingPlan === undefined || !equalsInConstantTime(pendingPlan.plan.token, token))
      return reject("the token does not match this agent's recovery plan: request a new plan");
    if (this.ports.wallClock() - pendingPlan.plannedAt > RECOVERY_PLAN_TTL_MS)
      return reject("the recovery plan is too old: request a new plan and review it");
    const now = await this.assess();
    if ("reason" in now) return now;
    const changed = PLAN_FIELDS.filter(
      (key) => JSON.stringify(now.facts[key]) !== JSON.stringify(pendingPlan.plan[key]),
    );
    if (changed.length > 0)
      return reject(`the state in the recovery plan has changed (${changed.join(", ")}): request a new plan`);
    if (now.publishedElection !== pendingPlan.publishedElection)
      return reject("another member has been the primary since the recovery plan: request a new plan");
    if (this.pendingPlan !== pendingPlan) return reject("the recovery plan was replaced or already executed");
    this.pendingPlan = undefined;
    return this.recover(pendingPlan);
  }

  private async recover({
    plan,
    publishedElection,
  }: PendingPlan): Promise<QuorumRecoveryResult | QuorumRecoveryRejection> {
    const { commitGuard } = this.ports;
    const { clusterId, term } = plan;
    await this.writeAuditEntry("ordered", plan);
    if (!(await commitGuard.adoptClusterId(clusterId, () => this.becomeSoleMember(clusterId))))
      return {
        status: 503,
        reason: "the agent did not complete the recovery in time: see its log for the cause",
      };
    const failure = await commitGuard.commit(term, publishedElection);
    if (failure !== undefined)
      return {
        status: 503,
        reason: `the recovery was not committed, because ${failure}. The member stays closed: see the cluster's Stalled condition`,
      };
    await this.writeAuditEntry("done", plan);
    return { clusterId };
  }

  /** Returns false if the topology did not adopt the ID. A busy topology may not have seen the request yet. */
  private async becomeSoleMember(clusterId: string): Promise<boolean> {
    const { topology } = this.ports;
    topology.recovery.becomeSoleMember(clusterId);
    const until = performance.now() + STEP_TIMEOUT_MS;
    while (this.ports.getStoredClusterId() !== clusterId) {
      if (performance.now() > until && topology.busySince() === undefined) return false;
      await sleep(10);
    }
    return true;
  }

  /**
   * Returns the contents of a plan, or the reason why recovery is not possible.
   */
  private async assess(): Promise<Assessment | QuorumRecoveryRejection> {
    const { topology } = this.ports;
    if (this.ports.getIntent()?.stopped === true)
      return reject(
        "the member is closed because of spec.stopped, a restore or another recovery: see the cluster's conditions",
      );
    const { blocker, waitsForOthers, needsAllMembers = false } = topology.recovery.getSurvivorState();
    if (blocker !== undefined && !waitsForOthers) return reject(blocker.reason, blocker.code);
    const intended = (this.ports.getIntent()?.members ?? []).flatMap(({ name, role }) =>
      role === "learner" ? [] : name,
    );
    const others = await this.queryVoters(topology.member(), intended);
    const own = this.ports.getOwnStatus();
    const { lastEpoch: lastTerm, received, receivedEpoch } = topology.recovery.getSurvivorState();
    const survivor = { ...own, received };
    const electorate = buildElectorate(
      survivor,
      [survivor, ...others],
      needsAllMembers ? intended.length : undefined,
    );
    const decision = decideRecovery({ ...electorate, survivor, receivedTerm: receivedEpoch });
    if ("reason" in decision && decision.code === "HasQuorum") return reject(decision.reason, decision.code);
    if (blocker !== undefined) {
      topology.recovery.startDeferredMysqld();
      return reject(
        `${blocker.reason}: it was waiting for the other members and is now starting; request the recovery plan again when it runs`,
        "MysqldStarting",
      );
    }
    if ("reason" in decision) return reject(decision.reason, decision.code);
    const silent = intended.filter((instance) => ![own, ...others].some(({ name }) => name === instance));
    return this.checkWithKubernetes({ term: survivor.term, lastTerm, ...decision }, silent);
  }

  /** The survivor cannot tell lost members from a partition, but the API server may be able to. */
  private async checkWithKubernetes(
    facts: Assessment["facts"],
    silentInstances: readonly string[],
  ): Promise<Assessment | QuorumRecoveryRejection> {
    const { commitGuard, topology, isPodReady } = this.ports;
    const found = await Promise.all([
      commitGuard.slices.read("primary"),
      Promise.all(silentInstances.map(isPodReady)),
    ]).catch(getErrorMessage);
    if (typeof found === "string")
      return reject(
        `the member cannot reach the Kubernetes API (${found}), so the other members may still be serving: restore its network, or choose another instance`,
      );
    const [slice, readiness] = found;
    if (slice?.ownershipConflict !== undefined) return reject(slice.ownershipConflict);
    const { clusterId, formerClusterIds } = topology.member();
    if (slice?.clusterId !== undefined && ![clusterId, ...formerClusterIds].includes(slice.clusterId))
      return reject(
        `the primary's EndpointSlice belongs to cluster ${slice.clusterId}: delete it if that cluster is permanently lost`,
      );
    // A member is ready only while its cluster has a primary.
    const ready = silentInstances[readiness.indexOf(true)];
    if (ready === undefined) return { facts, publishedElection: getPublishedElection(slice) };
    return reject(
      `${ready} does not respond to this member, but its pod is Ready, so the cluster may still have a primary: repair the network, or wait until Kubernetes notices that the pod or its node is lost`,
      "HasQuorum",
    );
  }

  private async queryVoters(
    member: MemberSummary,
    intended: readonly string[],
  ): Promise<readonly MemberStatus[]> {
    const names = (member.configuration?.voters ?? []).map(getInstanceName);
    const queries = [...new Set([...names, ...intended])]
      .filter((name) => name !== getInstanceName(member.id))
      .map((name) => this.ports.fetchStatus(name).catch(() => undefined));
    return (await Promise.all(queries)).filter((status) => status !== undefined);
  }

  /** Appends to the audit log. A failed write does not stop the recovery. */
  private async writeAuditEntry(
    step: "planned" | "ordered" | "done",
    plan: QuorumRecoveryPlan,
  ): Promise<void> {
    const { auditLogFile, log, wallClock } = this.ports;
    const { clusterId: from, id: by } = this.ports.topology.member();
    const at = new Date(wallClock()).toISOString();
    const entry = { at, step, by, from, ...plan, token: undefined };
    log.warn(entry, `recovery from quorum loss: ${step}`);
    await appendFile(auditLogFile, `${JSON.stringify(entry)}\n`, { mode: 0o600 }).catch((error: unknown) =>
      log.error({ error: getErrorMessage(error) }, "failed to write the recovery log to the volume"),
    );
  }
}

const PLAN_FIELDS = ["term", "lastTerm", "received", "reachable", "missing", "mayBeLost"] as const;
const reject = (reason: string, code: RecoveryRejectionCode = "NotPossible"): QuorumRecoveryRejection => ({
  status: 409,
  reason,
  code,
});

function equalsInConstantTime(a: string, b: string): boolean {
  const [left, right] = [Buffer.from(a), Buffer.from(b)];
  return left.length === right.length && timingSafeEqual(left, right);
}
