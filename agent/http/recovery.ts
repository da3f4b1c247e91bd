/**
 * Manual recovery from quorum loss, in two steps (protocol.md, Quorum loss). The plan step reports what would
 * be done and what may be lost, and changes nothing. The execute step turns this member into a new
 * single-member cluster. It needs the plan's token, and the plan must still be accurate. Both steps are
 * logged on the volume.
 */
import { randomBytes, randomUUID, timingSafeEqual } from "node:crypto";
import { appendFile } from "node:fs/promises";
import { getErrorMessage } from "../../utils/errorMessage";
import { getInstanceName } from "../../api/kinds/names";
import type { MemberStatus } from "../../api/wire/memberStatus";
import {
  RECOVERY_PLAN_TTL_MS,
  QUORUM_RECOVERY_REQUEST_SCHEMA,
  type QuorumRecoveryResult,
  type QuorumRecoveryPlan,
  type RecoveryRejectionCode,
} from "../../api/wire/recovery";
import { parseWireMessage } from "../../api/wire/schema";
import { computeElectionQuorum } from "../../api/plan/quorum";
import { parseGtidSet, containsGtidSet } from "../../api/mysql/gtid";
import { type AgentLogger } from "../runtime/log";
import { sleep } from "../runtime/sleep";
import type { LeadershipEpoch, MemberSummary, MemberId } from "../topology/member";
import type { ReplicationTopology } from "../topology/topology";

export interface QuorumRecoveryDependencies {
  readonly topology: Pick<ReplicationTopology, "member" | "recovery">;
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
   * Returns the contents of a plan, or the reason why recovery is not possible. Released plugins match the
   * phrases "nothing is lost", "plan again when it runs" and "plan there first", so the messages must keep
   * them.
   */
  private async assess(): Promise<Omit<QuorumRecoveryPlan, "token" | "clusterId"> | QuorumRecoveryRejection> {
    const { topology } = this.ports;
    const { blocker, waitsForOthers, needsAllMembers = false } = topology.recovery.getSurvivorState();
    if (blocker !== undefined && !waitsForOthers) return reject(blocker.reason, blocker.code);
    const statuses = await this.queryVoters(topology.member());
    const member = topology.member();
    const voters = member.configuration?.voters ?? [];
    const reachable = voters.filter((id) => id === member.id || statuses.has(id));
    const missing = voters.filter((id) => !reachable.includes(id));
    if (reachable.length >= computeElectionQuorum(voters.length) && !(needsAllMembers && missing.length > 0))
      return reject(
        `a majority of voters is reachable (${reachable.map(getInstanceName).join(", ")}), so no recovery is needed: the cluster elects a primary automatically and nothing is lost`,
        "HasQuorum",
      );
    if (blocker !== undefined) {
      topology.recovery.startDeferredMysqld();
      return reject(
        `${blocker.reason}: it was waiting for the other members and is now starting; request the recovery plan again when it runs`,
        "MysqldStarting",
      );
    }
    const stoppedMember = [...statuses.values()].find(({ waitsForOthers }) => waitsForOthers);
    if (stoppedMember !== undefined)
      return reject(
        `${stoppedMember.name} may have more transactions but cannot report them while its mysqld is down: request a recovery plan there first`,
        "MysqldStarting",
      );
    const { lastEpoch: lastTerm, received, receivedEpoch } = topology.recovery.getSurvivorState();
    const memberAhead = findMemberAhead(received, statuses.values());
    if (memberAhead !== undefined)
      return reject(
        `${memberAhead} has transactions that ${getInstanceName(member.id)} is missing: recover from ${memberAhead} instead`,
      );
    const unread = [...statuses.values()].filter(isGtidSetPending).map(({ name }) => name);
    const warning =
      unread.length === 0
        ? ""
        : `${unread.join(", ")} may have more transactions: wait until mysqld is running there. `;
    const mayBeLost = warning + describePossibleLoss(member, receivedEpoch, missing);
    return { term: member.epoch, lastTerm, received, reachable, missing, mayBeLost };
  }

  /**
   * Returns the voters that respond with the same member ID. An instance with a wiped volume is a different
   * member.
   */
  private async queryVoters(member: MemberSummary): Promise<Map<MemberId, MemberStatus>> {
    const others = (member.configuration?.voters ?? []).filter((id) => id !== member.id);
    const statuses = new Map<MemberId, MemberStatus>();
    const queries = others.map(async (id) => {
      const status = await this.ports.fetchStatus(getInstanceName(id)).catch(() => undefined);
      if (status?.memberId === id && status.clusterId === member.clusterId) statuses.set(id, status);
    });
    await Promise.all(queries);
    return statuses;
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

const PLAN_FIELDS = ["term", "lastTerm", "received", "reachable", "missing"] as const;
const reject = (reason: string, code: RecoveryRejectionCode = "NotPossible"): QuorumRecoveryRejection => ({
  status: 409,
  reason,
  code,
});

/** True if the member will soon report its GTID set, provided that mysqld starts. */
const isGtidSetPending = ({ received, mysqld }: MemberStatus): boolean =>
  received === undefined && (mysqld === "starting" || mysqld === "rewinding");

function findMemberAhead(received: string, statuses: Iterable<MemberStatus>): string | undefined {
  const receivedSet = parseGtidSet(received);
  for (const status of statuses)
    if (status.received !== undefined && !containsGtidSet(receivedSet, parseGtidSet(status.received)))
      return status.name;
  return undefined;
}

function describePossibleLoss(
  { id, configuration }: MemberSummary,
  receivedEpoch: LeadershipEpoch,
  missing: readonly MemberId[],
): string {
  const k = configuration?.k ?? 0;
  const missingNames = missing.map(getInstanceName).join(", ");
  const acknowledged =
    k >= missing.length
      ? "including acknowledged commits if this member was not among those that acknowledged them"
      : "including acknowledged commits";
  return (
    `Commits that exist only on ${missingNames}, ${acknowledged}. ${getInstanceName(id)} received transactions up to term ` +
    `${receivedEpoch} and cannot know about later ones. The other members' data is discarded when they return.`
  );
}

function equalsInConstantTime(a: string, b: string): boolean {
  const [left, right] = [Buffer.from(a), Buffer.from(b)];
  return left.length === right.length && timingSafeEqual(left, right);
}
