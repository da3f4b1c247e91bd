/**
 * What is to be done to make a cluster what it should be, as steps in their order: one function for both who
 * announce and who act. The controller's concerns ask it in each run with what they find, and take the step
 * that is due; admission asks it with a cluster that is as the former spec had it, and prints the answer.
 * test/plan drives the controller and compares. Pure.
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
 * How long clients cannot write when leadership is handed over, ms: p50 and p99 of row "switchover" in
 * docs/figures/failover.json, rounded; a test holds them together. On a machine with more work than cores it
 * is seconds.
 */
export const SWITCHOVER_GAP_MS = { usual: 100, seldomOver: 300 } as const;

/** One whose pod is to be made anew, and for what. */
export interface Outdated {
  readonly name: string;
  readonly group: GroupName;
  readonly need: RestartNeed;
}

interface Rolling<Do extends string> {
  readonly steps: readonly { readonly do: Do | "switchover"; readonly name: string }[];
  /** Nobody knows who leads by then: the last of those with data is who does, after a switchover. */
  readonly leaderUnknown: boolean;
}

/** What is other about the volumes that instances get in place of theirs. */
export interface NextVolume {
  readonly storageClass?: string;
  /** Smaller ones. */
  readonly toBytes?: number;
}

export type Step =
  /** The controller's hands are off, or there are no pods: what follows waits until that is over. */
  | { readonly do: "wait"; readonly field: "paused" | "stopped" }
  | { readonly do: "pause" | "resume" }
  /** Pods go, each wave when the one before is down; their volumes stay. */
  | { readonly do: "stop"; readonly waves: readonly (readonly string[])[] }
  | { readonly do: "start"; readonly members: readonly string[] }
  | {
      readonly do: "add";
      /** Of one group. */
      readonly members: readonly MemberState[];
    }
  | {
      readonly do: "remove";
      /** Of one group. */
      readonly members: readonly MemberState[];
      /** "none": the data are in the pods. */
      readonly volumes: "retain" | "delete" | "none";
      /** The primary is among them: the leader hands over before it goes. */
      readonly switchover: boolean;
    }
  /** The cluster has no pods: those that are made next have all this from their start. */
  | { readonly do: "atStart"; readonly steps: readonly Step[] }
  /** A Service comes or goes. */
  | { readonly do: "serve" | "unserve"; readonly service: string }
  | {
      readonly do: "online";
      /** Canonical. */
      readonly option: string;
      /** Instances whose mysqld is told. */
      readonly members: readonly string[];
    }
  /** Volumes are enlarged while MySQL runs. */
  | GrowStep
  /** Each gets another volume, and copies the others' data to it. */
  | ({ readonly do: "exchange" } & NextVolume & Rolling<"exchange">)
  /** Any other field: taken up without a restart, by the agents or by the controller. */
  | ({ readonly do: "set" } & FieldChange)
  /** Their pods get other CPU and memory in place; MySQL runs on. */
  | { readonly do: "resize"; readonly members: readonly Pick<MemberState, "name" | "group">[] }
  | ({
      readonly do: "restart";
      readonly outdated: readonly Outdated[];
      /** A person deletes the pods. */
      readonly byHand: boolean;
    } & Rolling<"restart">)
  /** Agents of an older release replaced in pods that stay; MySQL runs on. */
  | ({ readonly do: "renew" } & Rolling<"renew">);

export type StepOf<Do extends Step["do"]> = Extract<Step, { readonly do: Do }>;

/** The step of that kind, where the plan has one. */
export function stepOf<Do extends Step["do"]>(steps: readonly Step[], what: Do): StepOf<Do> | undefined {
  return steps.find((step): step is StepOf<Do> => step.do === what);
}

export interface PlanInput {
  readonly found: ClusterState;
  readonly wanted: ClusterState;
  /** Who leads now; undefined = nobody, or it is not known. */
  readonly primary?: string | undefined;
}

