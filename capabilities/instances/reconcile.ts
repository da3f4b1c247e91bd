/**
 * Applies the members' objects and observes their pods. scaleIn.ts removes members. A member that would
 * depend on an object that Porpoise is not known to own is neither created nor changed (foreign.ts).
 */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { VOTERS, membersOf, type SpecMember } from "../../api/kinds/members";
import { names } from "../../api/kinds/names";
import { isInPods } from "../../api/kinds/podData";
import { sizeOf } from "../../api/plan/groups";
import { planOf } from "../../api/plan/plan";
import { imageOf } from "../../api/mysql/images";
import { toleratedLosses } from "../../api/plan/quorum";
import { wantsBothFamilies } from "../../api/plan/services";
import type { MemberState } from "../../api/plan/state";
import { ApplyError, type ApplyOptions } from "../../kube/apply";
import { errorText } from "../../api/kinds/errorText";
import { groupCluster, isStopped } from "../cluster/cluster";
import { forbidPruning } from "../cluster/volumes";
import { placeOf, type Context } from "../run/context";
import { type KubeObject, type Pod, refOf, type StatefulSet } from "../../kube/objects";
import type { ForeignObject } from "../../kube/foreign";
import type { Refusal } from "../../kube/errors";
import { access } from "./access";
import { requestedRestart } from "./rolloutRestart";
import { disruptionBudget } from "./budget";
import { deletedVolumes, listClaims } from "./deletedVolumes";
import { missingClaims } from "./extraVolumes";
import { blockerOf, type Obstacles } from "../run/blocked";
import { controllerOf, findPod, isSettled, leftover, podOf } from "./observe";
import { templateRevision, type InstanceInput } from "./pod";
import { holdsData, sparedPods } from "./podData";
import { endLingering } from "./lingering";
import { explainPulls } from "./pullSecrets";
import { readRefusals } from "./podRefusals";
import { withSize } from "./sizes";
import { statefulSet } from "./statefulset";
import type { ObservedInstance } from "../cluster/instance";
import { Unfinished } from "../run/runReconcilers";
import { type Observed, withForeign } from "../run/observed";

/** Runs after the config reconciler, because the pods record their startup options. */
export async function reconcileInstances(context: Context): Promise<Partial<Observed>> {
  const { cluster, name, kube, namespace, applier } = context;
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const [sets, pods] = await Promise.all([
    kube.list<StatefulSet>({ apiVersion: "apps/v1", kind: "StatefulSet", namespace, labels }),
    kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels }),
  ]);
  await endLingering(context, pods);
  const wanted = membersOf(cluster);
  // A failure to list volumes is thrown at the end, so that it blocks nothing else.
  let unread: unknown;
  const claims = await listClaims(context).catch((error: unknown) => void (unread = error));
  const deleted = await deletedVolumes(context, claims ? wanted : [], { pods, claims: claims ?? [] });
  // No pod depends on this, and the next reconcile retries.
  await forbidPruning(kube, claims ?? []).catch((error: unknown) =>
    context.log?.warn(
      { cluster: `${namespace}/${name}`, error: errorText(error) },
      "failed to protect volumes from GitOps pruning",
    ),
  );
  const existing = new Map(sets.map((set) => [set.metadata.name, set]));
  const { fresh, left } = comersAndGoers(
    sets.map((set) => leftover(name, set)),
    wanted,
  );
  const built = wanted.map((member) => {
    const before = existing.get(member.name);
    return statefulSet(
      {
        ...inputOf(context, member),
        replicas: replicasOf(context, { set: before, pod: findPod(member.name, pods) }),
      },
      before,
    );
  });
  built.filter((set) => fresh.has(set.metadata.name)).forEach((set) => applier.forget(set));
  const isAtRisk = wanted.some(({ name, kind }) => kind !== "learner" && deleted.has(name));
  const objects = [...surroundings(context, { wanted, left, isAtRisk, claims }), ...built];
  const applied = await applyAll(context, objects);
  const { foreign } = applied;
  await startLeft(
    context,
    left.flatMap((member) => existing.get(member.name) ?? []),
  );
  const podless = wanted
    .flatMap((member) => (findPod(member.name, pods) ? [] : (existing.get(member.name) ?? [])))
    .filter(({ spec }) => spec?.replicas !== 0);
  const refusals = await readRefusals(context, podless);
  const present = await Promise.all(
    wanted.map(async (member) => {
      const refused = refusals.get(member.name);
      const stored = { pods, existing: existing.get(member.name), refused };
      const blockedBy = blockerOf(context, applied, member);
      const leaving = await isLeaving(context, member, stored);
      const volumeDeleted = deleted.has(member.name) && !leaving;
      const found = observe(context, member, { ...stored, blockedBy, volumeDeleted });
      return { ...found, ...(leaving && { leaving }) };
    }),
  );
  const found: Partial<Observed> = {
    ...(foreign.length > 0 && { foreign }),
    instances: [
      ...(await explainPulls(context, present)),
      ...left.map((member) => ({
        ...base(member),
        wanted: false,
        ...replicasIn(existing.get(member.name)),
        pod: podOf(member.name, pods),
      })),
    ],
  };
  const error = applied.error ?? unread;
  if (error !== undefined) throw new Unfinished(found, error);
  return found;
}

