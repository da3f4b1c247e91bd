/** Derives Available, FaultTolerant and Replicating from the members' reports. */
import type { MemberStatus } from "../../api/wire/memberStatus";
import { isInPods } from "../../api/kinds/podData";
import { electionQuorum, toleratedLosses } from "../../api/plan/quorum";
import { isStopped, lagMaxMs } from "../cluster/cluster";
import { doing } from "../cluster/instance";
import { highestTerm, inTerm } from "../cluster/members/leadership";
import { bad, good, stuck, whileRunning, type Facts, type Finding } from "../run/status/facts";
import { progress } from "../run/status/progress";
import { isStarting, starting } from "../run/status/stopped";
import { causeOf } from "./cause";
import { keyringFindings } from "./keyring";
import { emptied, isEmptied, lacksVolumes } from "./emptied";
import { lostAdvice } from "./lost";
import { sharedPlace } from "./shared";
import { startupFindings } from "./startup";
import { inOneZone, waitingForZone } from "./zones";
import { formatCount } from "../../lib/formatCount";

export function conditions(facts: Facts): readonly Finding[] {
  return [
    available(facts),
    whileRunning("FaultTolerant", facts, () => faultTolerant(facts)),
    whileRunning("Replicating", facts, () => replicating(facts)),
    ...unreachable(facts),
    ...emptied(facts),
    ...keyringFindings(facts),
    ...startupFindings(facts),
  ];
}

/** True when clients can write, or can read from a replica cluster. */
function available(facts: Facts): Finding {
  const { members, cluster } = facts;
  const { writers } = members;
  if (isStopped(cluster)) return closing(writers);
  const { exchange } = facts.observed;
  if (exchange?.closed && writers.length === 0)
    return bad(
      "Available",
      "NoPrimary",
      `The cluster is unavailable while MySQLRestore ${exchange.name} swaps the data.`,
    );
  if (writers.length === 0) return withoutPrimary(facts);
  const waiting = waitingForZone(facts);
  if (waiting) return waiting;
  const [follower] = writers.filter(({ site }) => site !== undefined && site.phase !== "writes");
  if (follower?.site?.phase === "unconfirmed")
    return bad(
      "Available",
      "ReadOnly",
      `${follower.name} is read-only because another site may be the writer. See status.replicaOf.message.`,
    );
  if (follower) return good("Available", following(facts, follower));
  const closed = writers.every(({ refusesWrites }) => refusesWrites === true);
  return closed
    ? bad("Available", "ReadOnly", readOnly(facts))
    : good("Available", writers.map(serving).join(" "));
}

const following = ({ cluster, observed }: Facts, leader: MemberStatus): string =>
  `${leader.name} is the primary ${inTerm(leader)} and replicates from ${observed.site?.name ?? cluster.status?.replicaOf?.source ?? "another cluster"}. It serves reads and rejects client writes.`;

function readOnly({ cluster, members: { writers } }: Facts): string {
  const who = writers.map((writer) => `${writer.name} is the primary ${inTerm(writer)}`).join(", ");
  const next = cluster.spec.readOnly
    ? "Set spec.readOnly: false to allow writes"
    : "Writes will be allowed after the upcoming switchover or restart";
  return `${who}. It serves reads and rejects client writes. ${next}.`;
}

const serving = (writer: MemberStatus): string =>
  `${writer.name} is accepting writes ${inTerm(writer)}${crowded(writer)}.${otherWriters(writer)}${blocked(writer)}`;

function otherWriters({ name, group }: MemberStatus): string {
  const others = group?.writers.filter((writer) => writer !== name) ?? [];
  return others.length === 0 ? "" : ` Other writers: ${others.join(", ")}.`;
}

function withoutPrimary(facts: Facts): Finding {
  const { members, initialised, cluster } = facts;
  const { answers, all, quorum, missing } = members;
  const cause = causeOf(answers);
  if (isEmptied(facts))
    return bad("Available", "NoPrimary", "There is no primary because all data volumes are empty.");
  if (!initialised) return bad("Available", "NoPrimary", `Creating the cluster. ${cause ?? progress(all)}.`);
  const isLost = lacksVolumes(members);
  if (isStarting(cluster, members) && !isLost) return bad("Available", "Stopped", starting(members));
  if (answers.length === 0 && all.some(({ pod }) => pod?.phase === "Running"))
    return {
      ...bad("Available", "NoPrimary", "No agent is responding to the controller."),
      status: "Unknown",
    };
  if (quorum.alive < quorum.needed) {
    const text = `No quorum: ${describeLiveVoters(quorum)}, but ${formatCount(quorum.needed, "is", "are")} required`;
    const why = isLost ? " (data volume is empty)" : "";
    return bad(
      "Available",
      "NoQuorum",
      `${text}. Missing: ${missing.join(", ")}${why}.${fencedAdvice(members)}`,
    );
  }
  const text = `No primary is available yet (highest term: ${highestTerm(answers)}). ${cause ?? progress(all)}.`;
  return bad("Available", "NoPrimary", text);
}

const describeLiveVoters = ({ alive, voters }: Facts["members"]["quorum"]): string =>
  `${alive} of ${formatCount(voters, "voter")} ${alive === 1 ? "is" : "are"} available`;

function fencedAdvice({ all }: Facts["members"]): string {
  const names = all.filter(({ member }) => member?.fenced).map(({ name }) => name);
  return names.length === 0
    ? ""
    : ` Fenced: ${names.join(", ")}. To unfence, run: kubectl porpoise unfence ${names.join(" ")}`;
}

