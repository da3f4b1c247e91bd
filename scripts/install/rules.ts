/** Converts the permissions that the code declares (api/kinds/rights.ts) into RBAC rules. */
import { VERBS, type Right, type Verb } from "../../api/kinds/rights";
import { pathOf } from "../../kube/client";

export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}

/** Returns "" for the core API group. */
export const groupOf = ({ apiVersion }: Pick<Right, "apiVersion">): string =>
  apiVersion.includes("/") ? (apiVersion.split("/")[0] ?? "") : "";

/** Returns the resource and subresource as RBAC names them, for example "endpointslices/restricted". */
export function resourceOf({ apiVersion, part }: Pick<Right, "apiVersion" | "part">, kind: string): string {
  const plural = pathOf({ apiVersion, kind }).split("/").at(-1) ?? "";
  return part === undefined ? plural : `${plural}/${part}`;
}

/** Merges all permissions on a kind, and combines kinds with the same verbs into one rule. */
export function rulesFrom(rights: readonly Right[]): readonly Rule[] {
  const verbs = new Map<string, Set<Verb>>();
  for (const right of rights)
    for (const kind of right.kinds) {
      const key = JSON.stringify([groupOf(right), right.names?.join() ?? "", resourceOf(right, kind)]);
      verbs.set(key, new Set([...(verbs.get(key) ?? []), ...right.verbs]));
    }
  const rules = new Map<string, Rule>();
  for (const [key, all] of [...verbs].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const [group, names, resource] = JSON.parse(key) as [string, string, string];
    const rule = {
      apiGroups: [group],
      resources: [],
      ...(names !== "" && { resourceNames: names.split(",") }),
      verbs: VERBS.filter((verb) => all.has(verb)),
    };
    const { resources } = rules.get(JSON.stringify(rule)) ?? rule;
    rules.set(JSON.stringify(rule), { ...rule, resources: [...resources, resource] });
  }
  return [...rules.values()];
}
