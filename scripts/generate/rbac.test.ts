import { expect, test } from "vitest";
import type { Right } from "../../api/kinds/rights";
import { rulesFrom } from "../install/rules";
import { withRules } from "./packageRules";
import { rbacPage } from "./rbac";

const pods = { apiVersion: "v1", kinds: ["Pod"], verbs: ["get"], why: "looks at them" } as const;
const rights: readonly Right[] = [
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
  expect(rulesFrom(rights)).toEqual(RULES);
});

test("the RBAC page lists each permission with its purpose, grouped by resource", () => {
  const page = rbacPage({ controller: rights, admission: [] });
  expect(page).toContain("| core | pods | get | looks at them |\n| core | pods | delete | restarts them |");
  expect(page).toContain("| core, in pepr-system | secrets named own | get | looks at them |");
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
  const after = withRules(before, { controller: rights, admission: [pods] });
  expect(JSON.parse(after)).toEqual({
    pepr: { rbac: RULES, rbacAdmission: rulesFrom([pods]) },
    scripts: { rbac: [] },
  });
  expect(after).toContain(`
      { "apiGroups": [""], "resources": ["pods", "secrets"], "verbs": ["get", "delete"] },
`);
});
