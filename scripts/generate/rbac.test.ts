import { expect, test } from "vitest";
import type { RbacPermission } from "../../api/kinds/permissions";
import { buildRbacRules } from "../../cli/install/rbacRules";
import { updatePackageJsonRbac } from "./packageRules";
import { renderRbacPage } from "./rbac";

const pods = { apiVersion: "v1", kinds: ["Pod"], verbs: ["get"], why: "looks at them" } as const;
const rights: readonly RbacPermission[] = [
  pods,
  { ...pods, verbs: ["delete"], why: "restarts them" },
  { ...pods, kinds: ["Secret"], verbs: ["delete", "get"] },
  { ...pods, kinds: ["Secret"], names: ["own"] },
  { apiVersion: "porpoise.dev/v1", kinds: ["MySQLUser"], part: "status", verbs: ["patch"], why: "says so" },
];
const RULES = [
  { apiGroups: [""], resources: ["pods", "secrets"], verbs: ["get", "delete"] },
  { apiGroups: [""], resources: ["secrets"], resourceNames: ["own"], verbs: ["get"] },
  { apiGroups: ["porpoise.dev"], resources: ["mysqlusers/status"], verbs: ["patch"] },
];

test("merges permissions on one kind into one rule, and combines kinds with the same verbs", () => {
  expect(buildRbacRules(rights)).toEqual(RULES);
});

test("the RBAC page lists each permission with its purpose, grouped by resource", () => {
  const page = renderRbacPage({ controller: rights, admission: [] });
  expect(page).toContain("| core | pods | get | looks at them |\n| core | pods | delete | restarts them |");
  expect(page).toContain("| core, in pepr-system | secrets named own | get | looks at them |");
});

test("the RBAC page lists the purposes of equal rules in one row", () => {
  const page = renderRbacPage({ controller: [pods, { ...pods, why: "counts them" }], admission: [] });
  expect(page).toContain("| core | pods | get | looks at them<br>counts them |");
});

test("writes one RBAC rule per line into package.json and keeps its other text", () => {
  const before = `{
  "pepr": {
    "rbac": [
      { "old": [] }
    ],
    "rbacAdmission": [
    ]
  },
  "scripts": { "rbac": [] }
}`;
  const after = updatePackageJsonRbac(before, { controller: rights, admission: [pods] });
  expect(JSON.parse(after)).toEqual({
    pepr: { rbac: RULES, rbacAdmission: buildRbacRules([pods]) },
    scripts: { rbac: [] },
  });
  expect(after).toContain(`
      { "apiGroups": [""], "resources": ["pods", "secrets"], "verbs": ["get", "delete"] },
`);
});
