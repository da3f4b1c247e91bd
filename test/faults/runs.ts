/** Derives the clusters and incidents of a run from environment variables. Pure. */
import { random } from "../../testkit/random";
import type { Shape } from "./cluster";
import { FAULTS, type FaultName } from "./faults";
import { LOADS, type LoadName } from "./loads";
import { inGroup, plan, type IncidentPlan, type PlannedFault } from "./plan";
import { isOfGroup } from "./topologies";

/** One cluster and its incidents. */
export interface Run {
  readonly shape: Shape;
  /** The number of the cluster's first incident in the entire run, starting at 1. */
  readonly first: number;
  readonly incidents: readonly IncidentPlan[];
}

export interface Runs {
  /** The base name of the files in out/. Concurrent runs need different names. */
  readonly name: string;
  readonly seed: number;
  /** The `make faults` variables that reproduce the run. */
  readonly words: string;
  readonly runs: readonly Run[];
  readonly largeMegabytes: number;
  readonly idleConnections: number;
}

/** The allowed values of MEMBERS. */
export const SHAPES: Readonly<Record<string, Shape>> = {
  "1": { members: 1, witness: false },
  "2": { members: 2, witness: false },
  "2+witness": { members: 2, witness: true },
  "3": { members: 3, witness: false },
  "5": { members: 5, witness: false },
};

export const sizeOf = ({ members, witness }: Shape): number => members + (witness ? 1 : 0);
export const nameOf = ({ members, witness }: Shape): string => `${members}${witness ? "+witness" : ""}`;

/** Clusters are replaced because GTID sets grow with every new server UUID, and logs grow over time. */
const INCIDENTS_MAX = 60;

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Reads N, SEED, MEMBERS (a list, used round-robin), FAULT, LOAD, LARGE_MB, IDLE, NAME and FROM (the incident
 * at which to resume). main.ts reads the other variables. Throws if a value is invalid.
 */
export function readRuns(env: Variables): Runs {
  const seed = numberOf(env, "SEED", Date.now() % 1_000_000);
  const count = numberOf(env, "N", 20);
  const shapes = (env["MEMBERS"] || "3").split(",").map((name) => oneOf("MEMBERS", name, SHAPES));
  const only = env["FAULT"] ? keyOf("FAULT", env["FAULT"], FAULTS) : undefined;
  const loads = env["LOAD"] ? [keyOf("LOAD", env["LOAD"], LOADS)] : undefined;
  const drawn = divide({ seed, count, shapes, only, loads });
  const ofGroup = (run: Run): Run => ({ ...run, incidents: run.incidents.map(inGroup) });
  return {
    name: env["NAME"] || "faults",
    seed,
    words: wordsOf({ ...env, N: String(count), SEED: String(seed), MEMBERS: env["MEMBERS"] || "3" }),
    runs: since(numberOf(env, "FROM", 1), isOfGroup(env["TOPOLOGY"]) ? drawn.map(ofGroup) : drawn),
    largeMegabytes: numberOf(env, "LARGE_MB", 16),
    idleConnections: numberOf(env, "IDLE", 200),
  };
}

type NamedFault = Pick<PlannedFault, "fault" | "on" | "lastsMs" | "deposes">;

/**
 * The fault lasts long enough for an isolated or full primary to keep its clients while the new primary
 * serves others.
 */
const ofTheLeader = (fault: FaultName): NamedFault => ({
  fault,
  on: "leader",
  lastsMs: 3_000,
  deposes: true,
});

/** One fault of each kind: process, pod, network, node, disk, data and power. */
const CI: readonly NamedFault[] = [
  ofTheLeader("mysqld-sigkill"),
  ofTheLeader("agent-sigkill"),
  ofTheLeader("pod-frozen"),
  ofTheLeader("isolated"),
  ofTheLeader("node-lost"),
  ofTheLeader("disk-full"),
  { fault: "volume-lost", on: "follower", lastsMs: 500 },
  { fault: "power-lost-everywhere", on: "leader", lastsMs: 500 },
  ofTheLeader("external-acknowledger"),
];

