/**
 * Rewrites the RBAC rules in package.json from the declared permissions, one rule per line. Other text is
 * kept.
 */
import type { OperatorRbacRules } from "../../cli/install/serviceAccounts";
import { buildRbacRules, type RbacRule } from "../../cli/install/rbacRules";
import type { DeclaredPermissions } from "./rbac";

export function updatePackageJsonRbac(text: string, { controller, admission }: DeclaredPermissions): string {
  const rules: OperatorRbacRules = {
    rbac: buildRbacRules(controller),
    rbacAdmission: buildRbacRules(admission),
  };
  return Object.entries(rules).reduce((all, [name, list]) => {
    const block = new RegExp(`(\n    "${name}": \\[)[^]*?(\n    \\])`);
    return all.replace(
      block,
      (_, head: string, end: string) => `${head}${formatRules(list as OperatorRbacRules["rbac"])}${end}`,
    );
  }, text);
}

const formatRules = (rules: readonly RbacRule[]): string =>
  rules.map((rule) => `\n      ${formatRule(rule)}`).join(",");

/** Matches the formatter's style: `{ "verbs": ["get", "list"] }`. */
const formatRule = (rule: RbacRule): string =>
  JSON.stringify(rule, undefined, 1)
    .replace(/\n\s*/g, " ")
    .replace(/\[ | \]/g, (bracket) => bracket.trim());
