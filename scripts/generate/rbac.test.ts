import { expect, test } from "vitest";
import type { RbacPermission } from "../../api/kinds/permissions";
import { buildRbacRules } from "../../cli/install/rbacRules";
import { updatePackageJsonRbac } from "./packageRules";
import { renderRbacPage } from "./rbac";

const pods = { apiVersion: "v1", kinds: ["Pod"], verbs: ["get"], reason: "looks at them" } as const;
const permissions: readonly RbacPermission[] = [
  pods,
  { ...pods, verbs: ["delete"], reason: "restarts them" },
  { ...pods, kinds: ["Secret"], verbs: ["delete", "get"] },
  { ...pods, kinds: ["Secret"], names: ["own"] },
  {
    apiVersion: "porpoise.dev/v1",
    kinds: ["MySQLUser"],
    subresource: "status",
    verbs: ["patch"],
    reason: "says so",
  },
];
const RULES = [
  { apiGroups: [""], resources: ["pods", "secrets"], verbs: ["get", "delete"] },
  { apiGroups: [""], resources: ["secrets"], resourceNames: ["own"], verbs: ["get"] },
  { apiGroups: ["porpoise.dev"], resources: ["mysqlusers/status"], verbs: ["patch"] },
];

test("merges permissions on one kind into one rule, and combines kinds with the same verbs", () => {
  expect(buildRbacRules(permissions)).toEqual(RULES);
});

test("the RBAC page lists each permission with its purpose, grouped by resource", () => {
  const page = renderRbacPage({ controller: permissions, admission: [] });
  expect(page).toContain("| core | pods | get | looks at them |\n| core | pods | delete | restarts them |");
  expect(page).toContain("| core, in pepr-system | secrets named own | get | looks at them |");
});

test("the RBAC page lists the purposes of equal rules in one row", () => {
  const page = renderRbacPage({ controller: [pods, { ...pods, reason: "counts them" }], admission: [] });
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
  const after = updatePackageJsonRbac(before, { controller: permissions, admission: [pods] });
  expect(JSON.parse(after)).toEqual({
    pepr: { rbac: RULES, rbacAdmission: buildRbacRules([pods]) },
    scripts: { rbac: [] },
  });
  expect(after).toContain(`
      { "apiGroups": [""], "resources": ["pods", "secrets"], "verbs": ["get", "delete"] },
`);
});
