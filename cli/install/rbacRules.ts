/** Converts the permissions that the code declares (api/kinds/permissions.ts) into RBAC rules. */
import { RBAC_VERBS, type RbacPermission, type RbacVerb } from "../../api/kinds/permissions";
import { buildKubeApiPath } from "../../lib/kube/client";

export interface RbacRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}

/** Returns "" for the core API group. */
export const getApiGroup = ({ apiVersion }: Pick<RbacPermission, "apiVersion">): string =>
  apiVersion.includes("/") ? (apiVersion.split("/")[0] ?? "") : "";

/** Returns the resource and subresource as RBAC names them, for example "endpointslices/restricted". */
export function getRbacResourceName(
  { apiVersion, subresource }: Pick<RbacPermission, "apiVersion" | "subresource">,
  kind: string,
): string {
  const plural = buildKubeApiPath({ apiVersion, kind }).split("/").at(-1) ?? "";
  return subresource === undefined ? plural : `${plural}/${subresource}`;
}

/** Merges all permissions on a kind, and combines kinds with the same verbs into one rule. */
export function buildRbacRules(permissions: readonly RbacPermission[]): readonly RbacRule[] {
  const verbs = new Map<string, Set<RbacVerb>>();
  for (const permission of permissions)
    for (const kind of permission.kinds) {
      const key = JSON.stringify([
        getApiGroup(permission),
        permission.names?.join() ?? "",
        getRbacResourceName(permission, kind),
      ]);
      verbs.set(key, new Set([...(verbs.get(key) ?? []), ...permission.verbs]));
    }
  const rules = new Map<string, RbacRule>();
  for (const [key, all] of [...verbs].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const [group, names, resource] = JSON.parse(key) as [string, string, string];
    const rule = {
      apiGroups: [group],
      resources: [],
      ...(names !== "" && { resourceNames: names.split(",") }),
      verbs: RBAC_VERBS.filter((verb) => all.has(verb)),
    };
    const { resources } = rules.get(JSON.stringify(rule)) ?? rule;
    rules.set(JSON.stringify(rule), { ...rule, resources: [...resources, resource] });
  }
  return [...rules.values()];
}
