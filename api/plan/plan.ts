/**
 * Computes the ordered steps that take a cluster from its observed state to its desired state. On every
 * reconcile, the controller plans from what it observes and executes the next step. Admission plans from the
 * previous spec and prints the result. test/plan checks that the two agree.
 */
import { changedFields, type FieldChange } from "./diff";
import { hasEntrance } from "./effectiveOptions";
import { poolOf, weightOf } from "./groups";
import { growSteps, isMoved, isShrunk, type GrowStep } from "./growth";
import type { GroupName } from "../kinds/members";
import { isInPods } from "../kinds/podData";
import { instanceOrdinals, type DefaultedMySQLClusterSpec } from "../kinds/mysqlcluster";
import { RESTART_FIELDS, isResized, restartNeed, restartSteps, stopWaves, type RestartNeed } from "./rollout";
import type { ClusterState, MemberState } from "./state";

type Spec = DefaultedMySQLClusterSpec;

/**
 * Write downtime during a switchover: the rounded p50 (`usual`) and p99 (`seldomOver`) of the "switchover"
 * row in docs/figures/failover.json. A test keeps them in step. An overloaded machine can take seconds.
 */
export const SWITCHOVER_GAP_MS = { usual: 100, seldomOver: 300 } as const;

/** A member whose pod must be recreated, and the reason. */
export interface Outdated {
  readonly name: string;
  readonly group: GroupName;
  readonly need: RestartNeed;
}

interface Rolling<Do extends string> {
  readonly steps: readonly { readonly do: Do | "switchover"; readonly name: string }[];
  /** The future primary is not known. Whichever instance it is goes last, after a switchover. */
  readonly leaderUnknown: boolean;
}

/** The ways in which a replacement volume differs from the current one. */
export interface NextVolume {
  readonly storageClass?: string;
  /** Set only when the volume shrinks. */
  readonly toBytes?: number;
}

export type Step =
  /** The following steps wait until the cluster is resumed or started. */
  | { readonly do: "wait"; readonly field: "paused" | "stopped" }
  | { readonly do: "pause" | "resume" }
  /** Deletes pods, one wave at a time. Their volumes are kept. */
  | { readonly do: "stop"; readonly waves: readonly (readonly string[])[] }
  | { readonly do: "start"; readonly members: readonly string[] }
  | {
      readonly do: "add";
      /** All members belong to the same group. */
      readonly members: readonly MemberState[];
    }
  | {
      readonly do: "remove";
      /** All members belong to the same group. */
      readonly members: readonly MemberState[];
      /** "none" means that the data is in emptyDir volumes. */
      readonly volumes: "retain" | "delete" | "none";
      /** The primary is being removed, so a switchover comes first. */
      readonly switchover: boolean;
    }
  /** The cluster has no pods, so these steps take effect when it starts. */
  | { readonly do: "atStart"; readonly steps: readonly Step[] }
  /** Creates or deletes a Service. */
  | { readonly do: "serve" | "unserve"; readonly service: string }
  | {
      readonly do: "online";
      /** Canonical option name. */
      readonly option: string;
      /** Instances on which the option is set. */
      readonly members: readonly string[];
    }
  /** Volumes are enlarged while MySQL runs. */
  | GrowStep
  /** Gives each member a new volume and clones the data onto it. */
  | ({ readonly do: "exchange" } & NextVolume & Rolling<"exchange">)
  /** Any other field, which the agents or the controller apply without a restart. */
  | ({ readonly do: "set" } & FieldChange)
  /** Changes the pods' CPU and memory in place while MySQL keeps running. */
  | { readonly do: "resize"; readonly members: readonly Pick<MemberState, "name" | "group">[] }
  | ({
      readonly do: "restart";
      readonly outdated: readonly Outdated[];
      /** The user deletes the pods (update strategy onDelete). */
      readonly byHand: boolean;
    } & Rolling<"restart">)
  /** Replaces agents of an older release in place while MySQL keeps running. */
  | ({ readonly do: "renew" } & Rolling<"renew">);

