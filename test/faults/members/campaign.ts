/** Derives the clusters and incidents of a run from environment variables. Pure. */
import { createSeededRandom } from "../../kit/random";
import type { FaultClusterShape } from "./cluster";
import { CLUSTER_FAULTS, type ClusterFaultName } from "./faults";
import { BACKGROUND_LOADS } from "./loads";
import {
  adaptPlanToGroupReplication,
  planFaultIncidents,
  type FaultIncidentPlan,
  type PlannedFault,
  type FaultPlanOptions,
} from "./plan";
import { usesGroupReplication } from "./topologies";
import { drawSeed } from "./draw";

/** One cluster and its incidents. */
export interface ClusterFaultRun {
  readonly shape: FaultClusterShape;
  /** The number of the cluster's first incident in the entire run, starting at 1. */
  readonly firstIncident: number;
  readonly incidents: readonly FaultIncidentPlan[];
}

export interface FaultCampaign {
  /** The base name of the files in out/. Concurrent runs need different names. */
  readonly name: string;
  readonly seed: number;
  readonly runs: readonly ClusterFaultRun[];
  readonly largeTransactionMb: number;
  readonly idleConnections: number;
}

/** The allowed values of MEMBERS. */
export const FAULT_CLUSTER_SHAPES = {
  "1": { members: 1, witness: false },
  "2": { members: 2, witness: false },
  "2+witness": { members: 2, witness: true },
  "3": { members: 3, witness: false },
  "5": { members: 5, witness: false },
} satisfies Record<string, FaultClusterShape>;

export const countShapeMembers = ({ members, witness }: FaultClusterShape): number =>
  members + (witness ? 1 : 0);
export const formatClusterShape = ({ members, witness }: FaultClusterShape): string =>
  `${members}${witness ? "+witness" : ""}`;

/** Clusters are replaced because GTID sets grow with every new server UUID, and logs grow over time. */
const MAX_INCIDENTS_PER_CLUSTER = 60;

/** Sixty incidents then include every kind of stall, with and without a second fault. */
const DEFAULT_STALLS_EVERY = 3;

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Reads N, SEED, MEMBERS (a list, used round-robin), FAULT, LOAD, STALLS_EVERY, LARGE_MB, IDLE, NAME and
 * FROM (the incident at which to resume). main.ts reads the other variables. Throws if a value is
 * invalid.
 */
export function readFaultCampaign(env: Variables): FaultCampaign {
  const seed = readInteger(env, "SEED", Date.now() % 1_000_000);
  const incidentCount = readInteger(env, "N", 20);
  const shapes = (env["MEMBERS"] || "3")
    .split(",")
    .map((name) => FAULT_CLUSTER_SHAPES[parseChoice("MEMBERS", name, FAULT_CLUSTER_SHAPES)]);
  const onlyFault = env["FAULT"] ? parseChoice("FAULT", env["FAULT"], CLUSTER_FAULTS) : undefined;
  const loads = env["LOAD"] ? [parseChoice("LOAD", env["LOAD"], BACKGROUND_LOADS)] : undefined;
  const isGroup = usesGroupReplication(env["TOPOLOGY"]);
  // Group Replication has no lease, and rejects the table without a key that makes replicas lag.
  const stallsEvery = readInteger(env, "STALLS_EVERY", isGroup ? 0 : DEFAULT_STALLS_EVERY);
  const losesPowerAndVolumes = (env["TOPOLOGY"] || "raft") === "raft" && env["DURABILITY"] !== "process";
  const choices = { onlyFault, loads, stallsEvery, losesPowerAndVolumes };
  const drawn = divideAmongClusters({ seed, incidentCount, shapes, ...choices });
  const adaptToGroup = (run: ClusterFaultRun): ClusterFaultRun => ({
    ...run,
    incidents: run.incidents.map(adaptPlanToGroupReplication),
  });
  return {
    name: env["NAME"] || "faults",
    seed,
    runs: skipIncidentsBefore(readInteger(env, "FROM", 1), isGroup ? drawn.map(adaptToGroup) : drawn),
    largeTransactionMb: readInteger(env, "LARGE_MB", 16),
    idleConnections: readInteger(env, "IDLE", 200),
  };
}

type NamedFault = Pick<PlannedFault, "fault" | "targetRole" | "durationMs" | "forcesFailover">;

/**
 * The fault lasts long enough for an isolated or full primary to keep its clients while the new primary
 * serves others.
 */
const planLeaderFault = (fault: ClusterFaultName): NamedFault => ({
  fault,
  targetRole: "leader",
  durationMs: 3_000,
  forcesFailover: true,
});

