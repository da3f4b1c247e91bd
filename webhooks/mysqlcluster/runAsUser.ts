/** Validates the operating system user that MySQL runs as, which owns the files on the volume. */
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { INSTANCES_GROUP, WITNESS_GROUP, type PodTemplateGroup } from "../../api/kinds/members";
import { applyClusterDefaults, type DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { resolveGroupSpec, findReadPool } from "../../api/plan/groups";
import type { ClusterAdmissionChange } from "./rule";
import { listPodSettingsBlocks, type UserPodSettings } from "./podSettings";

/** The UID that the images use (capabilities/core/cluster/pods/security.ts). */
const MYSQL_UID = 999;

export function validateRunAsUser({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const before = previous && applyClusterDefaults(previous.spec);
  return listPodSettingsBlocks(next.spec).flatMap(({ group, settings, effectiveSettings, fieldPath }) => {
    const path = [...fieldPath, "securityContext", "runAsUser"];
    const groupExisted = before !== undefined && group !== undefined && hasGroup(before, group);
    const was = groupExisted ? getRunAsUser(resolveGroupSpec(before, group).pod) : undefined;
    return [
      ...rejectRoot(settings, path),
      ...rejectContainerUser(settings, fieldPath),
      ...rejectUserChange(getRunAsUser(effectiveSettings), was, path),
    ];
  });
}

/** A group that is not in the spec has no volumes yet. */
const hasGroup = (spec: DefaultedMySQLClusterSpec, group: PodTemplateGroup): boolean =>
  group === INSTANCES_GROUP ||
  (group === WITNESS_GROUP ? spec.witness : findReadPool(spec, group)) !== undefined;

const getRunAsUser = ({ securityContext }: Pick<UserPodSettings, "securityContext">): unknown =>
  securityContext?.["runAsUser"] ?? MYSQL_UID;

const rejectRoot = ({ securityContext }: UserPodSettings, path: FieldPath): ValidationProblem[] =>
  securityContext?.["runAsUser"] === 0
    ? [
        rejectField(path, "MySQL does not run as root", {
          got: 0,
          remedy: "Remove it, or use a non-root UID.",
        }),
      ]
    : [];

/** The init container and the volume's group ownership follow the pod-level settings. */
const rejectContainerUser = (
  { containerSecurityContext: own = {} }: UserPodSettings,
  at: FieldPath,
): ValidationProblem[] =>
  ["runAsUser", "runAsGroup"].flatMap((field) =>
    own[field] === undefined || own[field] === null
      ? []
      : [
          rejectField([...at, "containerSecurityContext", field], "must be set at the pod level", {
            got: own[field],
            remedy: "Set it in securityContext.",
          }),
        ],
  );

function rejectUserChange(now: unknown, was: unknown, path: FieldPath): ValidationProblem[] {
  if (was === undefined || now === was) return [];
  const problem = "cannot be changed after creation, because this user owns the files on the volumes";
  return [
    rejectField(path, problem, { got: `${String(was)} -> ${String(now)}`, remedy: "Revert the change." }),
  ];
}
