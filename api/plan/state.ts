/**
 * The cluster state that `computeChangePlan` (plan.ts) compares. The controller builds it from observations,
 * and admission builds it from the old and new specs (`buildUpdatePlanInput`).
 */
import {
  collectRequestedOptions,
  computeEffectiveOptions,
  selectDynamicOptions,
  type MysqlOptionSources,
  type MyCnfOptions,
} from "./effectiveOptions";
import { getGroupMemoryBytes, resolveGroupSpec } from "./groups";
import { listDeclaredMembers, type MemberGroupName, type DeclaredMember } from "../kinds/members";
import type { DefaultedMySQLClusterSpec, MySQLClusterSpec } from "../kinds/mysqlcluster";
import { parseQuantity } from "../kinds/quantity";
import {
  needsOnlyInPlaceResize,
  findPodRestartReason,
  serializeTemplateWithoutResources,
  serializePodTemplateFields,
  type PodConfiguration,
  type RestartableMember,
} from "./rollout";
import { listOptionalServiceNames } from "./services";

type Spec = DefaultedMySQLClusterSpec;

export interface PlanMemberState extends RestartableMember {
  readonly group: MemberGroupName;
  /** A learner's replication delay, if any. */
  readonly delay?: string;
  /** The configuration of the member's pod. Absent if it has no pod. */
  readonly made?: PodConfiguration;
  /** A restart was requested even though the pod is up to date. */
  readonly restart?: boolean;
  /** The options that are set online. */
  readonly online?: MyCnfOptions;
  /** The requested StorageClass. Absent for the default class, or if the class does not matter. */
  readonly storageClass?: string;
  /** The actual StorageClass, if the status reports it. */
  readonly presentClass?: string;
  /** The actual size of the data volume. */
  readonly volumeBytes?: number;
  /** The size that the spec requests. */
  readonly askedBytes?: number;
  /** The volume may be replaced by a smaller one (`porpoise.dev/allow: shrink`). */
  readonly mayShrink?: true;
  /** Sizes of the extra volumes, by their names in `spec.storage.extra`. */
  readonly extraBytes?: Readonly<Record<string, number>>;
  /** Whether the agent is from an older release or the current one. Absent if it does not matter. */
  readonly agent?: "former" | "present";
}

/** The planner ignores any part that is omitted. */
export interface PlanClusterState {
  readonly members?: readonly PlanMemberState[];
  /** Names of Services. */
  readonly services?: readonly string[];
  /** The cluster has no pods. */
  readonly stopped?: boolean;
  /** Reconciliation is paused. */
  readonly paused?: boolean;
  /** The spec, for all other fields. The desired spec also decides whether volumes are kept (the default). */
  readonly settings?: Spec;
}

export function listMembersInSpec(name: string, spec: MySQLClusterSpec): readonly DeclaredMember[] {
  return listDeclaredMembers({ metadata: { name, namespace: "" }, spec });
}

/**
 * Returns the options to set online on a member. Pass the memory of its current pod, not its next one: the
 * kernel would kill a mysqld that is sized for 16 GiB in a container of 4 GiB.
 */
export function computeOnlineOptions(spec: MysqlOptionSources, memoryBytes: number): MyCnfOptions {
  return selectDynamicOptions(computeEffectiveOptions(collectRequestedOptions(spec), memoryBytes));
}

export interface SpecChange {
  readonly before: Spec;
  readonly after: Spec;
}

/**
 * Returns the state of a cluster that has converged on the old spec, and the state that the new spec
 * requests. `engine` resolves a spec's MySQL image. `minor` is 34 for Kubernetes 1.34, if known.
 */
export function buildUpdatePlanInput(
  name: string,
  { before, after }: SpecChange,
  engine: (spec: Spec) => string,
  minor?: number,
): { readonly found: PlanClusterState; readonly wanted: PlanClusterState } {
  const found = buildConvergedState({ name, spec: before, engine, minor });
  return { found, wanted: buildDesiredState({ name, spec: after, engine, minor }, before) };
}

/** Returns the same pair of states for a cluster that does not exist yet. */
export function buildCreationPlanInput(
  name: string,
  spec: Spec,
  engine: (spec: Spec) => string,
): { readonly found: PlanClusterState; readonly wanted: PlanClusterState } {
  return { found: { members: [], services: [] }, wanted: buildDesiredState({ name, spec, engine }, spec) };
}

interface StateInput {
  readonly name: string;
  readonly spec: Spec;
  readonly engine: (spec: Spec) => string;
  readonly minor?: number | undefined;
}

function buildConvergedState(input: StateInput): PlanClusterState {
  const { spec } = input;
  // The spec does not show the agents' release. Unless they are updated immediately, they may be older.
  return buildState(input, spec, spec.update.agent === "now" ? "present" : "former");
}

/** `running` is the spec that the current pods were created from. */
function buildDesiredState(input: StateInput, running: Spec): PlanClusterState {
  return buildState(input, running, input.spec.update.agent === "now" ? "present" : undefined);
}

function buildState(input: StateInput, running: Spec, agent: PlanMemberState["agent"]): PlanClusterState {
  const { name, spec } = input;
  const members = listMembersInSpec(name, spec).map((member) => ({
    ...member,
    ...buildPodState(member, input, running),
    ...buildVolumeState(member, spec),
    ...(agent && { agent }),
  }));
  const services = listOptionalServiceNames(name, spec);
  return { members, services, stopped: spec.stopped, paused: spec.paused, settings: spec };
}

function buildVolumeState(
  { group, kind, ordinal }: DeclaredMember,
  spec: Spec,
): Pick<PlanMemberState, "volumeBytes" | "askedBytes" | "storageClass" | "extraBytes"> {
  // The spec neither resizes nor moves the witness's volume.
  if (kind === "witness") return {};
  const { size, storageClass, extra = [] } = resolveGroupSpec(spec, group, ordinal).storage;
  const extraBytes = Object.fromEntries(extra.map((one) => [one.name, parseQuantity(one.size)]));
  return {
    volumeBytes: parseQuantity(size),
    askedBytes: parseQuantity(size),
    ...(storageClass !== undefined && { storageClass }),
    ...(extra.length > 0 && { extraBytes }),
  };
}

function buildPodState(
  member: DeclaredMember,
  input: StateInput,
  running: Spec,
): Pick<PlanMemberState, "made" | "online"> {
  const { kind, group, ordinal } = member;
  const made = buildPodConfiguration(member, input);
  if (kind === "witness") return { made: { template: made.template } };
  const memory = getGroupMemoryBytes(input.spec, group, ordinal);
  const present = getGroupMemoryBytes(running, group, ordinal);
  const was = buildPodConfiguration(member, { ...input, spec: running });
  // In an in-place resize, the buffer pool shrinks before the container and grows after it.
  const isInPlace = needsOnlyInPlaceResize(was, made) && findPodRestartReason(was, made) === undefined;
  return { made, online: computeOnlineOptions(input.spec, isInPlace ? Math.min(memory, present) : present) };
}

function buildPodConfiguration(
  { group, ordinal }: DeclaredMember,
  { spec, engine, minor }: StateInput,
): PodConfiguration {
  const [own, image] = [resolveGroupSpec(spec, group, ordinal), engine(spec)];
  return {
    template: serializePodTemplateFields(own, image),
    options: computeEffectiveOptions(
      collectRequestedOptions(spec),
      getGroupMemoryBytes(spec, group, ordinal),
    ),
    ...(minor !== undefined && {
      size: { resources: own.resources, rest: serializeTemplateWithoutResources(own, image), minor },
    }),
  };
}
