/** A real API server with the Prometheus Operator's own CRDs accepts every PodMonitor and PrometheusRule. */
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { load, loadAll } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildPodMonitor, buildPrometheusRule } from "../../capabilities/monitoring/prometheus";
import { CHECKOUT_ROOT, getBuildCacheDir } from "../../scripts/lib/directories";
import { runHostCommand } from "../../scripts/lib/run";
import { applyCrds, runKubectlWithConfig, startApiServer, type TestApiServer } from "../kit/apiserver/start";
import { buildSampleCluster } from "../kit/controller/fakes";

const MODULE = "github.com/prometheus-operator/prometheus-operator@v0.94.1";
const MODULE_CHECKSUM = "h1:QEIb2wenPH+SdMN1xMf8l4Pmj00YYXXI6HlbLlQWkww=";
const read = (...path: string[]): string => readFileSync(join(...path), "utf8");
const cluster = buildSampleCluster({});
let api: TestApiServer;

beforeAll(async () => {
  const env = { GOMODCACHE: join(getBuildCacheDir(), "prometheus-operator"), GOFLAGS: "-modcacherw" };
  const { Dir, Sum } = JSON.parse(
    await runHostCommand("go", ["mod", "download", "-json", MODULE], {
      cwd: tmpdir(),
      env,
      timeoutMs: 300_000,
    }),
  );
  expect(Sum).toBe(MODULE_CHECKSUM);
  api = await startApiServer();
  const crds = ["podmonitors", "prometheusrules"].map((plural) =>
    load(read(Dir, `example/prometheus-operator-crd/monitoring.coreos.com_${plural}.yaml`)),
  );
  await applyCrds(api.kubeconfig, crds);
});
afterAll(() => api?.stop());

/** Returns the object as the API server would store it. */
async function dryRun(object) {
  const args = [
    "apply",
    "--server-side",
    "--dry-run=server",
    "--validate=strict",
    "--output=json",
    "--filename=-",
  ];
  const manifest = JSON.stringify({ ...object, metadata: { ...object.metadata, namespace: "default" } });
  return JSON.parse(await runKubectlWithConfig(api.kubeconfig, args, manifest));
}

const labels = { release: "prom" };
const printed =
  read(CHECKOUT_ROOT, "docs/monitoring.md").match(/^apiVersion: monitoring\.coreos\.com[^`]+/gm) ?? [];

test.each([
  ["a cluster's default objects", [buildPodMonitor(cluster, {}), buildPrometheusRule(cluster, {})]],
  [
    "every unit of the scrape interval",
    ["1s", "5m", "99999h"].map((interval) => buildPodMonitor(cluster, { interval, labels })),
  ],
  [
    "rules with a runbook URL",
    [buildPrometheusRule(cluster, { labels, runbookUrl: "https://wiki.example.com/runbooks" })],
  ],
  [
    "the example for the operator",
    loadAll(read(CHECKOUT_ROOT, "examples/monitoring/installation.yaml")).filter(
      ({ kind }) => kind !== "ConfigMap",
    ),
  ],
  ["the manual's example", printed.map((text) => load(text))],
])("accepts %s and keeps every field", async (_title, objects) => {
  expect(objects).not.toEqual([]);
  for (const object of objects) expect((await dryRun(object)).spec).toMatchObject(object.spec);
});

test("the CRDs reject an invalid value and an unknown field", async () => {
  await expect(dryRun(buildPodMonitor(cluster, { interval: "often" }))).rejects.toThrow(
    "podMetricsEndpoints[0].interval",
  );
  await expect(dryRun({ ...buildPrometheusRule(cluster, {}), spec: { group: [] } })).rejects.toThrow(
    ".spec.group",
  );
});
