/**
 * Manual recovery from quorum loss, in two steps (protocol.md, Quorum loss). The plan step reports what would
 * be done and what may be lost, and changes nothing. The execute step turns this member into a new
 * single-member cluster. It needs the plan's token, and the plan must still be accurate. Both steps are
 * logged on the volume.
 */
import { randomBytes, randomUUID, timingSafeEqual } from "node:crypto";
import { appendFile } from "node:fs/promises";
import { errorText } from "../../api/kinds/errorText";
import { instanceOfMember } from "../../api/kinds/names";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { RECOVER_PLAN_MS, RECOVER_REQUEST, type Recovered, type RecoverPlan } from "../../api/wire/recovery";
import { messageIn } from "../../api/wire/schema";
import { electionQuorum } from "../../api/plan/quorum";
import { parseGtidSet, containsGtid } from "../../api/mysql/gtid";
import { type Log } from "../log";
import { sleep } from "../sleep";
import type { Epoch, Member, MemberId } from "../topology/member";
import type { Topology } from "../topology/topology";

export interface RecoveryPorts {
  readonly topology: Pick<Topology, "member" | "recovery">;
  /** @throws if the member does not respond. */
  readonly ask: (instance: string) => Promise<MemberStatus>;
  /** Path of the audit log, a JSON Lines file on the data volume. */
  readonly file: string;
  readonly log: Log;
  /** Returns Unix time in milliseconds. */
  readonly wall: () => number;
}

export interface RecoveryRefused {
  readonly status: 400 | 409 | 503;
  readonly reason: string;
}

export interface Recovery {
  handle(body: unknown): Promise<RecoverPlan | Recovered | RecoveryRefused>;
}

/** How long the topology may take to adopt the new cluster ID. */
const STEP_LIMIT_MS = 5_000;

export function createRecovery(ports: RecoveryPorts): Recovery {
  return new TwoSteps(ports);
}

class TwoSteps implements Recovery {
  private planned: { readonly plan: RecoverPlan; readonly at: number } | undefined;

  constructor(private readonly ports: RecoveryPorts) {}

  async handle(body: unknown): Promise<RecoverPlan | Recovered | RecoveryRefused> {
    const wanted = messageIn(RECOVER_REQUEST, body);
    if (typeof wanted === "string") return { status: 400, reason: wanted };
    return wanted.step === "plan" ? this.plan() : this.execute(wanted.token);
  }

  private async plan(): Promise<RecoverPlan | RecoveryRefused> {
    const found = await this.look();
    if ("reason" in found) return found;
    const plan: RecoverPlan = { token: randomBytes(16).toString("hex"), clusterId: randomUUID(), ...found };
    this.planned = { plan, at: this.ports.wall() };
    await this.record("planned", plan);
    return plan;
  }

  private async execute(token: string): Promise<Recovered | RecoveryRefused> {
    const { planned } = this;
    if (planned === undefined || !sameText(planned.plan.token, token))
      return refused("the token does not match this agent's recovery plan: request a new plan");
    if (this.ports.wall() - planned.at > RECOVER_PLAN_MS)
      return refused("the recovery plan is too old: request a new plan and review it");
    const now = await this.look();
    if ("reason" in now) return now;
    const changed = SHOWN.filter((key) => JSON.stringify(now[key]) !== JSON.stringify(planned.plan[key]));
    if (changed.length > 0)
      return refused(
        `the state in the recovery plan has changed (${changed.join(", ")}): request a new plan`,
      );
    this.planned = undefined;
    const { clusterId } = planned.plan;
    await this.record("ordered", planned.plan);
    this.ports.topology.recovery.continueAs(clusterId);
    const until = performance.now() + STEP_LIMIT_MS;
    while (this.ports.topology.member().clusterId !== clusterId) {
      if (performance.now() > until)
        return {
          status: 503,
          reason: "the agent did not complete the recovery in time: see its log for the cause",
        };
      await sleep(10);
    }
    await this.record("done", planned.plan);
    return { clusterId };
  }

