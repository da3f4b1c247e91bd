/**
 * Computes the ordered steps that take a cluster from its observed state to its desired state. On every
 * reconcile, the controller plans from what it observes and executes the next step. Admission plans from the
 * previous spec and prints the result. test/unit/plan checks that the two agree.
 */
import { listChangedFields, type FieldChange } from "./diff";
import { usesReplicationPort } from "./effectiveOptions";
import { findReadPool, getInstanceWeight } from "./groups";
import {
  planVolumeExpansion,
  changesStorageClass,
  needsSmallerVolume,
  type VolumeExpansionStep,
} from "./volumeChanges";
import type { MemberGroupName } from "../kinds/members";
import { usesEphemeralStorage } from "../kinds/ephemeralStorage";
import { listInstanceOrdinals, type DefaultedMySQLClusterSpec } from "../kinds/mysqlcluster";
import {
  POD_RESTART_FIELDS,
  needsOnlyInPlaceResize,
  findPodRestartReason,
  planRollingRestart,
  planShutdownWaves,
  type PodRestartReason,
} from "./rollout";
import type { PlanClusterState, PlanMemberState } from "./state";

type Spec = DefaultedMySQLClusterSpec;

/**
 * Write downtime during a switchover: the rounded p50 of the "switchover" row in docs/figures/failover.json.
 * A test keeps them in step. An overloaded machine can take seconds.
 */
export const SWITCHOVER_DOWNTIME_MS = 100;

/** The rounded p50 of the "group, switchover" row in docs/figures/topologies-failover.json. */
const GROUP_SWITCHOVER_DOWNTIME_MS = 300;

export const getUsualSwitchoverMs = ({ topology }: Partial<Pick<Spec, "topology">>): number =>
  topology === "group" ? GROUP_SWITCHOVER_DOWNTIME_MS : SWITCHOVER_DOWNTIME_MS;

/** A member whose pod must be recreated, and the reason. */
export interface OutdatedMember {
  readonly name: string;
  readonly group: MemberGroupName;
  readonly need: PodRestartReason;
}

interface RollingSequence<Do extends string> {
  readonly steps: readonly { readonly do: Do | "switchover"; readonly name: string }[];
  /** The future primary is not known. Whichever instance it is goes last, after a switchover. */
  readonly leaderUnknown: boolean;
}

/** The ways in which a replacement volume differs from the current one. */
export interface ReplacementVolume {
  readonly storageClass?: string;
  /** Set only when the volume shrinks. */
  readonly toBytes?: number;
}

export type ChangePlanStep =
  /** The following steps wait until the cluster is resumed or started. */
  | { readonly do: "wait"; readonly field: "paused" | "stopped" }
  | { readonly do: "pause" | "resume" }
  /** Deletes pods, one wave at a time. Their volumes are kept. */
  | { readonly do: "stop"; readonly waves: readonly (readonly string[])[] }
  | { readonly do: "start"; readonly members: readonly string[] }
  | {
      readonly do: "add";
      /** All members belong to the same group. */
      readonly members: readonly PlanMemberState[];
    }
  | {
      readonly do: "remove";
      /** All members belong to the same group. */
      readonly members: readonly PlanMemberState[];
      /** "none" means that the data is in emptyDir volumes. */
      readonly volumes: "retain" | "delete" | "none";
      /** The primary is being removed, so a switchover comes first. */
      readonly switchover: boolean;
    }
  /** The cluster has no pods, so these steps take effect when it starts. */
  | { readonly do: "atStart"; readonly steps: readonly ChangePlanStep[] }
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
  | VolumeExpansionStep
  /** Gives each member a new volume and clones the data onto it. */
  | ({ readonly do: "exchange" } & ReplacementVolume & RollingSequence<"exchange">)
  /** Any other field, which the agents or the controller apply without a restart. */
  | ({ readonly do: "set" } & FieldChange)
  /** Changes the pods' CPU and memory in place while MySQL keeps running. */
  | { readonly do: "resize"; readonly members: readonly Pick<PlanMemberState, "name" | "group">[] }
  | ({
      readonly do: "restart";
      readonly outdated: readonly OutdatedMember[];
      /** The user deletes the pods (update strategy onDelete). */
      readonly byHand: boolean;
    } & RollingSequence<"restart">)
  /** Replaces agents of an older release in place while MySQL keeps running. */
  | ({ readonly do: "renew" } & RollingSequence<"renew">);

