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
import { lossyCommits } from "./lossy";
import { lostAdvice } from "./lost";
import { sharedPlace } from "./shared";
import { startupFindings } from "./startup";
import { inOneZone, waitingForZone } from "./zones";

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
    return bad("Available", "NoPrimary", `Closed while MySQLRestore ${exchange.name} exchanges the data.`);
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
  `${leader.name} is primary ${inTerm(leader)} and follows ${observed.site?.name ?? cluster.status?.replicaOf?.source ?? "another cluster"}: reads are served, writes of clients are refused.`;

function readOnly({ cluster, members: { writers } }: Facts): string {
  const who = writers.map((writer) => `${writer.name} is primary ${inTerm(writer)}`).join(", ");
  const next = cluster.spec.readOnly
    ? "Set spec.readOnly: false to let clients write"
    : "It is about to hand over";
  return `${who}, and refuses writes of clients; reads are served. ${next}.`;
}

const serving = (writer: MemberStatus): string =>
  `${writer.name} takes writes ${inTerm(writer)}${crowded(writer)}.${otherWriters(writer)}${blocked(writer)}`;

function otherWriters({ name, group }: MemberStatus): string {
  const others = group?.writers.filter((writer) => writer !== name) ?? [];
  return others.length === 0 ? "" : ` Further writers: ${others.join(", ")}.`;
}

function withoutPrimary(facts: Facts): Finding {
  const { members, initialised, cluster } = facts;
  const { answers, all, quorum, missing } = members;
  const cause = causeOf(answers);
  if (isEmptied(facts)) return bad("Available", "NoPrimary", "Every volume is empty.");
  if (!initialised)
    return bad("Available", "NoPrimary", `The cluster is being made: ${cause ?? progress(all)}.`);
  const isLost = lacksVolumes(members);
  if (isStarting(cluster, members) && !isLost) return bad("Available", "Stopped", starting(members));
  if (answers.length === 0 && all.some(({ pod }) => pod?.phase === "Running"))
    return { ...bad("Available", "NoPrimary", "No agent answers the controller."), status: "Unknown" };
  if (quorum.alive < quorum.needed) {
    const text = `${quorum.alive} of ${quorum.voters} voters answer, ${quorum.needed} are needed`;
    const why = isLost ? ", whose volumes are empty" : "";
    return bad(
      "Available",
      "NoQuorum",
      `${text}; missing: ${missing.join(", ")}${why}.${fencedAdvice(members)}`,
    );
  }
  const text = `No primary yet; highest term ${highestTerm(answers)}. ${cause ?? progress(all)}.`;
  return bad("Available", "NoPrimary", text);
}

/** Whoever did that can undo it. */
function fencedAdvice({ all }: Facts["members"]): string {
  const names = all.filter(({ member }) => member?.fenced).map(({ name }) => name);
  return names.length === 0
    ? ""
    : ` Fenced: ${names.join(", ")}. Back: kubectl porpoise unfence ${names.join(" ")}`;
}

function closing(writers: readonly MemberStatus[]): Finding {
  return writers.length > 0
    ? good("Available", writers.map(({ name }) => `${name} is about to close.`).join(" "))
    : bad("Available", "Stopped", "spec.stopped is true: nothing is served, the volumes stay.");
}

/**
 * A statement that blocks all writes is not a cluster fault, but it is the first thing that users need to
 * know.
 */
const blocked = ({ writesBlocked }: MemberStatus): string =>
  writesBlocked === undefined ? "" : ` Since ${writesBlocked.since} writes wait for ${writesBlocked.by}.`;

/** Existing connections can still write, so the cluster remains available. */
const crowded = ({ crowd }: MemberStatus): string =>
  crowd === undefined
    ? ""
    : `; its ${crowd}. Raise max_connections, or end some as root: CALL porpoise.kill_connection(id)`;

/**
 * True when one more failure would not stop writes. With emptyDir storage, the message also warns of data
 * loss.
 */
function faultTolerant(facts: Facts): Finding {
  const found = lossTolerant(facts);
  const { voters } = facts.members.quorum;
  if (!isInPods(facts.cluster.spec) || isEmptied(facts)) return found;
  const many =
    voters === 1 ? "its end loses all of them" : `the end of ${electionQuorum(voters)} at once may lose them`;
  return { ...found, message: `${found.message} The data are in the pods: ${many}.` };
}

function lossTolerant(facts: Facts): Finding {
  const { members } = facts;
  if (isEmptied(facts)) return bad("FaultTolerant", "NoSpareVoter", "Every volume is empty: nobody votes.");
  const { voters, needed, alive } = members.quorum;
  const asked = members.all.filter(({ kind }) => kind !== "learner").length;
  if (asked === 1 && voters === 1)
    return bad("FaultTolerant", "SingleInstance", "One instance: its loss stops the cluster.");
  if (asked === 2 && voters <= 2) {
    const remedy = facts.cluster.spec.topology === "group" ? "Set instances: 3" : "Add witness: {}";
    const why = `the loss of either stops writes, and nobody takes over. ${remedy}.`;
    return bad("FaultTolerant", "TwoVoters", `Two voters, no witness: ${why}`);
  }
  const spare = alive - needed;
  if (spare < 1) {
    const out = voters < asked ? ` (${asked} are wanted)` : "";
    const text = `${alive} of ${voters} voters answer${out}: the next loss stops writes.`;
    return bad("FaultTolerant", "NoSpareVoter", text);
  }
  const shared = lossyCommits(facts) ?? inOneZone(facts) ?? sharedPlace(facts);
  if (shared) return shared;
  return good(
    "FaultTolerant",
    `${alive} of ${voters} voters answer; ${spare} of ${toleratedLosses(voters)} losses to go.`,
  );
}

/** True when every member is ready and within the lag limit. */
function replicating(facts: Facts): Finding {
  const { members, cluster, initialised } = facts;
  const diverged = members.answers.filter(({ errant }) => errant !== "");
  if (diverged.length > 0) {
    const details = diverged.map(({ name, errant }) => `${name} has ${errant}`).join("; ");
    return bad("Replicating", "Diverged", `Transactions that nobody else has: ${details}.`);
  }
  const absent = members.all.filter(({ member }) => member?.ready !== true);
  if (!initialised || absent.length > 0) {
    const each = absent.map((one) => `${one.name} ${lostAdvice(one, facts) ?? doing(one)}`);
    return bad("Replicating", "Broken", `Not serving: ${each.join("; ")}.`);
  }
  const mostMs = lagMaxMs(cluster);
  const late = members.answers.filter(({ lagMs = 0, delayMs = 0 }) => lagMs > mostMs + delayMs);
  if (late.length > 0) {
    const why = ({ lagsFor }: MemberStatus): string => (lagsFor === undefined ? "" : ` (${lagsFor})`);
    const each = late.map((one) => `${one.name} by ${Math.round((one.lagMs ?? 0) / 1_000)} s${why(one)}`);
    const details = each.join(", ");
    return bad("Replicating", "Lagging", `Behind the primary: ${details}.`);
  }
  return good("Replicating", "Every instance serves.");
}

/** Reports Stalled when pods are running but none of their agents responds. */
function unreachable({ initialised, members }: Facts): readonly Finding[] {
  if (!initialised || members.answers.length > 0) return [];
  if (!members.all.some(({ pod }) => pod?.phase === "Running")) return [];
  return [stuck("AgentUnreachable", `No agent answers: ${progress(members.all)}.`)];
}