  /**
   * Returns the contents of a plan, or the reason why recovery is not possible. Released plugins match the
   * phrases "nothing is lost", "plan again when it runs" and "plan there first", so the messages must keep
   * them.
   */
  private async look(): Promise<Omit<RecoverPlan, "token" | "clusterId"> | RecoveryRefused> {
    const { topology } = this.ports;
    const { obstacle, waitsForOthers, isStuck = false } = topology.recovery.remains();
    if (obstacle !== undefined && !waitsForOthers) return refused(obstacle);
    const answers = await this.askVoters(topology.member());
    const member = topology.member();
    const voters = member.configuration?.voters ?? [];
    const reachable = voters.filter((id) => id === member.id || answers.has(id));
    const missing = voters.filter((id) => !reachable.includes(id));
    if (reachable.length >= electionQuorum(voters.length) && !(isStuck && missing.length > 0))
      return refused(
        `a majority of voters is reachable (${reachable.map(instanceOfMember).join(", ")}), so no recovery is needed: the cluster elects a primary automatically and nothing is lost`,
      );
    if (obstacle !== undefined) {
      topology.recovery.begin();
      return refused(
        `${obstacle}: it was waiting for the other members and is now starting; request the recovery plan again when it runs`,
      );
    }
    const silent = [...answers.values()].find(({ waitsForOthers }) => waitsForOthers);
    if (silent !== undefined)
      return refused(
        `${silent.name} may have more transactions but cannot report them while its mysqld is down: request a recovery plan there first`,
      );
    const { lastEpoch: lastTerm, received, receivedEpoch } = topology.recovery.remains();
    const better = betterOf(received, answers);
    if (better !== undefined)
      return refused(
        `${better} has transactions that ${instanceOfMember(member.id)} is missing: recover from ${better} instead`,
      );
    const unread = [...answers.values()].filter(isUnread).map(({ name }) => name);
    const warning =
      unread.length === 0
        ? ""
        : `${unread.join(", ")} may have more transactions: wait until mysqld is running there. `;
    const mayBeLost = warning + lossOf(member, receivedEpoch, missing);
    return { term: member.epoch, lastTerm, received, reachable, missing, mayBeLost };
  }

  /**
   * Returns the voters that respond with the same member ID. An instance with a wiped volume is a different
   * member.
   */
  private async askVoters(member: Member): Promise<Map<MemberId, MemberStatus>> {
    const others = (member.configuration?.voters ?? []).filter((id) => id !== member.id);
    const answers = new Map<MemberId, MemberStatus>();
    const asked = others.map(async (id) => {
      const status = await this.ports.ask(instanceOfMember(id)).catch(() => undefined);
      if (status?.memberId === id && status.clusterId === member.clusterId) answers.set(id, status);
    });
    await Promise.all(asked);
    return answers;
  }

  /** Appends to the audit log. A failed write does not stop the recovery. */
  private async record(step: "planned" | "ordered" | "done", plan: RecoverPlan): Promise<void> {
    const { file, log, wall } = this.ports;
    const { clusterId: from, id: by } = this.ports.topology.member();
    const at = new Date(wall()).toISOString();
    const entry = { at, step, by, from, ...plan, token: undefined };
    log.warn(entry, `recovery from quorum loss: ${step}`);
    await appendFile(file, `${JSON.stringify(entry)}\n`, { mode: 0o600 }).catch((error: unknown) =>
      log.error({ error: errorText(error) }, "failed to write the recovery log to the volume"),
    );
  }
}

const SHOWN = ["term", "lastTerm", "received", "reachable", "missing"] as const;
const refused = (reason: string): RecoveryRefused => ({ status: 409, reason });

/** True if the member will soon report its GTID set, provided that mysqld starts. */
const isUnread = ({ received, mysqld }: MemberStatus): boolean =>
  received === undefined && (mysqld === "starting" || mysqld === "rewinding");

/** Returns a reachable member that has transactions which this member is missing. */
function betterOf(received: string, answers: ReadonlyMap<MemberId, MemberStatus>): string | undefined {
  const own = parseGtidSet(received);
  for (const status of answers.values())
    if (status.received !== undefined && !containsGtid(own, parseGtidSet(status.received)))
      return status.name;
  return undefined;
}

function lossOf({ id, configuration }: Member, receivedEpoch: Epoch, missing: readonly MemberId[]): string {
  const k = configuration?.k ?? 0;
  const who = missing.map(instanceOfMember).join(", ");
  const acknowledged =
    k >= missing.length
      ? "including acknowledged commits if this member was not among those that acknowledged them"
      : "including acknowledged commits";
  return (
    `Commits that exist only on ${who}, ${acknowledged}. ${instanceOfMember(id)} received transactions up to term ` +
    `${receivedEpoch} and cannot know about later ones. The other members' data is discarded when they return.`
  );
}

function sameText(a: string, b: string): boolean {
  const [left, right] = [Buffer.from(a), Buffer.from(b)];
  return left.length === right.length && timingSafeEqual(left, right);
}
