import { expect, test } from "vitest";
import { resolvePrivileges } from "../../../api/plan/privileges";
import { findPrivilegeViolation, listPermittedGrants } from "../../../api/mysql/grantRules";

test.each([
  ["ROLE_ADMIN", "mine.*", "outOfScope"],
  ["role  admin", "mine.t", "outOfScope"],
  ["PROCESS", "%.*", "outOfScope"],
  ["SELCT", "mine.*", "outOfScope"],
  ["SYSTEM_VARIABLES__ADMIN", "*.*", "unsafe"],
  ["connection _admin_", "*.*", "unsafe"],
  ["super_", "*.*", "unsafe"],
  ["all__privileges", "*.*", "unsafe"],
  ["all privileges", "mine.*", undefined],
  ["create__view ", "mine.*", undefined],
  ["ROLE_ADMIN", "*.*", undefined],
])("classifies %s on %s as %s", (privilege, scope, expected) => {
  expect(findPrivilegeViolation(privilege, scope)).toBe(expected);
});

const GRANTS = [
  { scope: "mine.*", privileges: ["SELECT, ROLE_ADMIN", "CONNECTION__ADMIN"] },
  { scope: "`mysql`.*", privileges: ["INSERT"] },
  { scope: "*.*", privileges: ["PROCESS", "GRANT OPTION"] },
  { scope: "*.*", privileges: ["BACKUP_ADMIN"] },
];

test.each([
  { isTenant: false, global: ["PROCESS", "GRANT OPTION"], dynamic: ["BACKUP_ADMIN"] },
  { isTenant: true, global: ["PROCESS"], dynamic: [] },
])("grants only what admission would accept, with isTenant $isTenant", ({ isTenant, global, dynamic }) => {
  const { privileges, dynamicPrivileges } = resolvePrivileges(
    listPermittedGrants({ grants: GRANTS }, { isTenant }),
  );
  expect([...privileges].map(([scope, names]) => [scope, [...names]])).toEqual([
    ["`mine`.*", ["SELECT"]],
    ["*.*", global],
  ]);
  expect([...dynamicPrivileges.keys()]).toEqual(dynamic);
});