function closing(writers: readonly MemberStatus[]): Finding {
  return writers.length > 0
    ? good("Available", writers.map(({ name }) => `${name} is about to stop accepting writes.`).join(" "))
    : bad(
        "Available",
        "Stopped",
        "The cluster is stopped and its volumes are kept. Set spec.stopped: false to start it.",
      );
}

/**
 * A statement that blocks all writes is not a cluster fault, but it is the first thing that users need to
 * know.
 */
const blocked = ({ writesBlocked }: MemberStatus): string =>
  writesBlocked === undefined
    ? ""
    : ` Since ${writesBlocked.since}, writes have been waiting for ${writesBlocked.by}.`;

/** Existing connections can still write, so the cluster remains available. */
const crowded = ({ crowd }: MemberStatus): string =>
  crowd === undefined
    ? ""
    : `, but ${crowd}. Increase max_connections, or close connections as root with CALL porpoise.kill_connection(id)`;

/**
 * True when one more failure would not stop writes. With emptyDir storage, the message also warns of data
 * loss.
 */
function faultTolerant(facts: Facts): Finding {
  const found = lossTolerant(facts);
  const { voters } = facts.members.quorum;
  if (!isInPods(facts.cluster.spec) || isEmptied(facts)) return found;
  const risk =
    voters === 1
      ? "an emptyDir volume and will be lost if the pod is deleted"
      : `emptyDir volumes and may be lost if ${electionQuorum(voters)} pods are deleted at the same time`;
  return { ...found, message: `${found.message} The data is in ${risk}.` };
}

function lossTolerant(facts: Facts): Finding {
  const { members } = facts;
  if (isEmptied(facts))
    return bad("FaultTolerant", "NoSpareVoter", "There are no voters because all data volumes are empty.");
  const { voters, needed, alive } = members.quorum;
  const asked = members.all.filter(({ kind }) => kind !== "learner").length;
  if (asked === 1 && voters === 1)
    return bad(
      "FaultTolerant",
      "SingleInstance",
      "The cluster has a single instance, and is unavailable if it fails.",
    );
  if (asked === 2 && voters <= 2) {
    const remedy = facts.cluster.spec.topology === "group" ? "Set spec.instances: 3" : "Add spec.witness: {}";
    const risk = "If either fails, writes stop and no failover is possible.";
    return bad("FaultTolerant", "TwoVoters", `The cluster has two voters and no witness. ${risk} ${remedy}.`);
  }
  const spare = alive - needed;
  if (spare < 1) {
    const out = voters < asked ? ` (the spec requests ${asked})` : "";
    const text = `${describeLiveVoters(members.quorum)}${out}. The cluster cannot tolerate another failure.`;
    return bad("FaultTolerant", "NoSpareVoter", text);
  }
  const shared = lossyCommits(facts) ?? inOneZone(facts) ?? sharedPlace(facts);
  if (shared) return shared;
  const maximum = toleratedLosses(voters);
  const tolerance = formatCount(spare, "failure") + (spare < maximum ? ` (normally ${maximum})` : "");
  return good(
    "FaultTolerant",
    `${describeLiveVoters(members.quorum)}. The cluster can tolerate ${tolerance}.`,
  );
}

/** True when every member is ready and within the lag limit. */
function replicating(facts: Facts): Finding {
  const { members, cluster, initialised } = facts;
  const diverged = members.answers.filter(({ errant }) => errant !== "");
  if (diverged.length > 0) {
    const details = diverged.map(({ name, errant }) => `${name} has ${errant}`).join("; ");
    return bad("Replicating", "Diverged", `Found errant transactions: ${details}.`);
  }
  const absent = members.all.filter(({ member }) => member?.ready !== true);
  if (!initialised || absent.length > 0) {
    const each = absent.map((one) => `${one.name}: ${lostAdvice(one, facts) ?? doing(one)}`);
    return bad("Replicating", "Broken", `Not all members are ready. ${each.join("; ")}.`);
  }
  const mostMs = lagMaxMs(cluster);
  const late = members.answers.filter(({ lagMs = 0, delayMs = 0 }) => lagMs > mostMs + delayMs);
  if (late.length > 0) {
    const why = ({ lagsFor }: MemberStatus): string => (lagsFor === undefined ? "" : ` (${lagsFor})`);
    const each = late.map(
      (one) => `${one.name} is ${Math.round((one.lagMs ?? 0) / 1_000)} s behind${why(one)}`,
    );
    const details = each.join(", ");
    return bad("Replicating", "Lagging", `Replication lag is too high: ${details}.`);
  }
  return good("Replicating", "All members are ready and within the replication lag limit.");
}

/** Reports Stalled when pods are running but none of their agents responds. */
function unreachable({ initialised, members }: Facts): readonly Finding[] {
  if (!initialised || members.answers.length > 0) return [];
  if (!members.all.some(({ pod }) => pod?.phase === "Running")) return [];
  return [stuck("AgentUnreachable", `No agent is responding to the controller. ${progress(members.all)}.`)];
}

/** Returns a finding if a failover could lose acknowledged commits. */
function lossyCommits({ cluster, members: { leader } }: Facts): Finding | undefined {
  if (leader?.lossy !== true) return undefined;
  const text =
    cluster.spec.topology === "async"
      ? `Replication is asynchronous, so the most recent commits can be lost if ${leader.name} fails. Set spec.topology: raft to prevent this.`
      : `Commits remain asynchronous until enough replicas have caught up with ${leader.name}.`;
  return bad("FaultTolerant", "LossyAsync", text);
}
