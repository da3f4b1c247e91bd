/**
 * Validates an upgrade operation as the equivalent change to the MySQLCluster. This covers the version and
 * any options that the new series does not support.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { formatPath, refuse, type Problem } from "../../api/kinds/problem";
import { toolsByField } from "../../api/kinds/managers";
import { adviseManaged } from "../common/managers";
import { reviewChange } from "../mysqlcluster/validate";
import type { OperationChange } from "./facts";
import type { TypeRules } from "./typeRules";

const BLOCK = ["spec", "upgrade"] as const;

export const upgrade: TypeRules = {
  ofBlock: (change) => [...refuseImage(change), ...refuseVersion(change), ...adviseTool(change)],
  plan(act, { cluster }) {
    const lines = reviewed(act, cluster).filter(({ severity }) => severity === "plan");
    const isLook = act.spec.upgrade?.checkOnly === true;
    return [
      ...(isLook ? ["check only: nothing changes now; the upgrade would do the following:"] : []),
      ...lines.map(({ message }) => message),
    ];
  },
};

function reviewed({ spec }: MySQLOperation, cluster: MySQLCluster): readonly Problem[] {
  const { version, image } = spec.upgrade ?? {};
  const next = {
    ...cluster.spec,
    ...(version !== undefined && { version }),
    ...(image !== undefined && { image }),
  };
  return reviewChange({ ...cluster, spec: next }, cluster);
}

/** A cluster with a custom image would keep running that image, regardless of the version. */
function refuseImage({ next, facts: { cluster } }: OperationChange): readonly Problem[] {
  const { version, image } = next.spec.upgrade ?? {};
  if (cluster?.spec.image === undefined || image !== undefined) return [];
  const what = `is required, because ${cluster.metadata.name} uses the custom image ${cluster.spec.image}`;
  return [refuse([...BLOCK, "image"], what, { remedy: `Set it to an image of MySQL ${version}.` })];
}

function refuseVersion({ next, facts: { cluster } }: OperationChange): readonly Problem[] {
  if (!cluster) return [];
  return reviewed(next, cluster)
    .filter(({ severity }) => severity !== "plan")
    .map((problem) => atBlock(problem, cluster));
}

/** Moves an error to the operation's path. An error in another field keeps its path in the message. */
function atBlock(problem: Problem, { metadata }: MySQLCluster): Problem {
  const [, field = ""] = problem.path;
  if (problem.severity !== "error") return problem;
  if (field === "version" || field === "image") return { ...problem, path: [...BLOCK, field] };
  const message = `the resulting spec of ${metadata.name} would be invalid: ${formatPath(problem.path)}: ${problem.message}`;
  return { ...problem, path: [...BLOCK, "version"], message };
}

function adviseTool({ next, facts: { cluster } }: OperationChange): readonly Problem[] {
  if (!cluster || next.spec.upgrade?.checkOnly === true) return [];
  const tool = toolsByField(cluster).get("spec.version");
  return tool === undefined ? [] : [adviseManaged("spec.version", tool)];
}