export type StepOf<Do extends Step["do"]> = Extract<Step, { readonly do: Do }>;

export function stepOf<Do extends Step["do"]>(steps: readonly Step[], what: Do): StepOf<Do> | undefined {
  return steps.find((step): step is StepOf<Do> => step.do === what);
}

export interface PlanInput {
  readonly found: ClusterState;
  readonly wanted: ClusterState;
  /** The current primary. Undefined if there is none or it is unknown. */
  readonly primary?: string | undefined;
}

/** Returns the steps from the observed state (`found`) to the desired state (`wanted`). */
export function planOf(input: PlanInput): readonly Step[] {
  const { found, wanted } = input;
  const hasPods = found.stopped !== true && wanted.stopped !== true;
  const settings = [...onlineSteps(input), ...fieldSteps(input)];
  const pods = [...resizeStep(input), ...restartStep(input)];
  const members = memberSteps(input);
  const steps = [
    ...powerSteps(input),
    // A stopped cluster keeps its Services, so that client configuration remains valid.
    ...serviceSteps(input),
    // A PVC can be expanded without a pod.
    ...growSteps(staying(input)),
    ...(hasPods ? settings : withoutPods([...settings, ...pods])),
    ...(wanted.stopped ? waiting("stopped", members) : members),
    ...(hasPods ? [...pods, ...renewStep(input), ...exchangeSteps(input)] : []),
  ];
  return [...pauseSteps(input), ...(wanted.paused ? waiting("paused", steps) : steps)];
}

const waiting = (field: "paused" | "stopped", steps: readonly Step[]): readonly Step[] =>
  steps.length === 0 ? [] : [{ do: "wait", field }, ...steps];

function pauseSteps({ found, wanted }: PlanInput): Step[] {
  if (found.paused === undefined || wanted.paused === undefined || found.paused === wanted.paused) return [];
  return [{ do: wanted.paused ? "pause" : "resume" }];
}

function powerSteps({ found, wanted, primary }: PlanInput): Step[] {
  const { members = [], stopped } = found;
  if (stopped === undefined || wanted.stopped === undefined || stopped === wanted.stopped) return [];
  if (stopped) return [{ do: "start", members: members.map(({ name }) => name) }];
  const waves = stopWaves(members, primary);
  return [{ do: "stop", waves: waves.map((wave) => wave.map(({ name }) => name)) }];
}

function serviceSteps({ found, wanted }: PlanInput): Step[] {
  if (!found.services || !wanted.services) return [];
  const [present, asked] = [new Set(found.services), new Set(wanted.services)];
  return [
    ...wanted.services
      .filter((service) => !present.has(service))
      .map((service): Step => ({ do: "serve", service })),
    ...found.services
      .filter((service) => !asked.has(service))
      .map((service): Step => ({ do: "unserve", service })),
  ];
}

/** Returns the `candidates` that are not in `list`. */
function missingFrom(list: readonly MemberState[], of: readonly MemberState[]): readonly MemberState[] {
  const known = new Set(list.map(({ name }) => name));
  return of.filter(({ name }) => !known.has(name));
}

function memberSteps({ found, wanted, primary }: PlanInput): Step[] {
  if (!found.members || !wanted.members) return [];
  const { settings } = wanted;
  const volumes = settings && isInPods(settings) ? "none" : (settings?.storage.scaleIn ?? "retain");
  const adds = byGroup(missingFrom(found.members, wanted.members));
  const removes = byGroup(missingFrom(wanted.members, found.members));
  return [
    ...adds.map((members): Step => ({ do: "add", members })),
    ...removes.map((members): Step => {
      const switchover = members.some(({ name }) => name === primary);
      return { do: "remove", members, volumes, switchover };
    }),
  ];
}

