/**
 * Rewrites the RBAC rules in package.json from the declared permissions, one rule per line. Other text is
 * kept.
 */
import type { Rbac } from "../install/accounts";
import { rulesFrom, type Rule } from "../install/rules";
import type { DeclaredRights } from "./rbac";

export function withRules(text: string, { controller, admission }: DeclaredRights): string {
  const rules: Rbac = { rbac: rulesFrom(controller), rbacAdmission: rulesFrom(admission) };
  return Object.entries(rules).reduce((all, [name, list]) => {
    const block = new RegExp(`(\n    "${name}": \\[)[^]*?(\n    \\])`);
    return all.replace(
      block,
      (_, head: string, end: string) => `${head}${linesOf(list as Rbac["rbac"])}${end}`,
    );
  }, text);
}

const linesOf = (rules: readonly Rule[]): string =>
  rules.map((rule) => `\n      ${inOneLine(rule)}`).join(",");

/** Matches the formatter's style: `{ "verbs": ["get", "list"] }`. */
const inOneLine = (rule: Rule): string =>
  JSON.stringify(rule, undefined, 1)
    .replace(/\n\s*/g, " ")
    .replace(/\[ | \]/g, (bracket) => bracket.trim());
