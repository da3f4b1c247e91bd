/**
 * Rules for ephemeral storage (`spec.storage.emptyDir`), where each new pod clones its data from another
 * member. Rejects settings that need a persistent volume or would terminate all pods, and adds the cost of
 * cloning to the plan of a restart.
 */
import { bootstrapsWithSql } from "../../api/kinds/bootstrap";
import { INSTANCES_GROUP, listDeclaredVoters } from "../../api/kinds/members";
import {
  applyClusterDefaults,
  type DefaultedMySQLClusterSpec,
  type MySQLCluster,
} from "../../api/kinds/mysqlcluster";
import { replicatesFromExternalServer } from "../../api/kinds/externalSource";
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import {
  createAdvice,
  createPlanEntry,
  rejectField,
  type FieldPath,
  type ValidationProblem,
} from "../../api/kinds/problem";
import { formatQuantity, parseQuantity } from "../../api/kinds/quantity";
import { parseMysqlVersion } from "../../api/mysql/versions";
import { collectRequestedOptions, computeEffectiveOptions } from "../../api/plan/effectiveOptions";
import { getGroupMemoryBytes, resolveGroupSpec } from "../../api/plan/groups";
import type { ChangePlanStep, PlanStepOfKind } from "../../api/plan/plan";
import { computeElectionQuorum, countToleratedFailures } from "../../api/plan/quorum";
import { formatCloneEstimate } from "../common/cloneEstimate";
import type { ClusterSpecAndStatus } from "./cloneEstimate";
import type { ClusterAdmissionChange } from "./rule";

const AT: FieldPath = ["spec", "storage", "emptyDir"];
const MI = 1024 ** 2;

export function validateEmptyDir(change: ClusterAdmissionChange): ValidationProblem[] {
  const { next, previous } = change;
  if (!usesEphemeralStorage(next.spec)) return [];
  return [
    ...rejectVolumeSettings(next),
    ...rejectStopping(next),
    ...validateSizeLimit(applyClusterDefaults(next.spec)),
    ...(previous ? rejectIncompatibleVersion(next, previous) : []),
  ];
}

const getMigrationEndpoints = (spec: MySQLCluster["spec"]): unknown =>
  replicatesFromExternalServer(spec) ? spec.replicaOf?.endpoints : undefined;

/** Rejects settings that would be ignored or that initialise a volume. Default values are allowed. */
function rejectVolumeSettings({ spec }: MySQLCluster): ValidationProblem[] {
  const { size, storageClass, accessModes, autoGrow, extra = [] } = applyClusterDefaults(spec).storage;
  const fields: readonly (readonly [FieldPath, unknown])[] = [
    [["storage", "size"], parseQuantity(size) === parseQuantity(DEFAULT_SIZE) ? undefined : size],
    [["storage", "storageClass"], storageClass],
    [["storage", "accessModes"], accessModes.find((mode) => mode !== "ReadWriteOnce")],
    [["storage", "autoGrow"], autoGrow?.enabled === false ? undefined : autoGrow?.max],
    [["storage", "extra"], extra[0]?.name],
    ...(spec.overrides ?? []).map(({ storage }, i) => [["overrides", i, "storage"], storage] as const),
    ...(spec.readReplicas ?? []).map(({ storage }, i) => [["readReplicas", i, "storage"], storage] as const),
    [["bootstrap", "restore"], spec.bootstrap?.restore],
    [["replicaOf", "endpoints"], getMigrationEndpoints(spec)],
    [["bootstrap", "clone"], spec.bootstrap?.clone],
    [["bootstrap", "init"], bootstrapsWithSql(spec) ? spec.bootstrap?.init : undefined],
  ];
  const problem = "requires persistent volumes and cannot be combined with storage.emptyDir";
  const remedy = "Remove one of the two.";
  return fields.flatMap(([path, got]) =>
    got === undefined ? [] : [rejectField(["spec", ...path], problem, { got, remedy })],
  );
}

const DEFAULT_SIZE = applyClusterDefaults({}).storage.size;

/** Stopping all pods would leave no member to clone from. */
function rejectStopping({ spec }: MySQLCluster): ValidationProblem[] {
  const problem = "stopping a cluster that uses storage.emptyDir would lose all data";
  const remedy = "Remove it, or delete the cluster.";
  return [
    ...(spec.stopped === true ? [rejectField(["spec", "stopped"], problem, { got: true, remedy })] : []),
    ...((spec.maintenance?.hours ?? []).length > 0
      ? [rejectField(["spec", "maintenance", "hours"], problem, { remedy })]
      : []),
  ];
}

/**
 * Kubernetes evicts a pod that exceeds its limit on the node's disk. All instances hold the same data, so
 * they would be evicted together. A memory-backed file system fills up instead, like a persistent volume.
 */