export type PlanStepOfKind<Do extends ChangePlanStep["do"]> = Extract<ChangePlanStep, { readonly do: Do }>;

export function findPlanStep<Do extends ChangePlanStep["do"]>(
  steps: readonly ChangePlanStep[],
  kind: Do,
): PlanStepOfKind<Do> | undefined {
  return steps.find((step): step is PlanStepOfKind<Do> => step.do === kind);
}

export interface ChangePlanInput {
  readonly found: PlanClusterState;
  readonly wanted: PlanClusterState;
  /** The current primary. Undefined if there is none or it is unknown. */
  readonly primary?: string | undefined;
}

/** Returns the steps from the observed state (`found`) to the desired state (`wanted`). */
export function computeChangePlan(input: ChangePlanInput): readonly ChangePlanStep[] {
  const { found, wanted } = input;
  const hasPods = found.stopped !== true && wanted.stopped !== true;
  const settings = [...planOnlineOptions(input), ...planFieldChanges(input)];
  const pods = [...planResize(input), ...planRestart(input)];
  const members = planMembership(input);
  const steps = [
    ...planStopOrStart(input),
    // A stopped cluster keeps its Services, so that client configuration remains valid.
    ...planServices(input),
    // A PVC can be expanded without a pod.
    ...planVolumeExpansion(listRemainingMembers(input)),
    ...(hasPods ? settings : deferUntilStart([...settings, ...pods])),
    ...(wanted.stopped ? prependWait("stopped", members) : members),
    ...(hasPods ? [...pods, ...planAgentUpdate(input), ...planVolumeReplacement(input)] : []),
  ];
  return [...planPauseOrResume(input), ...(wanted.paused ? prependWait("paused", steps) : steps)];
}

const prependWait = (
  field: "paused" | "stopped",
  steps: readonly ChangePlanStep[],
): readonly ChangePlanStep[] => (steps.length === 0 ? [] : [{ do: "wait", field }, ...steps]);

function planPauseOrResume({ found, wanted }: ChangePlanInput): ChangePlanStep[] {
  if (found.paused === undefined || wanted.paused === undefined || found.paused === wanted.paused) return [];
  return [{ do: wanted.paused ? "pause" : "resume" }];
}

function planStopOrStart({ found, wanted, primary }: ChangePlanInput): ChangePlanStep[] {
  const { members = [], stopped } = found;
  if (stopped === undefined || wanted.stopped === undefined || stopped === wanted.stopped) return [];
  if (stopped) return [{ do: "start", members: members.map(({ name }) => name) }];
  const waves = planShutdownWaves(members, primary);
  return [{ do: "stop", waves: waves.map((wave) => wave.map(({ name }) => name)) }];
}

function planServices({ found, wanted }: ChangePlanInput): ChangePlanStep[] {
  if (!found.services || !wanted.services) return [];
  const [present, desired] = [new Set(found.services), new Set(wanted.services)];
  return [
    ...wanted.services
      .filter((service) => !present.has(service))
      .map((service): ChangePlanStep => ({ do: "serve", service })),
    ...found.services
      .filter((service) => !desired.has(service))
      .map((service): ChangePlanStep => ({ do: "unserve", service })),
  ];
}

/** Returns the `candidates` that are not in `list`. */
function findMissingMembers(
  list: readonly PlanMemberState[],
  candidates: readonly PlanMemberState[],
): readonly PlanMemberState[] {
  const known = new Set(list.map(({ name }) => name));
  return candidates.filter(({ name }) => !known.has(name));
}

function planMembership({ found, wanted, primary }: ChangePlanInput): ChangePlanStep[] {
  if (!found.members || !wanted.members) return [];
  const { settings } = wanted;
  const volumes =
    settings && usesEphemeralStorage(settings) ? "none" : (settings?.storage.scaleIn ?? "retain");
  const adds = splitByGroup(findMissingMembers(found.members, wanted.members));
  const removes = splitByGroup(findMissingMembers(wanted.members, found.members));
  return [
    ...adds.map((members): ChangePlanStep => ({ do: "add", members })),
    ...removes.map((members): ChangePlanStep => {
      const switchover = members.some(({ name }) => name === primary);
      return { do: "remove", members, volumes, switchover };
    }),
  ];
}

function splitByGroup(members: readonly PlanMemberState[]): PlanMemberState[][] {
  const groups = new Map<string, PlanMemberState[]>();
  for (const member of members) groups.set(member.group, [...(groups.get(member.group) ?? []), member]);
  return [...groups.values()];
}

