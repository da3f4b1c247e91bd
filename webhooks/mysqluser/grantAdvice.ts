/**
 * Advice on grants that MySQL rejects, or that do not cover what their author meant.
 * test/process/long/core/admissionAdvice.test.ts compares it with real servers.
 */
import { distance as computeEditDistance } from "fastest-levenshtein";
import { listGrants, type MySQLUserGrant, type MySQLUserSpec } from "../../api/kinds/mysqluser";
import { createAdvice, type ValidationProblem } from "../../api/kinds/problem";
import { STATIC_PRIVILEGES, TABLE_PRIVILEGES } from "../../api/mysql/privilegeNames";
import { parseGrantScope } from "../../api/mysql/scopes";
import { findClosestSpelling } from "../../api/mysql/suggestion";
import { ALL_VOCABULARIES, getServerVocabulary } from "../../api/mysql/vocabulary";
import { expandPrivilege } from "../../api/plan/privileges";

/** Without the cluster's version, the privileges of every series count as known. */
export function listKnownPrivileges(version?: string | number): string[] {
  const vocabularies = version === undefined ? ALL_VOCABULARIES : [getServerVocabulary(version)];
  return [...STATIC_PRIVILEGES, ...vocabularies.flatMap(({ dynamicPrivileges }) => dynamicPrivileges)];
}

/** Returns the remedy for a privilege that is not among the `known` ones. */
export function suggestPrivilege(name: string, known: readonly string[]): string {
  // A short word is close to unrelated privileges, as READ is to RELOAD.
  const similar = known.filter((one) => computeEditDistance(name, one) <= name.length / 3);
  const closest = findClosestSpelling(name, similar);
  return closest === undefined ? "Use a name from SHOW PRIVILEGES, or a preset." : `Use ${closest}.`;
}

export function warnIneffectiveGrants(
  spec: Pick<MySQLUserSpec, "grants">,
  version?: string | number,
): ValidationProblem[] {
  const known = listKnownPrivileges(version);
  return listGrants(spec).flatMap((grant, i) => {
    const scope = parseGrantScope(grant.scope);
    const names = (grant.privileges ?? []).flatMap((name) => expandPrivilege(name, scope));
    const problems = [
      describeScope(grant, names),
      ...names.map((name) => describePrivilege(name, grant.scope, known)),
    ];
    return problems.flatMap((text) => (text === undefined ? [] : createAdvice(["spec", "grants", i], text)));
  });
}

function describePrivilege(name: string, scope: string, known: readonly string[]): string | undefined {
  if (name === "PROXY") return "MySQL grants PROXY on an account, which a scope cannot name. Remove it.";
  if (!known.includes(name))
    return `the cluster's MySQL rejects the privilege ${name}, unless a plugin or a later patch release defines it. ${suggestPrivilege(name, known)}`;
  return parseGrantScope(scope).level === "table" && !TABLE_PRIVILEGES.includes(name)
    ? `MySQL rejects ${name} on the table ${scope}. Grant it on ${scope.split(".")[0]}.*.`
    : undefined;
}

/** A few tables allow more, such as DROP for TRUNCATE TABLE. */
const PERFORMANCE_SCHEMA_PRIVILEGES = ["SELECT", "UPDATE"];

function describeScope({ scope, preset }: MySQLUserGrant, names: readonly string[]): string | undefined {
  const [database = "", table = ""] = scope.split(".");
  if ([database, table].some((name) => /^[\s"']|[\s"']$|,/.test(name)))
    return `the quotes, commas or spaces in the scope ${scope} become part of the name. Give one name without them.`;
  if (database.toLowerCase() === "information_schema")
    return `a grant on ${scope} fails or has no effect, because access follows the account's other privileges. Remove it.`;
  if (table === "*") return undefined;
  if (/%|\\_/.test(scope))
    return `MySQL takes ${scope} literally, because only a grant on a database can be a pattern. Name each table, or use ${database}.*.`;
  const isAllowed =
    preset === undefined && names.every((name) => PERFORMANCE_SCHEMA_PRIVILEGES.includes(name));
  return database === "performance_schema" && !isAllowed
    ? `MySQL rejects presets and most privileges on ${scope}. Use privileges: [SELECT].`
    : undefined;
}
