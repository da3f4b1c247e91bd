/**
 * Uses Debian's `promtool` to check that each alert fires for its cause and none fires on a healthy cluster.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CLUSTER_ALERTS } from "../../../capabilities/monitoring/rules/clusters";
import { clusterGroups, installationGroups } from "../../../capabilities/monitoring/rules/groups";
import { INSTALLATION_ALERTS } from "../../../capabilities/monitoring/rules/installation";
import { CAUSES, QUIET, type Cause } from "../../../testkit/monitoring/causes";
import { installMonitoring, monitoringProgram } from "../../../testkit/monitoring/packages";

const ALERTS = [...CLUSTER_ALERTS, ...INSTALLATION_ALERTS].map(({ name }) => name);
const folder = mkdtempSync(join(tmpdir(), "porpoise-alerts-"));

beforeAll(installMonitoring);
afterAll(() => rmSync(folder, { recursive: true }));

function promtool(...words: readonly string[]): string {
  const [program, ...leading] = monitoringProgram("promtool");
  return execFileSync(program, [...leading, ...words], { cwd: folder, encoding: "utf8", stdio: "pipe" });
}

/** Checks the rules for all clusters and the rules scoped to one cluster. */
test.each([
  ["all.yaml", undefined],
  ["one.yaml", { namespace: "retail", cluster: "shop" }],
])("promtool accepts the alert rules in %s", (file, scope) => {
  writeFileSync(join(folder, file), dump({ groups: [...clusterGroups(scope), ...installationGroups()] }));
  expect(promtool("check", "rules", file)).toContain("SUCCESS");
});

/** Samples are 30 seconds apart, or five minutes for scenarios that last days. */
const STEPS = { short: 30, long: 300 } as const;
type Pace = keyof typeof STEPS;

const secondsOf = (time: string): number => Number.parseInt(time, 10) * (time.endsWith("h") ? 3_600 : 60);
const paceOf = (after: string): Pace => (secondsOf(after) > 3 * 3_600 ? "long" : "short");
const woken = (name: string): string => `count(ALERTS{alertname=~"${name}",alertstate="firing"}) > bool 0`;

/** Builds a `promtool` test case that checks whether the alert is firing at time `after`. */
function scene(name: string, { series, after, spares }: Cause, isWoken: boolean) {
  const seconds = STEPS[paceOf(after)];
  const samples = String(Math.ceil(secondsOf(after) / seconds) + 1);
  return {
    name,
    interval: `${seconds}s`,
    input_series: Object.entries({ ...QUIET, ...series }).map(([one, values]) => ({
      series: one,
      values: values.replaceAll("#", samples).replace("~", String(seconds)),
    })),
    promql_expr_test: [
      {
        expr: woken(isWoken ? name : ".*"),
        eval_time: after,
        exp_samples: isWoken ? [{ labels: "{}", value: 1 }] : [],
      },
      ...(spares === undefined ? [] : [{ expr: woken(spares), eval_time: after, exp_samples: [] }]),
    ],
  };
}

test("every alert has a test scenario", () => expect(Object.keys(CAUSES).sort()).toEqual([...ALERTS].sort()));

test.each(["short", "long"] as const)(
  "alerts fire for their cause and not on a healthy cluster (%s scenarios)",
  (pace) => {
    const quiet = pace === "short" ? ["10m", "2h"] : ["30h"];
    const tests = [
      ...quiet.map((after) => scene("healthy cluster", { series: {}, after }, false)),
      ...Object.entries(CAUSES)
        .filter(([, { after }]) => paceOf(after) === pace)
        .map(([name, cause]) => scene(name, cause, true)),
    ];
    const rules = { rule_files: ["one.yaml"], evaluation_interval: `${STEPS[pace]}s`, tests };
    writeFileSync(join(folder, `${pace}.yaml`), dump(rules, { lineWidth: -1 }));
    expect(promtool("test", "rules", `${pace}.yaml`)).toContain("SUCCESS");
  },
);
