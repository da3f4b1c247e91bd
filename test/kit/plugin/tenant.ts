import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import type { RbacRule } from "../../../cli/install/rbacRules";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";

/** Returns true if the role in examples/policies/tenant.yaml allows the request. */
export function isAllowedForTenant(verb: string, resource: string): boolean {
  const text = readFileSync(join(CHECKOUT_ROOT, "examples/policies/tenant.yaml"), "utf8");
  const rules = (loadAll(text) as { readonly rules?: readonly RbacRule[] }[]).flatMap(
    (one) => one.rules ?? [],
  );
  const [group = "", name = ""] = resource.startsWith("porpoise.dev/") ? resource.split("/") : ["", resource];
  return rules.some(
    ({ apiGroups, resources, verbs }) =>
      apiGroups.includes(group) && resources.includes(name) && verbs.includes(verb),
  );
}
