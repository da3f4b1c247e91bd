/**
 * Rules for ephemeral storage (`spec.storage.emptyDir`), where each new pod clones its data from another
 * member. Rejects settings that need a persistent volume or would terminate all pods, and adds the cost of
 * cloning to the plan of a restart.
 */
import { beginsWithSql } from "../../api/kinds/bootstrap";
import { VOTERS, votersOf } from "../../api/kinds/members";
import {
  withDefaults,
  type DefaultedMySQLClusterSpec,
  type MySQLCluster,
} from "../../api/kinds/mysqlcluster";
import { movesIn } from "../../api/kinds/outside";
import { isInPods } from "../../api/kinds/podData";
import { advise, plan, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { formatQuantity, parseQuantity } from "../../api/kinds/quantity";
import { parseVersion } from "../../api/mysql/versions";
import { configOf, effective } from "../../api/plan/effectiveOptions";
import { groupMemory, groupSpec } from "../../api/plan/groups";
import type { Step, StepOf } from "../../api/plan/plan";
import { electionQuorum, toleratedLosses } from "../../api/plan/quorum";
import { copyText } from "../common/copy";
import type { CopyInput } from "./copy";
import type { Change } from "./rule";

const AT: Path = ["spec", "storage", "emptyDir"];
const MI = 1024 ** 2;

export function validateEmptyDir(change: Change): Problem[] {
  const { next, previous } = change;
  if (!isInPods(next.spec)) return [];
  return [
    ...needingVolumes(next),
    ...endingAll(next),
    ...sizeProblems(withDefaults(next.spec)),
    ...(previous ? otherSeries(next, previous) : []),
  ];
}

const outsideOf = (spec: MySQLCluster["spec"]): unknown =>
  movesIn(spec) ? spec.replicaOf?.endpoints : undefined;

/** Rejects settings that would be ignored or that initialise a volume. Default values are allowed. */
function needingVolumes({ spec }: MySQLCluster): Problem[] {
  const { size, storageClass, accessModes, autoGrow, extra = [] } = withDefaults(spec).storage;
  const fields: readonly (readonly [Path, unknown])[] = [
    [["storage", "size"], parseQuantity(size) === parseQuantity(DEFAULT_SIZE) ? undefined : size],
    [["storage", "storageClass"], storageClass],
    [["storage", "accessModes"], accessModes.find((mode) => mode !== "ReadWriteOnce")],
    [["storage", "autoGrow"], autoGrow?.enabled === false ? undefined : autoGrow?.max],
    [["storage", "extra"], extra[0]?.name],
    ...(spec.overrides ?? []).map(({ storage }, i) => [["overrides", i, "storage"], storage] as const),
    ...(spec.readReplicas ?? []).map(({ storage }, i) => [["readReplicas", i, "storage"], storage] as const),
    [["bootstrap", "restore"], spec.bootstrap?.restore],
    [["replicaOf", "endpoints"], outsideOf(spec)],
    [["bootstrap", "clone"], spec.bootstrap?.clone],
    [["bootstrap", "init"], beginsWithSql(spec) ? spec.bootstrap?.init : undefined],
  ];
  const remedy = "Remove one of the two.";
  return fields.flatMap(([path, got]) =>
    got === undefined
      ? []
      : [
          refuse(
            ["spec", ...path],
            "requires persistent volumes and cannot be combined with storage.emptyDir",
            { got, remedy },
          ),
        ],
  );
}

const DEFAULT_SIZE = withDefaults({}).storage.size;

/** Stopping all pods would leave no member to clone from. */
function endingAll({ spec }: MySQLCluster): Problem[] {
  const what = "stopping a cluster that uses storage.emptyDir would lose all data";
  const remedy = "Remove it, or delete the cluster.";
  return [
    ...(spec.stopped === true ? [refuse(["spec", "stopped"], what, { got: true, remedy })] : []),
    ...((spec.maintenance?.hours ?? []).length > 0
      ? [refuse(["spec", "maintenance", "hours"], what, { remedy })]
      : []),
  ];
}

/**
 * Kubernetes evicts a pod that exceeds its limit on the node's disk. All instances hold the same data, so
 * they would be evicted together. A memory-backed file system fills up instead, like a persistent volume.
 */
function sizeProblems(spec: DefaultedMySQLClusterSpec): Problem[] {
  const { medium = "", sizeLimit } = spec.storage.emptyDir ?? {};
  if (medium === "Memory") return sizeLimit === undefined ? [unlimited] : roomProblems(spec, sizeLimit);
  const ephemeral = spec.resources.limits?.["ephemeral-storage"];
  const what = "Kubernetes would evict all instances at about the same time when they reach this limit";
  const remedy = "Remove it, or set emptyDir.medium: Memory.";
  return [
    ...(sizeLimit === undefined ? [] : [refuse([...AT, "sizeLimit"], what, { got: sizeLimit, remedy })]),
    ...(ephemeral === undefined
      ? []
      : [refuse(["spec", "resources", "limits", "ephemeral-storage"], what, { got: ephemeral, remedy })]),
  ];
}

const unlimited = refuse([...AT, "sizeLimit"], "is required with medium Memory", {
  remedy: "Use a value such as 2Gi.",
});

/** Headroom above the buffer pool for connections and the agent, and above the redo log for data. */
const BESIDE = 512 * MI;

/** A memory-backed volume counts towards the container's memory, so mysqld is killed unless both fit. */
function roomProblems(spec: DefaultedMySQLClusterSpec, sizeLimit: string): Problem[] {
  const groups = [VOTERS, ...(spec.readReplicas ?? []).map(({ name }) => name)];
  const found = groups.flatMap((group): Problem[] => {
    const memory = groupMemory(spec, group);
    const options = effective(configOf(groupSpec(spec, group)), memory);
    const bytesOf = (option: string) => parseQuantity(options[option] ?? "0");
    const [pool, redo] = [bytesOf("innodb_buffer_pool_size"), bytesOf("innodb_redo_log_capacity")];
    const limit = parseQuantity(sizeLimit);
    if (limit < redo + BESIDE) {
      const remedy = `Set ${formatQuantity(redo + BESIDE)} or more, or a smaller innodb_redo_log_capacity.`;
      return [
        refuse([...AT, "sizeLimit"], "is too small for both the redo log and the data", {
          got: sizeLimit,
          remedy,
        }),
      ];
    }
    if (limit + pool + BESIDE <= memory) return [];
    const what = `does not fit into ${formatQuantity(memory)} of memory together with the ${formatQuantity(pool)} buffer pool`;
    const remedy = "Increase the memory, or reduce innodb_buffer_pool_size.";
    return [refuse([...AT, "sizeLimit"], what, { got: sizeLimit, remedy })];
  });
  return found.slice(0, 1);
}

/** MySQL clones only within a series. All but the latest 8.0 releases also require the same patch release. */
function otherSeries(next: MySQLCluster, previous: MySQLCluster): Problem[] {
  const [before, after] = [previous, next].map(({ spec }) => String(withDefaults(spec).version));
  const [was, is] = [before, after].map((version = "") => parseVersion(version));
  const isSame = was?.series === is?.series && (is?.series !== "8.0" || was?.patch === is?.patch);
  if (isSame) return [];
  const what =
    "with storage.emptyDir, new pods must clone their data, which is not possible between these versions";
  const remedy = "Create a replica cluster (replicaOf) and promote it.";
  return [refuse(["spec", "version"], what, { got: `${before} -> ${after}`, remedy })];
}

/** Warns only on creation. */
export function adviseEmptyDir({ next, previous }: Change): Problem[] {
  if (previous !== undefined || !isInPods(next.spec)) return [];
  const voters = votersOf(next).length;
  const text =
    voters === 1
      ? "with storage.emptyDir, all data is lost when the only pod is deleted."
      : `with storage.emptyDir, data is lost if ${electionQuorum(voters)} pods are deleted at the same time.`;
  return [advise(AT, text)];
}

/** Each restarted instance clones the data again before the next one restarts. */
export function recopyLines(steps: readonly Step[], { after, status }: CopyInput): Problem[] {
  const restart = steps.find((step): step is StepOf<"restart"> => step.do === "restart");
  if (!isInPods(after) || restart === undefined) return [];
  const known = { metadata: { name: "", namespace: "" }, spec: after };
  if (toleratedLosses(votersOf(known).length) === 0) {
    const waits =
      "the restart is postponed to protect the data in storage.emptyDir. Set instances: 3 until it completes.";
    return [advise(AT, waits)];
  }
  const copies = restart.steps.filter((one) => one.do === "restart").length;
  const size = status?.members?.find(({ name }) => name === status.primary)?.disk?.total ?? 0;
  const input = { copies, size, config: after.config, ...(status && { status }) };
  const text = copyText({ ...input, donor: copies > 1 ? "replica" : "primary" });
  return text === undefined ? [] : [plan(AT, `clone: ${text}; each restarted instance starts empty`)];
}