function byGroup(members: readonly MemberState[]): MemberState[][] {
  const groups = new Map<string, MemberState[]>();
  for (const member of members) groups.set(member.group, [...(groups.get(member.group) ?? []), member]);
  return [...groups.values()];
}

interface Staying {
  readonly was: MemberState;
  readonly is: MemberState;
}

/** Pairs the observed and desired state of each member that is neither added nor removed. */
function staying({ found, wanted }: PlanInput): readonly Staying[] {
  const present = new Map(found.members?.map((member) => [member.name, member]));
  return (wanted.members ?? []).flatMap((is) => {
    const was = present.get(is.name);
    return was ? [{ was, is }] : [];
  });
}

/** Fields that are sent to the agents. */
const OF_AGENTS = /^topology$|^(failover|group|services\.replicas|readReplicas\[.*)\./;

/** Changes to pods or agents take effect when the cluster has pods again. */
function withoutPods(steps: readonly Step[]): readonly Step[] {
  const isNow = (step: Step): boolean => step.do === "set" && !OF_AGENTS.test(step.field);
  const later = steps.filter((step) => !isNow(step));
  return [...steps.filter(isNow), ...(later.length > 0 ? [{ do: "atStart", steps: later } as const] : [])];
}

function onlineSteps(input: PlanInput): Step[] {
  const told = new Map<string, readonly string[]>();
  for (const { was, is } of staying(input)) {
    const [before, after] = [was.online, is.online];
    if (!before || !after) continue;
    const options = new Set([...Object.keys(before), ...Object.keys(after)]);
    // A removed option returns to its default.
    const changed = [...options].filter((option) => before[option] !== after[option]).sort();
    for (const option of changed) told.set(option, [...(told.get(option) ?? []), is.name]);
  }
  return [...told].map(([option, members]) => ({ do: "online", option, members }));
}

/** Fields with their own steps: membership, options, pods, volumes, pausing and stopping. */
const OF_OTHERS = new RegExp(
  `^(instances|skipOrdinals|overrides|witness|readReplicas|config|paused|stopped|failover\\.durability|storage\\.(size|storageClass|extra)|${RESTART_FIELDS.join("|")})(\\.|\\[|$)`,
);
/** The restart step covers these fields when they add or remove the replication port. */
const OF_ENTRANCE = /^tls\.(issuer|secretName)(\.|$)/;
const OF_POOLS_OTHERS = /^(instances|resources|pod|storage\.size|storage\.storageClass)(\.|$)/;

function fieldSteps({ found, wanted }: PlanInput): Step[] {
  const [before, after] = [found.settings, wanted.settings];
  if (!before || !after) return [];
  const isRestarted = hasEntrance(before) !== hasEntrance(after);
  const own = changedFields(before, after).filter(
    ({ field }) => !OF_OTHERS.test(field) && !(isRestarted && OF_ENTRANCE.test(field)),
  );
  const pools = poolChanges(before, after).flatMap(({ pool, changes }) =>
    changes
      .filter(({ field }) => !OF_POOLS_OTHERS.test(field))
      .map((change) => ({
        ...change,
        field: `readReplicas[${pool}].${change.field}`,
        path: ["readReplicas"],
      })),
  );
  return [...own, ...pools, ...weightChanges(before, after)].map((change) => ({ do: "set", ...change }));
}

/** The weight is the only field of `overrides` that no other step covers. */
const weightChanges = (before: Spec, after: Spec): FieldChange[] =>
  instanceOrdinals(after).flatMap((ordinal) => {
    const [was, is] = [weightOf(before, ordinal), weightOf(after, ordinal)];
    const field = `weight of instance ${ordinal}`;
    return was === is ? [] : [{ field, path: ["overrides"], before: was, after: is }];
  });

/** The schema's defaults. The API server fills them in, but specs from files and tests may omit them. */
const POOL_DEFAULTS = { delay: "0s" };

/** Returns the changed fields of each pool that exists in both specs. */
export function poolChanges(
  before: Spec,
  after: Spec,
): readonly { readonly pool: string; readonly changes: readonly FieldChange[] }[] {
  return (after.readReplicas ?? []).flatMap((pool) => {
    const was = poolOf(before, pool.name);
    if (was === undefined) return [];
    const changes = changedFields({ ...POOL_DEFAULTS, ...was }, { ...POOL_DEFAULTS, ...pool });
    return [{ pool: pool.name, changes }];
  });
}

/** Returns the primary after the membership changes, or undefined if it cannot be predicted. */
function leaderThen({ wanted, primary }: PlanInput): string | undefined {
  const voters = (wanted.members ?? []).filter(({ kind }) => kind === "voter");
  const isThere = voters.some(({ name }) => name === primary);
  // If only one instance remains, it becomes the primary before the others leave.
  return isThere ? primary : voters.length === 1 ? voters[0]?.name : undefined;
}

/** Orders the members so that the predicted primary is last. */
function rolling<Do extends string>(input: PlanInput, old: readonly MemberState[], what: Do): Rolling<Do> {
  const leader = leaderThen(input);
  const steps = restartSteps(old, { all: input.wanted.members ?? [], primary: leader });
  return {
    steps: steps.map(({ do: act, member }) => ({ do: act === "restart" ? what : act, name: member.name })),
    leaderUnknown: leader === undefined && old.some(({ kind }) => kind === "voter"),
  };
}

/** Returns why the member's pod must be recreated, or undefined if it is up to date. */
function needOf({ was, is }: Staying): RestartNeed | undefined {
  if (!was.made || !is.made) return undefined;
  const need = restartNeed(was.made, is.made);
  return need ?? (is.restart === true ? { template: false, options: [] } : undefined);
}

function resizeStep(input: PlanInput): Step[] {
  const members = staying(input).flatMap((one) => {
    const { was, is } = one;
    const isDue = was.made && is.made && isResized(was.made, is.made) && needOf(one) === undefined;
    return isDue ? [{ name: is.name, group: is.group }] : [];
  });
  return members.length === 0 ? [] : [{ do: "resize", members }];
}

function restartStep(input: PlanInput): Step[] {
  const old = staying(input).flatMap((one) => {
    const need = needOf(one);
    return need ? [{ ...one.is, need }] : [];
  });
  if (old.length === 0) return [];
  const outdated = old.map(({ name, group, need }) => ({ name, group, need }));
  const byHand = input.wanted.settings?.update.strategy === "onDelete";
  return [{ do: "restart", outdated, byHand, ...rolling(input, old, "restart") }];
}

/** Volumes are replaced after every other step that restarts pods. */
function exchangeSteps(input: PlanInput): Step[] {
  const byVolume = new Map<string, { readonly next: NextVolume; readonly members: readonly MemberState[] }>();
  for (const one of staying(input)) {
    const { storageClass, askedBytes } = one.is;
    const next: NextVolume = {
      ...(isMoved(one) && storageClass !== undefined && { storageClass }),
      ...(isShrunk(one) && askedBytes !== undefined && { toBytes: askedBytes }),
    };
    if (Object.keys(next).length === 0) continue;
    const key = JSON.stringify(next);
    byVolume.set(key, { next, members: [...(byVolume.get(key)?.members ?? []), one.is] });
  }
  return [...byVolume.values()].map(({ next, members }) => ({
    do: "exchange" as const,
    ...next,
    ...rolling(input, members, "exchange"),
  }));
}

/** Skips pods that will be recreated, because they get the current agent anyway. */
function renewStep(input: PlanInput): Step[] {
  const old = staying(input).filter(
    (one) => one.was.agent === "former" && one.is.agent === "present" && needOf(one) === undefined,
  );
  if (old.length === 0) return [];
  const members = old.map(({ is }) => is);
  return [{ do: "renew", ...rolling(input, members, "renew") }];
}
