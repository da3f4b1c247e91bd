/** Derives Available, FaultTolerant and Replicating from the members' reports. */
import { NEXT_STEP_INTRODUCTION } from "../../../api/kinds/conditions";
import { parseDurationMs } from "../../../api/kinds/duration";
import { describeCloneProgress } from "../../../api/wire/clone";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { computeElectionQuorum, countToleratedFailures } from "../../../api/plan/quorum";
import { isStopRequested, getMaxReplicaLagMs } from "../../core/cluster/cluster";
import { describeInstanceState, type ObservedInstance } from "../../core/cluster/instance";
import { getHighestTerm, formatTermPhrase } from "../../core/cluster/members/leadership";
import {
  falseCondition,
  findClusterCondition,
  trueCondition,
  stalledCondition,
  evaluateConditionUnlessStopped,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import {
  describeRestarts,
  isOnlyRestarting,
  isUnavailableForRestart,
  listRestartingInstances,
} from "../../core/status/plannedRestarts";
import { describeInstanceStates } from "../../core/status/progress";
import { describeStaleReads } from "../../core/status/staleReads";
import { adviseAwaitingClones, adviseOnLag, adviseOnMissingPrimary } from "../../core/status/remedies";
import { isClusterStarting, describeClusterStart } from "../../core/status/stopped";
import { describeMemberErrors } from "./cause";
import { buildGroupMajorityCondition } from "./groupMajority";
import { buildKeyringConditions } from "./keyring";
import { buildDataLostConditions, areAllVolumesEmpty, isQuorumLostToEmptyVolumes } from "./dataLoss";
import { buildOutOfMemoryConditions } from "./mysqldExit";
import { describeLostMember } from "./unresponsive";
import { describeUnwritableTables } from "./unwritableTables";
import { buildColocationCondition } from "./colocation";
import { describeSlowFailover } from "./slowFailover";
import { assessVoterCapacity } from "./voterCapacity";
import { buildStartupConditions } from "./startup";
import { buildSingleZoneCondition, buildZoneWaitCondition } from "./zones";
import { formatCount } from "../../../utils/formatCount";
import {
  describeCertificateMismatch,
  findSecretBlockingQuorum,
  isQuorumHiddenByCertificates,
} from "../../core/status/certificateMismatch";
import { SITE_PHASE } from "../../../api/wire/site";

export function buildMemberConditions(facts: ClusterStatusContext): readonly ConditionFinding[] {
  return [
    buildAvailableCondition(facts),
    evaluateConditionUnlessStopped("FaultTolerant", facts, () => buildFaultTolerantCondition(facts)),
    evaluateConditionUnlessStopped("Replicating", facts, () => buildReplicatingCondition(facts)),
    ...buildOutOfMemoryConditions(facts),
    ...buildUnreachableConditions(facts),
    ...buildDataLostConditions(facts),
    ...buildKeyringConditions(facts),
    ...buildStartupConditions(facts),
  ];
}

/** True when clients can write, or can read from a replica cluster. */
function buildAvailableCondition(facts: ClusterStatusContext): ConditionFinding {
  const { members, cluster } = facts;
  const { writers } = members;
  if (isStopRequested(cluster)) return describeStoppedAvailability(writers);
  const { inPlaceRestore } = facts.observed;
  if (inPlaceRestore?.isSwapping && writers.length === 0)
    return falseCondition(
      "Available",
      "NoPrimary",
      `The cluster is unavailable while MySQLRestore ${inPlaceRestore.name} swaps the data.`,
    );
  if (writers.length === 0) return explainMissingPrimary(facts);
  const waiting = buildZoneWaitCondition(facts) ?? buildGroupMajorityCondition(facts);
  if (waiting) return waiting;
  const [follower] = writers.filter(({ site }) => site !== undefined && site.phase !== SITE_PHASE.writer);
  if (follower?.site?.phase === SITE_PHASE.unconfirmed)
    return falseCondition(
      "Available",
      "ReadOnly",
      `${follower.name} is read-only because another site may be the writer. See status.replicaOf.message.`,
    );
  const refusing = writers.find(({ hasCopiedAccounts }) => hasCopiedAccounts);
  if (refusing) return falseCondition("Available", "CopiedAccounts", describeLoginRefusal(facts, refusing));
  if (follower) return trueCondition("Available", describeStandbyPrimary(facts, follower));
  const closed = writers.every(({ refusesWrites }) => refusesWrites === true);
  return closed
    ? falseCondition("Available", "ReadOnly", describeReadOnlyPrimary(facts))
    : trueCondition("Available", writers.map(describeWritablePrimary).join(" "));
}

function describeLoginRefusal({ cluster }: ClusterStatusContext, { name, site }: MemberStatus): string {
  const refusal = `${name} refuses all network clients (error 2013), because the source may have withdrawn the copied accounts.`;
  if (site === undefined || site.phase === SITE_PHASE.writer)
    return `${refusal} A copy of a cluster admits clients once it has locked them. If this cluster was promoted before it had caught up, review the accounts as root, and then run: DELETE FROM porpoise.account WHERE name = 'copied accounts'`;
  const { delay = "0s" } = cluster.spec.replicaOf ?? {};
  const wait =
    parseDurationMs(delay) === 0
      ? ""
      : ` With spec.replicaOf.delay, that takes up to ${delay} longer, and a failover or restart starts the wait again. To admit clients sooner, set the delay to 0s until then.`;
  return `${refusal} It admits clients once it has applied the transactions that the source had at their first contact.${wait}`;
}

const describeStandbyPrimary = ({ cluster, observed }: ClusterStatusContext, leader: MemberStatus): string =>
  `${leader.name} is the primary ${formatTermPhrase(leader)} and replicates from ${observed.sourceCluster?.name ?? cluster.status?.replicaOf?.source ?? "another cluster"}. It serves reads and rejects client writes.`;

function describeReadOnlyPrimary({ cluster, members: { writers } }: ClusterStatusContext): string {
  const primaries = writers
    .map((writer) => `${writer.name} is the primary ${formatTermPhrase(writer)}`)
    .join(", ");
  const next = cluster.spec.readOnly
    ? "Set spec.readOnly: false to allow writes"
    : "Writes will be allowed after the upcoming switchover or restart";
  return `${primaries}. It serves reads and rejects client writes. ${next}.`;
}

const describeWritablePrimary = (writer: MemberStatus): string =>
  `${writer.name} is accepting writes ${formatTermPhrase(writer)}${describeConnectionExhaustion(writer)}.${describeOtherWriters(writer)}${describeBlockedWrites(writer)}`;

function describeOtherWriters({ name, group }: MemberStatus): string {
  const others = group?.writers.filter((writer) => writer !== name) ?? [];
  return others.length === 0 ? "" : ` Other writers: ${others.join(", ")}.`;
}

function explainMissingPrimary(facts: ClusterStatusContext): ConditionFinding {
  const { members, initialised, cluster } = facts;
  const { statuses, all, quorum, missingVoters } = members;
  const cause = describeMemberErrors(statuses, cluster.metadata.namespace);
  if (areAllVolumesEmpty(facts))
    return falseCondition(
      "Available",
      "NoPrimary",
      "There is no primary because all data volumes are empty.",
    );
  if (!initialised)
    return falseCondition(
      "Available",
      "NoPrimary",
      `Creating the cluster. ${cause ?? describeInstanceStates(all)}.`,
    );
  const isLost = isQuorumLostToEmptyVolumes(members);
  if (isClusterStarting(cluster, members) && !isLost)
    return falseCondition("Available", "Stopped", describeClusterStart(members));
  if (isUnavailableForRestart(facts) && !isLost)
    return falseCondition(
      "Available",
      "Restarting",
      "Writes are unavailable until the planned restart has finished.",
    );
  const mismatch = buildHiddenQuorumCondition(facts);
  if (mismatch) return mismatch;
  if (statuses.length === 0 && all.some(({ pod }) => pod?.phase === "Running"))
    return {
      ...falseCondition("Available", "NoPrimary", "No agent is responding to the controller."),
      status: "Unknown",
    };
  if (quorum.alive < quorum.needed) {
    const text = `No quorum: ${describeLiveVoters(quorum)}, but ${formatCount(quorum.needed, "is", "are")} required`;
    const missing = missingVoters.map((name) => describeMissingVoter(name, statuses));
    return falseCondition("Available", "NoQuorum", `${text}. Missing: ${missing.join(", ")}.`);
  }
  const text = `No primary is available yet (highest term: ${getHighestTerm(statuses)}).${describeOutlook(members)} ${cause ?? describeInstanceStates(all)}.`;
  return { ...falseCondition("Available", "NoPrimary", text), remedy: adviseOnMissingPrimary(facts) };
}

/** A voter that responds is missing only if it is fenced or has a new member ID. */
function describeMissingVoter(name: string, statuses: readonly MemberStatus[]): string {
  const member = statuses.find((one) => one.name === name);
  if (!member) return name;
  return `${name} (${member.fenced ? "fenced" : "data volume is empty"})`;
}

const describeOutlook = ({ needsRecovery }: ClusterStatusContext["members"]): string =>
  needsRecovery ? " The members that respond cannot elect one: see docs/recover.md." : "";

function buildHiddenQuorumCondition({
  cluster,
  members,
  observed,
}: ClusterStatusContext): ConditionFinding | undefined {
  const secret = findSecretBlockingQuorum(members, observed);
  if (secret !== undefined)
    return falseCondition(
      "Available",
      "SecretIncomplete",
      `${secret} Do not force a failover or delete any volume.`,
    );
  const message = describeCertificateMismatch(cluster.metadata.name, members);
  if (message === undefined || !isQuorumHiddenByCertificates(members)) return undefined;
  return { ...falseCondition("Available", "CertificateMismatch", message), status: "Unknown" };
}

const describeLiveVoters = ({ alive, voters }: ClusterStatusContext["members"]["quorum"]): string =>
  `${alive} of ${formatCount(voters, "voter")} ${alive === 1 ? "is" : "are"} available`;

function describeStoppedAvailability(writers: readonly MemberStatus[]): ConditionFinding {
  return writers.length > 0
    ? trueCondition(
        "Available",
        writers.map(({ name }) => `${name} is about to disconnect its clients.`).join(" "),
      )
    : falseCondition(
        "Available",
        "Stopped",
        "The cluster is stopped and its volumes are kept. Set spec.stopped: false to start it.",
      );
}

/**
 * A statement that blocks all writes is not a cluster fault, but it is the first thing that users need to
 * know.
 */
const describeBlockedWrites = ({ writesBlocked }: MemberStatus): string =>
  writesBlocked === undefined
    ? ""
    : ` Since ${writesBlocked.since}, writes have been waiting for ${writesBlocked.by}.`;

/** Existing connections can still write, so the cluster remains available. */
const describeConnectionExhaustion = ({ crowd }: MemberStatus): string =>
  crowd === undefined
    ? ""
    : `, but ${crowd}. Increase max_connections, or close connections as root with CALL porpoise.kill_connection(id)`;

/**
 * True when one more failure would not stop writes. With emptyDir storage, the message also warns of data
 * loss.
 */
function buildFaultTolerantCondition(facts: ClusterStatusContext): ConditionFinding {
  const found = addCloneProgress(addLagWarning(evaluateFaultTolerance(facts), facts), facts);
  const { voters } = facts.members.quorum;
  if (!usesEphemeralStorage(facts.cluster.spec) || areAllVolumesEmpty(facts)) return found;
  const risk =
    voters === 1
      ? "an emptyDir volume and will be lost if the pod is deleted"
      : `emptyDir volumes and may be lost if ${computeElectionQuorum(voters)} pods are deleted at the same time`;
  return { ...found, message: `${found.message} The data is in ${risk}.` };
}

function addCloneProgress(found: ConditionFinding, { members }: ClusterStatusContext): ConditionFinding {
  const clones = members.all.flatMap(({ name, kind, member }) =>
    kind === "voter" && member?.clone ? [`${name} is cloning${describeCloneProgress(member.clone)}.`] : [],
  );
  return { ...found, message: [found.message, ...clones].join(" ") };
}

/** Lag delays a failover but does not prevent it, so the status and the reason stay as they are. */
function addLagWarning(found: ConditionFinding, facts: ClusterStatusContext): ConditionFinding {
  const slow = describeSlowFailover(facts);
  return slow ? { ...found, message: `${found.message} ${slow.lag} ${slow.advice}` } : found;
}

const isSpareVoterRestarting = (facts: ClusterStatusContext, spare: number): boolean =>
  spare === 0 &&
  isOnlyRestarting(facts) &&
  listRestartingInstances(facts).some(({ kind }) => kind !== "learner");

/** A primary with a witness carries on alone, and so does one whose group has no other established member. */
function describeSingleCopy({ members: { leader } }: ClusterStatusContext): string {
  if (leader?.group?.lacksMajority) return "";
  const { voters = [], witnesses = [] } = leader?.configuration ?? {};
  return voters.length - witnesses.length === 1 ? ` New commits have only one copy, on ${leader?.name}.` : "";
}

/** Without a quorum, a further failure is not the concern. */
const describeNextFailure = (spare: number): string =>
  spare < 0 ? "" : " The cluster cannot tolerate another failure.";

/** A group may be unable to restart although a majority responds. */
const countSpareVoters = ({ members }: ClusterStatusContext, available: number): number =>
  members.needsRecovery ? -1 : available - members.quorum.needed;

function evaluateFaultTolerance(facts: ClusterStatusContext): ConditionFinding {
  const { members } = facts;
  if (areAllVolumesEmpty(facts))
    return falseCondition(
      "FaultTolerant",
      "NoSpareVoter",
      "There are no voters because all data volumes are empty.",
    );
  const { voters, needed } = members.quorum;
  const desiredVoters = members.all.filter(({ kind }) => kind !== "learner").length;
  if (desiredVoters === 1 && voters === 1)
    return falseCondition(
      "FaultTolerant",
      "SingleInstance",
      "The cluster has a single instance, and is unavailable if it fails.",
    );
  const { available, impaired } = assessVoterCapacity(facts);
  const problems = impaired.map(({ name, problem }) => ` ${name} ${problem}.`).join("");
  if (desiredVoters === 2 && voters <= 2) {
    const remedy = facts.cluster.spec.topology === "group" ? "Set spec.instances: 3" : "Add spec.witness: {}";
    const risk = "If either fails, writes stop and no failover is possible.";
    return falseCondition(
      "FaultTolerant",
      "TwoVoters",
      `The cluster has two voters and no witness.${problems}${describeSingleCopy(facts)} ${risk} ${remedy}.`,
    );
  }
  const spare = countSpareVoters(facts, available);
  const count = describeLiveVoters({ voters, needed, alive: available });
  if (spare < 1) {
    const out = voters < desiredVoters ? ` (the spec requests ${desiredVoters})` : "";
    const text = `${count}${out}.${problems}${describeSingleCopy(facts)}${describeNextFailure(spare)}`;
    return isSpareVoterRestarting(facts, spare)
      ? falseCondition("FaultTolerant", "Restarting", text)
      : { ...falseCondition("FaultTolerant", "NoSpareVoter", text), remedy: adviseAwaitingClones(facts) };
  }
  const shared =
    buildAsyncCommitCondition(facts) ?? buildSingleZoneCondition(facts) ?? buildColocationCondition(facts);
  if (shared) return shared;
  const maximum = countToleratedFailures(voters);
  const tolerance = formatCount(spare, "failure") + (spare < maximum ? ` (normally ${maximum})` : "");
  return trueCondition("FaultTolerant", `${count}.${problems} The cluster can tolerate ${tolerance}.`);
}

/** True when every member is ready and within the lag limit. */
function buildReplicatingCondition(facts: ClusterStatusContext): ConditionFinding {
  const { members, cluster, initialised } = facts;
  const diverged = members.statuses.filter(({ errant }) => errant !== "");
  if (diverged.length > 0) {
    const details = diverged.map(({ name, errant }) => `${name} has ${errant}`).join("; ");
    return falseCondition("Replicating", "Diverged", `Found errant transactions: ${details}.`);
  }
  const absent = members.all.filter(({ member }) => member?.ready !== true);
  if (absent.length > 0 && isOnlyRestarting(facts))
    return falseCondition("Replicating", "Restarting", describeRestarts(facts));
  if (!initialised || absent.length > 0) {
    const each = absent.map(
      (one) => `${one.name}: ${describeLostMember(one, facts) ?? describeInstanceState(one)}`,
    );
    const restore = facts.observed.inPlaceRestore;
    const during = restore?.clusterId === undefined ? "" : ` during MySQLRestore ${restore.name}`;
    const message = `Not all members are ready${during}. ${each.join("; ")}.${describeStaleReads(members.statuses)}`;
    return falseCondition("Replicating", "Broken", message);
  }
  const maxLagMs = getMaxReplicaLagMs(cluster);
  const late = members.statuses.filter(({ lagMs = 0, delayMs = 0 }) => lagMs > maxLagMs + delayMs);
  if (late.length > 0) {
    const reason = ({ lagsFor }: MemberStatus): string => (lagsFor === undefined ? "" : ` (${lagsFor})`);
    const each = late.map(
      (one) => `${one.name} is ${Math.round((one.lagMs ?? 0) / 1_000)} s behind${reason(one)}`,
    );
    const details = each.join(", ");
    const isVoterLate = late.some(({ role }) => role === "replica");
    const slow = isVoterLate ? describeSlowFailover(facts) : undefined;
    const advice = slow ? ` ${slow.advice}` : "";
    const remedy = adviseOnLag(late, facts);
    const message = `Replication lag is too high: ${details}.${describeStaleReads(members.statuses)}${advice}${NEXT_STEP_INTRODUCTION}${remedy}`;
    return { ...falseCondition("Replicating", "Lagging", message), remedy };
  }
  // Replication itself is healthy, and a table may be meant only for reading, so the condition stays True.
  const notes = describeUnwritableTables(members.leader?.unwritableTables);
  return trueCondition(
    "Replicating",
    ["All members are ready and within the replication lag limit.", ...notes].join(" ") +
      describeStaleReads(members.statuses),
  );
}

/** How long the agent of a cluster that is starting may take to respond, from the creation of its pod. */
const AGENT_START_GRACE_MS = 180_000;

/** An agent is silent for a while in every requested stop and start, which must not fail a GitOps release. */
function shouldAgentRespond(
  { pod }: ObservedInstance,
  { cluster, members, now }: ClusterStatusContext,
): boolean {
  if (pod?.phase !== "Running") return false;
  if (isStopRequested(cluster)) return !pod.terminating || pod.isStuckTerminating === true;
  const isNew = now.getTime() - Date.parse(pod.createdAt ?? "") < AGENT_START_GRACE_MS;
  return !(isNew && isClusterStarting(cluster, members));
}

/** Reports Stalled when pods are running but none of their agents responds. */
function buildUnreachableConditions(facts: ClusterStatusContext): readonly ConditionFinding[] {
  const { initialised, members } = facts;
  if (!initialised || members.statuses.length > 0 || isUnavailableForRestart(facts)) return [];
  if (!members.all.some((one) => shouldAgentRespond(one, facts))) return [];
  const wasFull = findClusterCondition(facts.cluster.status, "StorageHealthy")?.reason === "Full";
  const cause = wasFull ? " A data volume was full, which stops its agent: increase spec.storage.size." : "";
  return [
    stalledCondition(
      "AgentUnreachable",
      `No agent is responding to the controller.${cause} ${describeInstanceStates(members.all)}.`,
    ),
  ];
}

/** Returns a finding if a failover could lose acknowledged commits. */
function buildAsyncCommitCondition({
  cluster,
  members: { leader },
}: ClusterStatusContext): ConditionFinding | undefined {
  if (leader?.lossy !== true) return undefined;
  const text =
    cluster.spec.topology === "async"
      ? `Replication is asynchronous, so the most recent commits can be lost if ${leader.name} fails. Set spec.topology: raft to prevent this.`
      : `Commits remain asynchronous until enough replicas have caught up with ${leader.name}.`;
  return falseCondition("FaultTolerant", "LossyAsync", text);
}
