/** Validates the operating system user that MySQL runs as, which owns the files on the volume. */
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { VOTERS, WITNESS, type GroupName } from "../../api/kinds/members";
import { withDefaults, type DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { groupSpec, poolOf } from "../../api/plan/groups";
import type { Change } from "./rule";
import { writtenPods, type Pod } from "./writtenPods";

/** The UID that the images use (capabilities/cluster/pods/security.ts). */
const MYSQL_UID = 999;

export function validateUsers({ next, previous }: Change): Problem[] {
  const before = previous && withDefaults(previous.spec);
  return writtenPods(next.spec).flatMap(({ group, own, whole, at }) => {
    const path = [...at, "securityContext", "runAsUser"];
    const hadOne = before !== undefined && group !== undefined && specHas(before, group);
    const was = hadOne ? userOf(groupSpec(before, group).pod) : undefined;
    return [...ofRoot(own, path), ...ofContainer(own, at), ...changed(userOf(whole), was, path)];
  });
}

/** A group that is not in the spec has no volumes yet. */
const specHas = (spec: DefaultedMySQLClusterSpec, group: GroupName): boolean =>
  group === VOTERS || (group === WITNESS ? spec.witness : poolOf(spec, group)) !== undefined;

const userOf = ({ securityContext }: Pick<Pod, "securityContext">): unknown =>
  securityContext?.["runAsUser"] ?? MYSQL_UID;

const ofRoot = ({ securityContext }: Pod, path: Path): Problem[] =>
  securityContext?.["runAsUser"] === 0
    ? [refuse(path, "MySQL does not run as root", { got: 0, remedy: "Remove it, or use a non-root UID." })]
    : [];

/** The init container and the volume's group ownership follow the pod-level settings. */
const ofContainer = ({ containerSecurityContext: own = {} }: Pod, at: Path): Problem[] =>
  ["runAsUser", "runAsGroup"].flatMap((field) =>
    own[field] === undefined || own[field] === null
      ? []
      : [
          refuse([...at, "containerSecurityContext", field], "must be set at the pod level", {
            got: own[field],
            remedy: "Set it in securityContext.",
          }),
        ],
  );

function changed(now: unknown, was: unknown, path: Path): Problem[] {
  if (was === undefined || now === was) return [];
  const what = "cannot be changed after creation, because this user owns the files on the volumes";
  return [refuse(path, what, { got: `${String(was)} -> ${String(now)}`, remedy: "Revert the change." })];
}
