/**
 * The cluster state that `computeChangePlan` (plan.ts) compares. The controller builds it from observations,
 * and admission builds it from the old and new specs (`buildUpdatePlanInput`).
 */
import { configOf, effective, onlineOptions, type Asked, type Options } from "./effectiveOptions";
import { groupMemory, groupSpec } from "./groups";
import { membersOf, type GroupName, type SpecMember } from "../kinds/members";
import type { DefaultedMySQLClusterSpec, MySQLClusterSpec } from "../kinds/mysqlcluster";
import { parseQuantity } from "../kinds/quantity";
import { isResized, restartNeed, restText, templateText, type Made, type Restartable } from "./rollout";
import { furtherServices } from "./services";

type Spec = DefaultedMySQLClusterSpec;

export interface MemberState extends Restartable {
  readonly group: GroupName;
  /** A learner's replication delay, if any. */
  readonly delay?: string;
  /** The configuration of the member's pod. Absent if it has no pod. */
  readonly made?: Made;
  /** A restart was requested even though the pod is up to date. */
  readonly restart?: boolean;
  /** The options that are set online. */
  readonly online?: Options;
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
export interface ClusterState {
  readonly members?: readonly MemberState[];
  /** Names of Services. */
  readonly services?: readonly string[];
  /** The cluster has no pods. */
  readonly stopped?: boolean;
  /** Reconciliation is paused. */
  readonly paused?: boolean;
  /** The spec, for all other fields. The desired spec also decides whether volumes are kept (the default). */
  readonly settings?: Spec;
}

export function specMembers(name: string, spec: MySQLClusterSpec): readonly SpecMember[] {
  return membersOf({ metadata: { name, namespace: "" }, spec });
}

/**
 * Returns the options to set online on a member. Pass the memory of its current pod, not its next one: the
 * kernel would kill a mysqld that is sized for 16 GiB in a container of 4 GiB.
 */
export function onlineConfig(spec: Asked, memoryBytes: number): Options {
  return onlineOptions(effective(configOf(spec), memoryBytes));
}

export interface SpecChange {
  readonly before: Spec;
  readonly after: Spec;
}

/**
 * Returns the state of a cluster that has converged on the old spec, and the state that the new spec
 * requests. `engine` resolves a spec's MySQL image. `minor` is 34 for Kubernetes 1.34, if known.
 */
export function changeOf(
  name: string,
  { before, after }: SpecChange,
  engine: (spec: Spec) => string,
  minor?: number,
): { readonly found: ClusterState; readonly wanted: ClusterState } {
  const found = stateAtRest({ name, spec: before, engine, minor });
  return { found, wanted: stateWanted({ name, spec: after, engine, minor }, before) };
}

/** Returns the same pair of states for a cluster that does not exist yet. */
export function creationOf(
  name: string,
  spec: Spec,
  engine: (spec: Spec) => string,
): { readonly found: ClusterState; readonly wanted: ClusterState } {
  return { found: { members: [], services: [] }, wanted: stateWanted({ name, spec, engine }, spec) };
}

interface Described {
  readonly name: string;
  readonly spec: Spec;
  readonly engine: (spec: Spec) => string;
  readonly minor?: number | undefined;
}

function stateAtRest(input: Described): ClusterState {
  const { spec } = input;
  // The spec does not show the agents' release. Unless they are updated immediately, they may be older.
  return stateOf(input, spec, spec.update.agent === "now" ? "present" : "former");
}

/** `running` is the spec that the current pods were created from. */
function stateWanted(input: Described, running: Spec): ClusterState {
  return stateOf(input, running, input.spec.update.agent === "now" ? "present" : undefined);
}

function stateOf(input: Described, running: Spec, agent: MemberState["agent"]): ClusterState {
  const { name, spec } = input;
  const members = specMembers(name, spec).map((member) => ({
    ...member,
    ...podOf(member, input, running),
    ...volumeOf(member, spec),
    ...(agent && { agent }),
  }));
  const services = furtherServices(name, spec);
  return { members, services, stopped: spec.stopped, paused: spec.paused, settings: spec };
}

function volumeOf(
  { group, kind, ordinal }: SpecMember,
  spec: Spec,
): Pick<MemberState, "volumeBytes" | "askedBytes" | "storageClass" | "extraBytes"> {
  const { size, storageClass, extra = [] } = groupSpec(spec, group, ordinal).storage;
  const isMoved = kind !== "witness" && storageClass !== undefined;
  const extraBytes = Object.fromEntries(extra.map((one) => [one.name, parseQuantity(one.size)]));
  return {
    volumeBytes: parseQuantity(size),
    askedBytes: parseQuantity(size),
    ...(isMoved && { storageClass }),
    ...(extra.length > 0 && { extraBytes }),
  };
}

function podOf(member: SpecMember, input: Described, running: Spec): Pick<MemberState, "made" | "online"> {
  const { kind, group, ordinal } = member;
  const made = madeOf(member, input);
  if (kind === "witness") return { made: { template: made.template } };
  const memory = groupMemory(input.spec, group, ordinal);
  const present = groupMemory(running, group, ordinal);
  const was = madeOf(member, { ...input, spec: running });
  // In an in-place resize, the buffer pool shrinks before the container and grows after it.
  const isInPlace = isResized(was, made) && restartNeed(was, made) === undefined;
  return { made, online: onlineConfig(input.spec, isInPlace ? Math.min(memory, present) : present) };
}

function madeOf({ group, ordinal }: SpecMember, { spec, engine, minor }: Described): Made {
  const [own, image] = [groupSpec(spec, group, ordinal), engine(spec)];
  return {
    template: templateText(own, image),
    options: effective(configOf(spec), groupMemory(spec, group, ordinal)),
    ...(minor !== undefined && {
      size: { resources: own.resources, rest: restText(own, image), minor },
    }),
  };
}