/** The steps from what is found to what is wanted. Empty: nothing is to be done. */
export function planOf(input: PlanInput): readonly Step[] {
  const { found, wanted } = input;
  const hasPods = found.stopped !== true && wanted.stopped !== true;
  const settings = [...onlineSteps(input), ...fieldSteps(input)];
  const pods = [...resizeStep(input), ...restartStep(input)];
  const members = memberSteps(input);
  const steps = [
    ...powerSteps(input),
    // A stopped cluster keeps its Services: clients' configuration stays good.
    ...serviceSteps(input),
    // A claim can be enlarged without a pod, too.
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

/** Those of `of` that are not in `list`. */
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

/** Members that are and will be there. */
function staying({ found, wanted }: PlanInput): readonly Staying[] {
  const present = new Map(found.members?.map((member) => [member.name, member]));
  return (wanted.members ?? []).flatMap((is) => {
    const was = present.get(is.name);
    return was ? [{ was, is }] : [];
  });
}

/** Fields that the agents are told of. */
const OF_AGENTS = /^topology$|^(failover|group|services\.replicas|readReplicas\[.*)\./;

/** What concerns pods or agents is in force when there are some again. */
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
    // One that is gone goes back to its default.
    const changed = [...options].filter((option) => before[option] !== after[option]).sort();
    for (const option of changed) told.set(option, [...(told.get(option) ?? []), is.name]);
  }
  return [...told].map(([option, members]) => ({ do: "online", option, members }));
}

/** Told by steps of their own: who is there, options, pods, volumes, and what stops the rest. */
const OF_OTHERS = new RegExp(
  `^(instances|skipOrdinals|overrides|witness|readReplicas|config|paused|stopped|failover\\.durability|storage\\.(size|storageClass|extra)|${RESTART_FIELDS.join("|")})(\\.|\\[|$)`,
);
/** The restart tells of them, where members get, or lose, an entrance of their own by them. */
const OF_ENTRANCE = /^tls\.(issuer|secretName)(\.|$)/;
/** Of a pool: its members, and what their pods are made of. */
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

/** All else that `overrides` says is part of pods. */
const weightChanges = (before: Spec, after: Spec): FieldChange[] =>
  instanceOrdinals(after).flatMap((ordinal) => {
    const [was, is] = [weightOf(before, ordinal), weightOf(after, ordinal)];
    const field = `weight of instance ${ordinal}`;
    return was === is ? [] : [{ field, path: ["overrides"], before: was, after: is }];
  });

/** The schema's; the API server has filled it in, files and tests have not been there. */
const POOL_DEFAULTS = { delay: "0s" };

/** Of pools that were and will be. */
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

/** Who leads when the others have come and gone; undefined = nobody can know. */
function leaderThen({ wanted, primary }: PlanInput): string | undefined {
  const voters = (wanted.members ?? []).filter(({ kind }) => kind === "voter");
  const isThere = voters.some(({ name }) => name === primary);
  // Where one is left, leadership goes to it before the other leaves.
  return isThere ? primary : voters.length === 1 ? voters[0]?.name : undefined;
}

/** `old` one after the other, the leader of then last. */
function rolling<Do extends string>(input: PlanInput, old: readonly MemberState[], what: Do): Rolling<Do> {
  const leader = leaderThen(input);
  const steps = restartSteps(old, { all: input.wanted.members ?? [], primary: leader });
  return {
    steps: steps.map(({ do: act, member }) => ({ do: act === "restart" ? what : act, name: member.name })),
    leaderUnknown: leader === undefined && old.some(({ kind }) => kind === "voter"),
  };
}

/** What the member's pod is made anew for; undefined = it stays. */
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

/** After all else that restarts pods. */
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
    ...{ do: "exchange" as const, ...next },
    ...rolling(input, members, "exchange"),
  }));
}

/** A pod that is made anew has the present agent already. */
function renewStep(input: PlanInput): Step[] {
  const old = staying(input).filter(
    (one) => one.was.agent === "former" && one.is.agent === "present" && needOf(one) === undefined,
  );
  if (old.length === 0) return [];
  const members = old.map(({ is }) => is);
  return [{ do: "renew", ...rolling(input, members, "renew") }];
}
