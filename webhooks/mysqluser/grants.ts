/** Rejects grants that exceed their scope, or would let an account bypass fencing or modify the grant tables. */
import { listGrants, type MySQLUser, type MySQLUserGrant } from "../../api/kinds/mysqluser";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import {
  findPrivilegeViolation,
  PLAIN_TABLE_PRIVILEGE,
  writesAccountDatabases,
} from "../../api/mysql/grantRules";
import { ALL_PRIVILEGES, DATABASE_PRIVILEGES, normalisePrivilegeName } from "../../api/mysql/privilegeNames";
import type { AdmissionChange } from "../common/admission";
import type { UserAdmissionFacts } from "./facts";
import { listKnownPrivileges, suggestPrivilege } from "./grantAdvice";

export function validateGrants({
  next,
}: AdmissionChange<MySQLUser, UserAdmissionFacts>): ValidationProblem[] {
  return listGrants(next.spec).flatMap((grant, i) => {
    const at: FieldPath = ["spec", "grants", i];
    return [
      ...(grant.privileges ?? []).flatMap((one) =>
        validatePrivilege(one, grant.scope, [...at, "privileges"]),
      ),
      ...validateScope(grant, [...at, "scope"]),
    ];
  });
}

function validatePrivilege(got: string, scope: string, at: FieldPath): ValidationProblem[] {
  const violation = findPrivilegeViolation(got, scope);
  if (violation === undefined) return [];
  const name = normalisePrivilegeName(got);
  if (name === PLAIN_TABLE_PRIVILEGE)
    return [
      rejectField(at, "is not allowed, because it can bypass spec.encryption", { got, remedy: "Remove it." }),
    ];
  if (violation === "unsafe")
    return [
      rejectField(at, "is not allowed, because it can bypass the fencing that prevents split brain", {
        got: name === ALL_PRIVILEGES ? `${got} on ${scope}` : got,
        remedy: "Use preset: admin.",
      }),
    ];
  const remedy = listKnownPrivileges().includes(name)
    ? 'It applies to the whole server, so remove it or grant it on "*.*".'
    : suggestPrivilege(name, DATABASE_PRIVILEGES);
  return [
    rejectField(at, "must be a privilege on a database or table", { got: `${got} on ${scope}`, remedy }),
  ];
}

function validateScope(grant: MySQLUserGrant, at: FieldPath): ValidationProblem[] {
  const remedy = "Set preset: readOnly, or choose a different scope.";
  return writesAccountDatabases(grant) ? [rejectField(at, "is reserved", { got: grant.scope, remedy })] : [];
}
