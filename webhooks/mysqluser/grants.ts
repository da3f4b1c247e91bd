/** Rejects grants that would let an account bypass fencing or modify the grant tables. */
import type { MySQLUser, MySQLUserSpec } from "../../api/kinds/mysqluser";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { OF_ACCOUNTS, reaches } from "../../api/mysql/scopes";
import type { Change } from "../common/admission";
import type { UserFacts } from "./facts";

type Grant = NonNullable<MySQLUserSpec["grants"]>[number];

/**
 * SUPER and the privileges that it was split into. Each can bypass or disable super_read_only or
 * offline_mode, or write without binary logging (I1, I5).
 */
const REFUSED = [
  /^SUPER$/,
  /^SYSTEM_USER$/,
  /^SHUTDOWN$/,
  /_VARIABLES_ADMIN$/,
  /^BINLOG_ADMIN$/,
  /^CONNECTION_ADMIN$/,
  /^CLONE_ADMIN$/,
  /^REPLICATION_SLAVE_ADMIN$/,
  /^GROUP_REPLICATION_/,
];
/**
 * These are equally dangerous. Without the redo log, a crash loses acknowledged commits, and FILE exposes the
 * agents' passwords.
 */
const KIN = [/^INNODB_REDO_LOG_ENABLE$/, /^FILE$/];
const ALL = /^ALL(_PRIVILEGES)?$/;
const EVERYTHING = "*.*";

const HARMLESS = /^(SELECT|SHOW_VIEW|USAGE)$/;

export function validateGrants({ next }: Change<MySQLUser, UserFacts>): Problem[] {
  return (next.spec.grants ?? []).flatMap((grant, i) => {
    const at: Path = ["spec", "grants", i];
    return [...validatePrivileges(grant, at), ...validateScope(grant, at)];
  });
}

function validatePrivileges({ scope, privileges = [] }: Grant, at: Path): Problem[] {
  return privileges
    .filter((privilege) => isRefused(privilege, scope))
    .map((got) =>
      refuse(
        [...at, "privileges"],
        "is not allowed, because it can bypass the fencing that prevents split brain",
        {
          got: ALL.test(canonical(got)) ? `${got} on ${scope}` : got,
          remedy: "Use preset: admin.",
        },
      ),
    );
}

function isRefused(privilege: string, scope: string): boolean {
  const name = canonical(privilege);
  return [...REFUSED, ...KIN].some((one) => one.test(name)) || (ALL.test(name) && scope === EVERYTHING);
}

function validateScope({ scope, privileges, preset }: Grant, at: Path): Problem[] {
  const harmless = preset === "readOnly" || privileges?.every((one) => HARMLESS.test(canonical(one)));
  if (scope === EVERYTHING || harmless === true || !OF_ACCOUNTS.some((name) => reaches(scope, name)))
    return [];
  return [
    refuse([...at, "scope"], "is reserved", {
      got: scope,
      remedy: "Set preset: readOnly, or choose a different scope.",
    }),
  ];
}

const canonical = (privilege: string): string => privilege.trim().replace(/\s+/g, "_").toUpperCase();
