/** Tests how grants combine. test/process/long/accounts/grantSemantics.test.ts checks the result against MySQL. */
import { expect, test } from "vitest";
import type { DesiredGrant } from "../wire/users";
import { haveOverlappingGrantPatterns, resolvePrivileges } from "./privileges";

const grant = (scope: string, ...privileges: string[]): DesiredGrant => ({ scope, privileges });

const CASES: {
  title: string;
  grants: DesiredGrant[];
  databases?: string[];
  expectedByScope: Record<string, string>;
}[] = [
  {
    title: "gives a named database the privileges of a matching pattern as well",
    grants: [
      { scope: "tenant_%.*", preset: "readOnly" },
      grant("tenant_a.*", "INSERT"),
      grant("b.*", "DROP"),
    ],
    expectedByScope: {
      "`tenant\\_%`.*": "SELECT,SHOW VIEW",
      "`tenant\\_a`.*": "SELECT,SHOW VIEW,INSERT",
      "`b`.*": "DROP",
    },
  },
  {
    title: "gives a narrower pattern the privileges of a wider one, in any order",
    grants: [grant("ab%.*", "INSERT"), grant("a%.*", "SELECT")],
    expectedByScope: { "`ab%`.*": "INSERT,SELECT", "`a%`.*": "SELECT" },
  },
  {
    title: "resolves overlapping patterns for each database that matches both",
    grants: [grant("a%.*", "SELECT"), grant("%z.*", "INSERT")],
    databases: ["a", "z", "a_z", "other"],
    expectedByScope: { "`a%`.*": "SELECT", "`%z`.*": "INSERT", "`a\\_z`.*": "SELECT,INSERT" },
  },
  {
    title: "resolves patterns with the same prefix, between which MySQL chooses arbitrarily",
    grants: [grant("a%.*", "SELECT"), grant("a%z.*", "INSERT")],
    databases: ["a1", "a1z"],
    expectedByScope: { "`a%`.*": "SELECT", "`a%z`.*": "SELECT,INSERT", "`a1z`.*": "SELECT,INSERT" },
  },
  {
    title: "excludes the grant tables from global write privileges",
    grants: [{ scope: "*.*", preset: "readWrite" }, grant("shop.*", "CREATE")],
    expectedByScope: {
      "*.*": "SELECT,SHOW VIEW",
      "`%`.*": "INSERT,UPDATE,DELETE,EXECUTE,CREATE TEMPORARY TABLES,LOCK TABLES",
      "`shop`.*": "CREATE,INSERT,UPDATE,DELETE,EXECUTE,CREATE TEMPORARY TABLES,LOCK TABLES",
      "`mysql`.*": "SELECT,SHOW VIEW,EXECUTE,CREATE TEMPORARY TABLES,LOCK TABLES",
      "`porpoise`.*": "SELECT,SHOW VIEW,EXECUTE,CREATE TEMPORARY TABLES,LOCK TABLES",
    },
  },
  {
    title: "always gives the mysql and porpoise databases their own entries",
    grants: [grant("*.*", "INSERT", "PROCESS")],
    expectedByScope: {
      "*.*": "PROCESS",
      "`%`.*": "INSERT",
      "`mysql`.*": "SHOW VIEW",
      "`porpoise`.*": "SHOW VIEW",
    },
  },
  {
    title: "keeps an administrator's privileges global, where tools look for them",
    grants: [grant("*.*", "INSERT", "REPLICATION SLAVE")],
    expectedByScope: { "*.*": "INSERT,REPLICATION SLAVE" },
  },
  {
    title: "keeps privileges with the grant option global",
    grants: [{ scope: "*.*", privileges: ["INSERT"], grantOption: true }],
    expectedByScope: { "*.*": "INSERT,GRANT OPTION" },
  },
  {
    title: "does not merge table and global privileges, which MySQL combines itself",
    grants: [grant("*.*", "PROCESS"), grant("a%.*", "SELECT"), grant("ab.t", "INSERT")],
    expectedByScope: { "*.*": "PROCESS", "`a%`.*": "SELECT", "`ab`.`t`": "INSERT" },
  },
];

test.each(CASES)("$title", ({ grants, databases, expectedByScope }) => {
  const { privileges } = resolvePrivileges(grants, { ...(databases && { databases }) });
  expect(Object.fromEntries([...privileges].map(([scope, names]) => [scope, [...names].join()]))).toEqual(
    expectedByScope,
  );
  expect(haveOverlappingGrantPatterns(grants)).toBe(databases !== undefined);
});

test("treats names literally and merges nothing with partial_revokes", () => {
  const { privileges } = resolvePrivileges([grant("a%.*", "SELECT"), grant("ab.*", "INSERT")], {
    partialRevokes: true,
  });
  expect([...privileges].map(([scope, names]) => [scope, [...names]])).toEqual([
    ["`a%`.*", ["SELECT"]],
    ["`ab`.*", ["INSERT"]],
  ]);
});

test("keeps privileges global when roles are involved, because another grant can hide a pattern", () => {
  const { privileges } = resolvePrivileges([grant("*.*", "INSERT")], { usesRoles: true });
  expect([...privileges.keys()]).toEqual(["*.*"]);
});
