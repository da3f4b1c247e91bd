/** Tests chart generation. test/installation/chart.test.ts tests the chart with Helm. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { PART_IMAGES } from "../api/mysql/images";
import config from "../package.json";
import { generatedSample } from "../test/samples/peprBuild";
import { options } from "./build";
import { writeChart, type ManifestsFor } from "./chart";
import { installManifests } from "./manifests";

let directory: string;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), "porpoise-chart-"))));
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true, force: true });
});

const manifestsFor: ManifestsFor = (wanted) =>
  installManifests({
    generated: generatedSample(),
    crds: [],
    rbac: config.pepr,
    revision: "",
    options: wanted,
  });

/** Writes the chart and returns the text of its generated templates. */
function written(name: string): string {
  const chart = join(directory, name);
  writeChart(chart, manifestsFor, config);
  return ["deployments", "network", "webhooks", "accounts"]
    .map((file) => readFileSync(join(chart, "templates", `${file}.yaml`), "utf8"))
    .join("");
}

test("values.yaml documents each image and its default", () => {
  const values = readFileSync(join(__dirname, "..", "charts", "porpoise", "values.yaml"), "utf8");
  for (const { value, standard } of Object.values(PART_IMAGES)) {
    expect(values).toMatch(new RegExp(`^${value}:`, "m"));
    expect(values).toContain(standard);
  }
});

test("the build's environment variables do not affect the chart", () => {
  const before = written("before");
  vi.stubEnv("PORPOISE_MYSQL_IMAGE", "registry.example/mysql");
  vi.stubEnv("PORPOISE_CLUSTER_DOMAIN", "k8s.example");
  vi.stubEnv("PORPOISE_NAMESPACES", "retail");
  vi.stubEnv("PORPOISE_IMAGE", "registry.example/porpoise:7");
  vi.stubEnv("PORPOISE_API_SERVER_PORTS", "16443");
  expect(options().mysqlImage).toBe("registry.example/mysql"); // The variables do affect the plain manifest.
  expect(written("after")).toBe(before);
  expect(before).not.toContain("PORPOISE_MYSQL_IMAGE");
});