/** One fault of each kind: process, network, pod, node, disk, data and power. */
const CI_FAULTS: readonly NamedFault[] = [
  planLeaderFault("mysqld-sigkill"),
  planLeaderFault("isolated"),
  planLeaderFault("agent-sigkill"),
  planLeaderFault("pod-frozen"),
  planLeaderFault("node-lost"),
  planLeaderFault("disk-full"),
  { fault: "volume-lost", targetRole: "follower", durationMs: 500 },
  { fault: "power-lost-everywhere", targetRole: "leader", durationMs: 500 },
  planLeaderFault("external-acknowledger"),
  { fault: "power-and-volumes-lost", targetRole: "leader", durationMs: 500 },
];

/**
 * Covers what Group Replication leaves to the agents: bootstrapping again, rejoining, switchover, cloning
 * and failed disks.
 */
const CI_GROUP_FAULTS: readonly NamedFault[] = [
  planLeaderFault("mysqld-sigkill"),
  { fault: "transfer", targetRole: "leader", durationMs: 500, forcesFailover: true },
  { ...planLeaderFault("isolated"), durationMs: 20_000 },
  { fault: "all-killed", targetRole: "leader", durationMs: 500 },
  { fault: "majority-killed", targetRole: "leader", durationMs: 500 },
  planLeaderFault("pod-deleted"),
  { fault: "purged-while-away", targetRole: "follower", durationMs: 500 },
  { fault: "volume-lost", targetRole: "follower", durationMs: 500 },
  planLeaderFault("disk-full"),
  planLeaderFault("disk-hung"),
];

/**
 * One three-member cluster with a fixed sequence of faults. `make test` injects the first `count` of them, and
 * `make test-long` all of them.
 */
export function buildCiFaultCampaign({ isGroup = false, count = Infinity, from = 1 } = {}): FaultCampaign {
  const faults = (isGroup ? CI_GROUP_FAULTS : CI_FAULTS).slice(0, count);
  const incidents = faults.map((named, at): FaultIncidentPlan => {
    const seed = at + 1;
    return { number: seed, seed, load: "none", first: { ...named, delayMs: 300, seed } };
  });
  const runs = skipIncidentsBefore(from, [
    { shape: { members: 3, witness: false }, firstIncident: 1, incidents },
  ]);
  return { ...readFaultCampaign({ SEED: "1" }), runs };
}

interface IncidentDistribution extends Omit<FaultPlanOptions, "members"> {
  readonly shapes: readonly FaultClusterShape[];
}

/**
 * Spreads the incidents over as many clusters as needed, cycling through the shapes. Each has its own plan.
 */
function divideAmongClusters({
  seed,
  incidentCount,
  shapes,
  ...choices
}: IncidentDistribution): ClusterFaultRun[] {
  const clusters = Math.max(
    Math.ceil(incidentCount / MAX_INCIDENTS_PER_CLUSTER),
    Math.min(shapes.length, incidentCount),
  );
  const seeds = createSeededRandom(seed);
  const runs: ClusterFaultRun[] = [];
  let left = incidentCount;
  for (let at = 0; at < clusters; at++) {
    const share = Math.ceil(left / (clusters - at));
    const shape = shapes[at % shapes.length] ?? { members: 3, witness: false };
    runs.push({
      shape,
      firstIncident: incidentCount - left + 1,
      incidents: planFaultIncidents({
        seed: drawSeed(seeds),
        incidentCount: share,
        members: countShapeMembers(shape),
        ...choices,
      }),
    });
    left -= share;
  }
  return runs;
}

const skipIncidentsBefore = (from: number, runs: readonly ClusterFaultRun[]): ClusterFaultRun[] =>
  runs.flatMap(({ firstIncident, incidents, shape }) => {
    const left = incidents.slice(Math.max(0, from - firstIncident));
    return left.length === 0
      ? []
      : [{ shape, firstIncident: Math.max(firstIncident, from), incidents: left }];
  });

function readInteger(env: Variables, name: string, fallback: number): number {
  const text = env[name] ?? "";
  const value = text === "" ? fallback : Number(text);
  if (!Number.isInteger(value) || value < 0) throw new Error(`${name} is not a whole number: ${text}`);
  return value;
}

function parseChoice<Key extends string>(
  name: string,
  text: string,
  choices: Readonly<Record<Key, unknown>>,
): Key {
  const keys = Object.keys(choices) as Key[];
  const found = keys.find((key) => key === text);
  if (found === undefined) throw new Error(`${name} must be one of ${keys.join(", ")}; got ${text}`);
  return found;
}
