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
import type { EndpointSliceStore } from "../routing/publish/conditionalWrite";
import { sleep } from "../runtime/sleep";
import type { MemberSummary } from "../topology/member";
import type { ReplicationTopology } from "../topology/topology";

export interface QuorumRecoveryDependencies {
  readonly topology: Pick<ReplicationTopology, "member" | "recovery">;
  readonly getOwnStatus: () => MemberStatus;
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

const STEP_TIMEOUT_MS = 5_000;

export class QuorumRecoveryHandler {
  private pendingPlan: { readonly plan: QuorumRecoveryPlan; readonly plannedAt: number } | undefined;

  constructor(private readonly ports: QuorumRecoveryDependencies) {}

  async handle(body: unknown): Promise<QuorumRecoveryPlan | QuorumRecoveryResult | QuorumRecoveryRejection> {
    const request = parseWireMessage(QUORUM_RECOVERY_REQUEST_SCHEMA, body);
    if (typeof request === "string") return { status: 400, reason: request };
    return request.step === "plan" ? this.plan() : this.execute(request.token);
  }

  private async plan(): Promise<QuorumRecoveryPlan | QuorumRecoveryRejection> {
    const found = await this.assess();
    if ("reason" in found) return found;
    const plan = { token: randomBytes(16).toString("hex"), clusterId: randomUUID(), ...found };
    this.pendingPlan = { plan, plannedAt: this.ports.wallClock() };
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
      (key) => JSON.stringify(now[key]) !== JSON.stringify(pendingPlan.plan[key]),
    );
    if (changed.length > 0)
      return reject(`the state in the recovery plan has changed (${changed.join(", ")}): request a new plan`);
    this.pendingPlan = undefined;
    const { clusterId } = pendingPlan.plan;
    await this.writeAuditEntry("ordered", pendingPlan.plan);
    this.ports.topology.recovery.becomeSoleMember(clusterId);
    const until = performance.now() + STEP_TIMEOUT_MS;
    while (this.ports.topology.member().clusterId !== clusterId) {
      if (performance.now() > until)
        return {
          status: 503,
          reason: "the agent did not complete the recovery in time: see its log for the cause",
        };
      await sleep(10);
    }
    await this.writeAuditEntry("done", pendingPlan.plan);
    return { clusterId };
  }

  /**
   * Returns the contents of a plan, or the reason why recovery is not possible.
   */
  private async assess(): Promise<Omit<QuorumRecoveryPlan, "token" | "clusterId"> | QuorumRecoveryRejection> {
    const { topology } = this.ports;
    if (this.ports.getIntent()?.stopped === true)
      return reject(
        "the member is closed because of spec.stopped, a restore or an interrupted recovery: see the cluster's conditions",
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
    return { term: survivor.term, lastTerm, ...decision };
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

/**
 * Checks at startup whether a recovery was interrupted before its commit point, which is the first write of the
 * new ID to the primary's EndpointSlice. Nothing has fenced the other members then, so they may have resumed.
 * @throws if the slice cannot be read. The member may have acknowledged writes, so the next start checks again.
 */
export async function isRecoveryUncommitted(
  { clusterId, formerClusterIds }: Pick<MemberSummary, "clusterId" | "formerClusterIds">,
  intent: Pick<ClusterIntent, "clusterId" | "stopped"> | undefined,
  slices: Pick<EndpointSliceStore, "read">,
): Promise<boolean> {
  if (intent === undefined || intent.stopped === true || !formerClusterIds.includes(intent.clusterId))
    return false;
  const slice = await slices.read("primary");
  return slice?.clusterId !== clusterId;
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