interface MemberChange {
  readonly was: PlanMemberState;
  readonly is: PlanMemberState;
}

/** Pairs the observed and desired state of each member that is neither added nor removed. */
function listRemainingMembers({ found, wanted }: ChangePlanInput): readonly MemberChange[] {
  const present = new Map(found.members?.map((member) => [member.name, member]));
  return (wanted.members ?? []).flatMap((is) => {
    const was = present.get(is.name);
    return was ? [{ was, is }] : [];
  });
}

/** Fields that are sent to the agents. */
const AGENT_FIELDS = /^topology$|^(failover|group|services\.replicas|readReplicas\[.*)\./;

/** Changes to pods or agents take effect when the cluster has pods again. */
function deferUntilStart(steps: readonly ChangePlanStep[]): readonly ChangePlanStep[] {
  const isNow = (step: ChangePlanStep): boolean => step.do === "set" && !AGENT_FIELDS.test(step.field);
  const later = steps.filter((step) => !isNow(step));
  return [...steps.filter(isNow), ...(later.length > 0 ? [{ do: "atStart", steps: later } as const] : [])];
}

function planOnlineOptions(input: ChangePlanInput): ChangePlanStep[] {
  const membersByOption = new Map<string, readonly string[]>();
  for (const { was, is } of listRemainingMembers(input)) {
    const [before, after] = [was.online, is.online];
    if (!before || !after) continue;
    const options = new Set([...Object.keys(before), ...Object.keys(after)]);
    // A removed option returns to its default.
    const changed = [...options].filter((option) => before[option] !== after[option]).sort();
    for (const option of changed)
      membersByOption.set(option, [...(membersByOption.get(option) ?? []), is.name]);
  }
  return [...membersByOption].map(([option, members]) => ({ do: "online", option, members }));
}

/** Fields with their own steps: membership, options, pods, volumes, pausing and stopping. */
const FIELDS_WITH_OWN_STEP = new RegExp(
  `^(instances|skipOrdinals|overrides|witness|readReplicas|config|paused|stopped|encryption|failover\\.durability|storage\\.(size|storageClass|extra)|${POD_RESTART_FIELDS.join("|")})(\\.|\\[|$)`,
);
/** The restart step covers these fields when they add or remove the replication port. */
const REPLICATION_PORT_FIELDS = /^tls\.(issuer|secretName)(\.|$)/;
/** The restart step covers these fields when the instances read a key file. */
const KEY_PROVIDER_FIELDS = /^keyProvider\.(?!serviceAccountName$)/;
const POOL_FIELDS_WITH_OWN_STEP = /^(instances|resources|pod|storage\.size|storage\.storageClass)(\.|$)/;

function planFieldChanges({ found, wanted }: ChangePlanInput): ChangePlanStep[] {
  const [before, after] = [found.settings, wanted.settings];
  if (!before || !after) return [];
  const isRestarted = usesReplicationPort(before) !== usesReplicationPort(after);
  const readsKeyFile = [before, after].some(({ encryption }) => encryption?.keyring.file !== undefined);
  const own = listChangedFields(before, after).filter(
    ({ field }) =>
      !FIELDS_WITH_OWN_STEP.test(field) &&
      !(isRestarted && REPLICATION_PORT_FIELDS.test(field)) &&
      !(readsKeyFile && KEY_PROVIDER_FIELDS.test(field)),
  );
  const pools = listReadPoolChanges(before, after).flatMap(({ pool, changes }) =>
    changes
      .filter(({ field }) => !POOL_FIELDS_WITH_OWN_STEP.test(field))
      .map((change) => ({
        ...change,
        field: `readReplicas[${pool}].${change.field}`,
        path: ["readReplicas"],
      })),
  );
  return [...own, ...pools, ...listWeightChanges(before, after)].map((change) => ({ do: "set", ...change }));
}

/** The weight is the only field of `overrides` that no other step covers. */
const listWeightChanges = (before: Spec, after: Spec): FieldChange[] =>
  listInstanceOrdinals(after).flatMap((ordinal) => {
    const [was, is] = [getInstanceWeight(before, ordinal), getInstanceWeight(after, ordinal)];
    const field = `weight of instance ${ordinal}`;
    return was === is ? [] : [{ field, path: ["overrides"], before: was, after: is }];
  });

/** The schema's defaults. The API server fills them in, but specs from files and tests may omit them. */
const POOL_DEFAULTS = { delay: "0s" };

/** Returns the changed fields of each pool that exists in both specs. */
export function listReadPoolChanges(
  before: Spec,
  after: Spec,
): readonly { readonly pool: string; readonly changes: readonly FieldChange[] }[] {
  return (after.readReplicas ?? []).flatMap((pool) => {
    const was = findReadPool(before, pool.name);
    if (was === undefined) return [];
    const changes = listChangedFields({ ...POOL_DEFAULTS, ...was }, { ...POOL_DEFAULTS, ...pool });
    return [{ pool: pool.name, changes }];
  });
}

/** Returns the primary after the membership changes, or undefined if it cannot be predicted. */
function predictPrimary({ wanted, primary }: ChangePlanInput): string | undefined {
  const voters = (wanted.members ?? []).filter(({ kind }) => kind === "voter");
  const isThere = voters.some(({ name }) => name === primary);
  // If only one instance remains, it becomes the primary before the others leave.
  return isThere ? primary : voters.length === 1 ? voters[0]?.name : undefined;
}

/** Orders the members so that the predicted primary is last. */
function buildRollingSequence<Do extends string>(
  input: ChangePlanInput,
  members: readonly PlanMemberState[],
  kind: Do,
): RollingSequence<Do> {
  const leader = predictPrimary(input);
  const steps = planRollingRestart(members, { all: input.wanted.members ?? [], primary: leader });
  return {
    steps: steps.map(({ do: act, member }) => ({ do: act === "restart" ? kind : act, name: member.name })),
    leaderUnknown: leader === undefined && members.some(({ kind }) => kind === "voter"),
  };
}

/** Returns why the member's pod must be recreated, or undefined if it is up to date. */
function findMemberRestartReason({ was, is }: MemberChange): PodRestartReason | undefined {
  if (!was.made || !is.made) return undefined;
  const need = findPodRestartReason(was.made, is.made);
  return need ?? (is.restart === true ? { template: false, options: [] } : undefined);
}

function planResize(input: ChangePlanInput): ChangePlanStep[] {
  const members = listRemainingMembers(input).flatMap((change) => {
    const { was, is } = change;
    const isDue =
      was.made &&
      is.made &&
      needsOnlyInPlaceResize(was.made, is.made) &&
      findMemberRestartReason(change) === undefined;
    return isDue ? [{ name: is.name, group: is.group }] : [];
  });
  return members.length === 0 ? [] : [{ do: "resize", members }];
}

function planRestart(input: ChangePlanInput): ChangePlanStep[] {
  const old = listRemainingMembers(input).flatMap((change) => {
    const need = findMemberRestartReason(change);
    return need ? [{ ...change.is, need }] : [];
  });
  if (old.length === 0) return [];
  const outdated = old.map(({ name, group, need }) => ({ name, group, need }));
  const byHand = input.wanted.settings?.update.strategy === "onDelete";
  return [{ do: "restart", outdated, byHand, ...buildRollingSequence(input, old, "restart") }];
}

/** Volumes are replaced after every other step that restarts pods. */
function planVolumeReplacement(input: ChangePlanInput): ChangePlanStep[] {
  const byVolume = new Map<
    string,
    { readonly next: ReplacementVolume; readonly members: readonly PlanMemberState[] }
  >();
  for (const change of listRemainingMembers(input)) {
    const { storageClass, askedBytes } = change.is;
    const next: ReplacementVolume = {
      ...(changesStorageClass(change) && storageClass !== undefined && { storageClass }),
      ...(needsSmallerVolume(change) && askedBytes !== undefined && { toBytes: askedBytes }),
    };
    if (Object.keys(next).length === 0) continue;
    const key = JSON.stringify(next);
    byVolume.set(key, { next, members: [...(byVolume.get(key)?.members ?? []), change.is] });
  }
  return [...byVolume.values()].map(({ next, members }) => ({
    do: "exchange" as const,
    ...next,
    ...buildRollingSequence(input, members, "exchange"),
  }));
}

/** Skips pods that will be recreated, because they get the current agent anyway. */
function planAgentUpdate(input: ChangePlanInput): ChangePlanStep[] {
  const old = listRemainingMembers(input).filter(
    (change) =>
      change.was.agent === "former" &&
      change.is.agent === "present" &&
      findMemberRestartReason(change) === undefined,
  );
  if (old.length === 0) return [];
  const members = old.map(({ is }) => is);
  return [{ do: "renew", ...buildRollingSequence(input, members, "renew") }];
}