/**
 * Finds the members to add (`fresh`) and remove (`left`), using the plan that admission prints
 * (api/plan/plan.ts).
 */
function comersAndGoers(
  present: readonly SpecMember[],
  wanted: readonly SpecMember[],
): { readonly fresh: ReadonlySet<string>; readonly left: readonly MemberState[] } {
  const steps = planOf({ found: { members: present }, wanted: { members: wanted } });
  const members = (what: "add" | "remove") => steps.flatMap((step) => (step.do === what ? step.members : []));
  return { fresh: new Set(members("add").map(({ name }) => name)), left: members("remove") };
}

/**
 * Returns an apply error instead of throwing it, so that the instances can be observed first. `foreign`
 * includes the name conflicts found by earlier reconcilers.
 */
async function applyAll(
  context: Context,
  objects: readonly KubeObject[],
): Promise<Obstacles & { readonly foreign: readonly ForeignObject[]; readonly error?: ApplyError }> {
  const all = (found: readonly ForeignObject[]) => withForeign(context, found).foreign ?? [];
  try {
    return { foreign: all(await context.applier.all(objects, options(context))) };
  } catch (error) {
    if (!(error instanceof ApplyError)) throw error;
    return { foreign: all(error.foreign), failed: error.failures, error };
  }
}

/**
 * Skips a StatefulSet whose pod would depend on a conflicting object. Skips all of them if a prerequisite
 * reconciler failed, because object ownership and the MySQL options are then unknown.
 */
function options(context: Context): ApplyOptions {
  return {
    // Pods depend on the RBAC objects, but not on the disruption budget or on other StatefulSets.
    dependents: ({ kind }) =>
      ["PodDisruptionBudget", "StatefulSet"].includes(kind) ? "no pod" : "every pod",
    isLeftOut({ kind, metadata }, met) {
      if (kind !== "StatefulSet") return false;
      const member = { name: metadata.name, group: metadata.labels?.[LABEL.pool] ?? VOTERS };
      const foreign = [...(context.observed.foreign ?? []), ...met];
      return blockerOf(context, { foreign }, member) !== undefined;
    },
  };
}

/**
 * A stopped cluster starts no pods, and stop.ts scales down the running ones in order. Otherwise all members
 * start together, except those whose volumes are being populated (operations/filling.ts). An orphaned pod is
 * kept for the StatefulSet that will adopt it (storage/template.ts).
 */
function replicasOf(
  { cluster }: Context,
  { set, pod }: { readonly set: StatefulSet | undefined; readonly pod: Pod | undefined },
): number {
  if (set?.metadata.annotations?.[ANNOTATION.fillFrom] !== undefined) return 0;
  return isStopped(cluster) ? (set?.spec?.replicas ?? (pod ? 1 : 0)) : 1;
}

function replicasIn(set: StatefulSet | undefined): Pick<ObservedInstance, "replicas" | "fillsFrom"> {
  const fillsFrom = set?.metadata.annotations?.[ANNOTATION.fillFrom];
  return set === undefined
    ? {}
    : { replicas: set.spec?.replicas ?? 1, ...(fillsFrom !== undefined && { fillsFrom }) };
}

/** Members that are being removed may still hold votes that an election needs. */
async function startLeft({ cluster, kube }: Context, left: readonly StatefulSet[]): Promise<void> {
  if (isStopped(cluster)) return;
  const down = left.filter((set) => set.spec?.replicas === 0);
  await Promise.all(down.map((set) => kube.patch(refOf(set), { spec: { replicas: 1 } })));
}

