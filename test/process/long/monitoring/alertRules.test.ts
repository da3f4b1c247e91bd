/**
 * Uses Debian's `promtool` to check that each alert fires for its cause and none fires on a healthy cluster.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CLUSTER_ALERTS } from "../../../../capabilities/monitoring/rules/clusters";
import {
  buildClusterRuleGroups,
  buildInstallationRuleGroups,
} from "../../../../capabilities/monitoring/rules/groups";
import { INSTALLATION_ALERTS } from "../../../../capabilities/monitoring/rules/installation";
import {
  ALERT_SCENARIOS,
  formatLabels,
  HEALTHY_METRIC_SERIES,
  type AlertScenario,
} from "../../../kit/monitoring/alertScenarios";
import { installMonitoringPackages, buildMonitoringCommand } from "../../../kit/monitoring/packages";

const ALERTS = [...CLUSTER_ALERTS, ...INSTALLATION_ALERTS].map(({ name }) => name);
const folder = mkdtempSync(join(tmpdir(), "porpoise-alerts-"));

beforeAll(installMonitoringPackages);
afterAll(() => rmSync(folder, { recursive: true }));

function promtool(...args: readonly string[]): string {
  const [program, ...leading] = buildMonitoringCommand("promtool");
  return execFileSync(program, [...leading, ...args], { cwd: folder, encoding: "utf8", stdio: "pipe" });
}

/** Checks the rules for all clusters and the rules scoped to one cluster. */
test.each([
  ["all.yaml", undefined],
  ["one.yaml", { namespace: "retail", cluster: "shop" }],
])("promtool accepts the alert rules in %s", (file, scope) => {
  writeFileSync(
    join(folder, file),
    dump({ groups: [...buildClusterRuleGroups(scope), ...buildInstallationRuleGroups()] }),
  );
  expect(promtool("check", "rules", file)).toContain("SUCCESS");
});

/** Samples are 30 seconds apart, or five minutes for scenarios that last days. */
const SAMPLE_INTERVAL_SECONDS = { short: 30, long: 300 } as const;
type ScenarioLength = keyof typeof SAMPLE_INTERVAL_SECONDS;

const parseSeconds = (time: string): number => Number.parseInt(time, 10) * (time.endsWith("h") ? 3_600 : 60);
const classifyDuration = (after: string): ScenarioLength =>
  parseSeconds(after) > 3 * 3_600 ? "long" : "short";
const buildFiringQuery = (name: string): string =>
  `count(ALERTS{alertname=~"${name}",alertstate="firing"}) > bool 0`;

/** Builds a `promtool` test case that checks whether the alert is firing at time `after`. */
function buildRuleTest(
  name: string,
  { series, firingAfter, suppressedAlert }: AlertScenario,
  shouldFire: boolean,
) {
  const seconds = SAMPLE_INTERVAL_SECONDS[classifyDuration(firingAfter)];
  const samples = String(Math.ceil(parseSeconds(firingAfter) / seconds) + 1);
  return {
    name,
    interval: `${seconds}s`,
    input_series: Object.entries({ ...HEALTHY_METRIC_SERIES, ...series }).map(([one, values]) => ({
      series: one,
      values: values.replaceAll("#", samples).replace("~", String(seconds)),
    })),
    promql_expr_test: [
      {
        expr: buildFiringQuery(shouldFire ? name : ".*"),
        eval_time: firingAfter,
        exp_samples: shouldFire ? [{ labels: "{}", value: 1 }] : [],
      },
      ...(suppressedAlert === undefined
        ? []
        : [{ expr: buildFiringQuery(suppressedAlert), eval_time: firingAfter, exp_samples: [] }]),
    ],
  };
}

test("every alert has a test scenario", () =>
  expect(Object.keys(ALERT_SCENARIOS).sort()).toEqual([...ALERTS].sort()));

test("PorpoiseReplicationStopped fires when only the agent reports a stopped applier, unless a retry succeeds", () => {
  const buildCase = (values: string, shouldFire: boolean) =>
    buildRuleTest(
      "PorpoiseReplicationStopped",
      { series: { [`porpoise_applier_stopped${formatLabels(1)}`]: values }, firingAfter: "10m" },
      shouldFire,
    );
  const tests = [buildCase("0x10 1x#", true), buildCase("0x10 1x4 0 1x#", false)];
  writeFileSync(join(folder, "applier-rules.yaml"), dump({ groups: buildClusterRuleGroups() }));
  const suite = { rule_files: ["applier-rules.yaml"], evaluation_interval: "30s", tests };
  writeFileSync(join(folder, "applier.yaml"), dump(suite, { lineWidth: -1 }));
  expect(promtool("test", "rules", "applier.yaml")).toContain("SUCCESS");
});

test.each(["short", "long"] as const)(
  "alerts fire for their cause and not on a healthy cluster (%s scenarios)",
  (scenarioLength) => {
    const quiet = scenarioLength === "short" ? ["10m", "2h"] : ["30h"];
    const tests = [
      ...quiet.map((firingAfter) => buildRuleTest("healthy cluster", { series: {}, firingAfter }, false)),
      ...Object.entries(ALERT_SCENARIOS)
        .filter(([, { firingAfter }]) => classifyDuration(firingAfter) === scenarioLength)
        .map(([name, cause]) => buildRuleTest(name, cause, true)),
    ];
    const rules = {
      rule_files: ["one.yaml"],
      evaluation_interval: `${SAMPLE_INTERVAL_SECONDS[scenarioLength]}s`,
      tests,
    };
    writeFileSync(join(folder, `${scenarioLength}.yaml`), dump(rules, { lineWidth: -1 }));
    expect(promtool("test", "rules", `${scenarioLength}.yaml`)).toContain("SUCCESS");
  },
);