function validateSizeLimit(spec: DefaultedMySQLClusterSpec): ValidationProblem[] {
  const { medium = "", sizeLimit } = spec.storage.emptyDir ?? {};
  if (medium === "Memory")
    return sizeLimit === undefined ? [MISSING_SIZE_LIMIT] : validateMemoryFit(spec, sizeLimit);
  const ephemeral = spec.resources.limits?.["ephemeral-storage"];
  const limitPath = ["spec", "resources", "limits", "ephemeral-storage"];
  const problem = "Kubernetes would evict all instances at about the same time when they reach this limit";
  const remedy = "Remove it, or set emptyDir.medium: Memory.";
  return [
    ...(sizeLimit === undefined
      ? []
      : [rejectField([...AT, "sizeLimit"], problem, { got: sizeLimit, remedy })]),
    ...(ephemeral === undefined ? [] : [rejectField(limitPath, problem, { got: ephemeral, remedy })]),
  ];
}

const MISSING_SIZE_LIMIT = rejectField([...AT, "sizeLimit"], "is required with medium Memory", {
  remedy: "Use a value such as 2Gi.",
});

/** Headroom above the buffer pool for connections and the agent, and above the redo log for data. */
const HEADROOM_BYTES = 512 * MI;

/** A memory-backed volume counts towards the container's memory, so mysqld is killed unless both fit. */
function validateMemoryFit(spec: DefaultedMySQLClusterSpec, sizeLimit: string): ValidationProblem[] {
  const groups = [INSTANCES_GROUP, ...(spec.readReplicas ?? []).map(({ name }) => name)];
  const found = groups.flatMap((group): ValidationProblem[] => {
    const memory = getGroupMemoryBytes(spec, group);
    const options = computeEffectiveOptions(collectRequestedOptions(resolveGroupSpec(spec, group)), memory);
    const getBytes = (option: string) => parseQuantity(options[option] ?? "0");
    const [pool, redo] = [getBytes("innodb_buffer_pool_size"), getBytes("innodb_redo_log_capacity")];
    const limit = parseQuantity(sizeLimit);
    if (limit < redo + HEADROOM_BYTES) {
      const remedy = `Set ${formatQuantity(redo + HEADROOM_BYTES)} or more, or a smaller innodb_redo_log_capacity.`;
      const problem = "is too small for both the redo log and the data";
      return [rejectField([...AT, "sizeLimit"], problem, { got: sizeLimit, remedy })];
    }
    if (limit + pool + HEADROOM_BYTES <= memory) return [];
    const problem = `does not fit into ${formatQuantity(memory)} of memory together with the ${formatQuantity(pool)} buffer pool`;
    const remedy = "Increase the memory, or reduce innodb_buffer_pool_size.";
    return [rejectField([...AT, "sizeLimit"], problem, { got: sizeLimit, remedy })];
  });
  return found.slice(0, 1);
}

/** MySQL clones only within a series. All but the latest 8.0 releases also require the same patch release. */
function rejectIncompatibleVersion(next: MySQLCluster, previous: MySQLCluster): ValidationProblem[] {
  const [before, after] = [previous, next].map(({ spec }) => String(applyClusterDefaults(spec).version));
  const [oldVersion, newVersion] = [before, after].map((version = "") => parseMysqlVersion(version));
  const isSame =
    oldVersion?.series === newVersion?.series &&
    (newVersion?.series !== "8.0" || oldVersion?.patch === newVersion?.patch);
  if (isSame) return [];
  const problem =
    "with storage.emptyDir, new pods must clone their data, which is not possible between these versions";
  const remedy = "Create a replica cluster (replicaOf) and promote it.";
  return [rejectField(["spec", "version"], problem, { got: `${before} -> ${after}`, remedy })];
}

/** Warns only on creation. */
export function warnEphemeralStorage({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  if (previous !== undefined || !usesEphemeralStorage(next.spec)) return [];
  const voters = listDeclaredVoters(next).length;
  const text =
    voters === 1
      ? "with storage.emptyDir, all data is lost when the only pod is deleted."
      : `with storage.emptyDir, data is lost if ${computeElectionQuorum(voters)} pods are deleted at the same time.`;
  return [createAdvice(AT, text)];
}

/** Each restarted instance clones the data again before the next one restarts. */
export function describeClonesAfterRestart(
  steps: readonly ChangePlanStep[],
  { after, status }: ClusterSpecAndStatus,
): ValidationProblem[] {
  const restart = steps.find((step): step is PlanStepOfKind<"restart"> => step.action === "restart");
  if (!usesEphemeralStorage(after) || restart === undefined) return [];
  const known = { metadata: { name: "", namespace: "" }, spec: after };
  if (countToleratedFailures(listDeclaredVoters(known).length) === 0) {
    const waits =
      "the restart is postponed to protect the data in storage.emptyDir. Set instances: 3 until it completes.";
    return [createAdvice(AT, waits)];
  }
  const cloneCount = restart.steps.filter((one) => one.action === "restart").length;
  const volumeSize = status?.members?.find(({ name }) => name === status.primary)?.disk?.total ?? 0;
  const input = { cloneCount, volumeSize, config: after.config, ...(status && { status }) };
  const text = formatCloneEstimate({ ...input, donor: cloneCount > 1 ? "replica" : "primary" });
  return text === undefined
    ? []
    : [createPlanEntry(AT, `clone: ${text}; each restarted instance starts empty`)];
}