function inputOf({ cluster, settings, observed }: Context, member: SpecMember): InstanceInput {
  const { options = {}, poolOptions = {} } = observed;
  const size = member.kind === "witness" ? "" : sizeOf(cluster.spec, member);
  const own = size === "" ? options : (poolOptions[size] ?? {});
  return { cluster: groupCluster(cluster, member.group, member.ordinal), member, options: own, settings };
}

interface Surrounded {
  readonly wanted: readonly SpecMember[];
  readonly left: readonly MemberState[];
  /** A voter's volume was deleted and will disappear with its pod (deletedVolumes.ts). */
  readonly isAtRisk: boolean;
  /** Undefined if the claims could not be listed. */
  readonly claims: readonly KubeObject[] | void;
}

function surroundings(
  context: Context,
  { wanted, left, isAtRisk, claims }: Surrounded,
): readonly KubeObject[] {
  const { spec } = context.cluster;
  const place = placeOf(context);
  const pools = (spec.readReplicas ?? []).map((pool) => pool.name);
  const voters = [...wanted, ...left].filter(({ kind }) => kind !== "learner").length;
  const instances = [...wanted, ...left].map((member) => member.name);
  const accounts = [
    ...new Set([spec.pod, spec.witness?.pod, ...(spec.readReplicas ?? []).map(({ pod }) => pod)]),
  ].flatMap((pod) => pod?.serviceAccountName ?? []);
  // If no voter can be spared, a drain could destroy the last copy of the data.
  const most = isInPods(spec) ? sparedPods(context.cluster, voters) : spec.pdb.maxUnavailable;
  const maxUnavailable = isAtRisk && toleratedLosses(voters) === 0 ? 0 : most;
  const extra = claims ? missingClaims(context.cluster, wanted, claims) : [];
  // A claim that was just deleted must be applied again.
  extra.forEach((claim) => context.applier.forget(claim));
  return [
    ...extra,
    ...access(place, {
      instances,
      pools,
      accounts: [...new Set(accounts)],
      bothFamilies: wantsBothFamilies(spec),
    }),
    disruptionBudget(place, { voters, maxUnavailable, pools }),
  ];
}

function base({ name, kind, group }: MemberState): Pick<ObservedInstance, "name" | "kind" | "group"> {
  return { name, kind, group };
}

/**
 * Checks whether the pod belongs to a StatefulSet that a scale-in removed, and its volume is being deleted.
 * If it became a voter again in its last seconds, that vote would be lost with the volume, and a cluster of
 * one would lose quorum permanently.
 */
async function isLeaving(
  { initialised, kube, namespace }: Context,
  { name }: SpecMember,
  { pods, existing }: Stored,
): Promise<boolean> {
  const controller = controllerOf(name, pods);
  // Leftover pods of a deleted cluster with the same name are irrelevant to an uninitialised cluster.
  if (!initialised || controller === undefined || controller === existing?.metadata.uid) return false;
  const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name: names.dataVolume(name) };
  const claim = await kube.get<KubeObject>(ref);
  return claim === undefined || claim.metadata.deletionTimestamp !== undefined;
}

interface Stored {
  readonly pods: readonly Pod[];
  readonly existing?: StatefulSet;
  /** A `waitsFor` phrase. */
  readonly blockedBy?: string;
  readonly refused?: Refusal;
  readonly volumeDeleted?: boolean;
}

function observe(
  context: Context,
  member: SpecMember,
  { pods, existing, blockedBy, refused, volumeDeleted = false }: Stored,
): ObservedInstance {
  const input = inputOf(context, member);
  const revision = templateRevision(input);
  const options = member.kind === "witness" ? {} : { options: input.options };
  const settled = blockedBy === undefined && isSettled(existing, revision);
  const restart = volumeDeleted
    ? { why: `volume ${names.dataVolume(member.name)} was deleted and must be replaced`, force: false }
    : requestedRestart(existing, findPod(member.name, pods));
  const target = {
    revision,
    image: imageOf("engine", input.cluster.spec, context.settings.images),
    settled,
    ...(context.cluster.spec.readOnly && { refusesWrites: true as const }),
    ...(blockedBy !== undefined && { blockedBy }),
    ...(restart && { restart }),
    ...options,
  };
  const found = { ...base(member), ...replicasIn(existing), pod: podOf(member.name, pods) };
  return {
    ...found,
    wanted: true,
    target,
    ...withSize({ ...found, target }, { input, existing, pod: findPod(member.name, pods) }),
    ...(refused && { refused }),
    ...(volumeDeleted && { volumeDeleted }),
    ...(holdsData(context, found.pod) && { dataInPod: true as const }),
  };
}