/**
 * Covers what Group Replication leaves to the agents: bootstrapping again, rejoining, switchover and cloning.
 */
const GROUP: readonly NamedFault[] = [
  ofTheLeader("mysqld-sigkill"),
  { fault: "transfer", on: "leader", lastsMs: 500, deposes: true },
  { ...ofTheLeader("isolated"), lastsMs: 20_000 },
  { fault: "all-killed", on: "leader", lastsMs: 500 },
  { fault: "majority-killed", on: "leader", lastsMs: 500 },
  ofTheLeader("pod-deleted"),
  { fault: "purged-while-away", on: "follower", lastsMs: 500 },
  { fault: "volume-lost", on: "follower", lastsMs: 500 },
];

/** The run for `make test`: one three-member cluster with a fixed sequence of faults. */
export function ciRuns({ isGroup = false } = {}): Runs {
  const incidents = (isGroup ? GROUP : CI).map((named, at): IncidentPlan => {
    const seed = at + 1;
    return { number: seed, seed, load: "none", first: { ...named, delayMs: 300, seed } };
  });
  const runs = [{ shape: { members: 3, witness: false }, first: 1, incidents }];
  return { ...readRuns({ SEED: "1" }), words: isGroup ? "ci group" : "ci", runs };
}

const SAID = [
  "N",
  "SEED",
  "MEMBERS",
  "FAULT",
  "LOAD",
  "LARGE_MB",
  "IDLE",
  "DISK",
  "DATA_MB",
  "ELECTION_MS",
  "TOPOLOGY",
  "DURABILITY",
];
const wordsOf = (env: Variables): string =>
  SAID.flatMap((name) => (env[name] ? `${name}=${env[name]}` : [])).join(" ");

interface Division {
  readonly seed: number;
  readonly count: number;
  readonly shapes: readonly Shape[];
  readonly only?: FaultName;
  readonly loads?: readonly LoadName[];
}

/**
 * Spreads the incidents over as many clusters as needed, cycling through the shapes. Each has its own plan.
 */
function divide({ seed, count, shapes, only, loads }: Division): Run[] {
  const clusters = Math.max(Math.ceil(count / INCIDENTS_MAX), Math.min(shapes.length, count));
  const seeds = random(seed);
  const runs: Run[] = [];
  let left = count;
  for (let at = 0; at < clusters; at++) {
    const share = Math.ceil(left / (clusters - at));
    const shape = shapes[at % shapes.length] ?? { members: 3, witness: false };
    const own = Math.floor(seeds() * 2 ** 31);
    runs.push({
      shape,
      first: count - left + 1,
      incidents: plan({ seed: own, count: share, members: sizeOf(shape), only, loads }),
    });
    left -= share;
  }
  return runs;
}

const since = (from: number, runs: readonly Run[]): Run[] =>
  runs.flatMap(({ first, incidents, shape }) => {
    const left = incidents.slice(Math.max(0, from - first));
    return left.length === 0 ? [] : [{ shape, first: Math.max(first, from), incidents: left }];
  });

function numberOf(env: Variables, name: string, fallback: number): number {
  const text = env[name] ?? "";
  const value = text === "" ? fallback : Number(text);
  if (!Number.isInteger(value) || value < 0) throw new Error(`${name} is not a whole number: ${text}`);
  return value;
}

function keyOf<Key extends string>(name: string, text: string, choices: Readonly<Record<Key, unknown>>): Key {
  const keys = Object.keys(choices) as Key[];
  const found = keys.find((key) => key === text);
  if (found === undefined) throw new Error(`${name} must be one of ${keys.join(", ")}; got ${text}`);
  return found;
}

function oneOf<T>(name: string, text: string, choices: Readonly<Record<string, T>>): T {
  const found = choices[text];
  if (found === undefined)
    throw new Error(`${name} must be one of ${Object.keys(choices).join(", ")}; got ${text}`);
  return found;
}
