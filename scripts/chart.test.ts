/** Tests chart generation. test/installation/helmChart.test.ts tests the chart with Helm. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { COMPONENT_IMAGES } from "../api/mysql/images";
import config from "../package.json";
import { readSamplePeprBuild } from "../test/samples/peprBuild";
import { readInstallOptionsFromEnv } from "./build";
import { writeHelmChart, type InstallManifestBuilder } from "./chart";
import { buildInstallManifests } from "../cli/install/buildManifests";

let directory: string;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), "porpoise-chart-"))));
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true, force: true });
});

const manifestsFor: InstallManifestBuilder = (installOptions) =>
  buildInstallManifests({
    generated: readSamplePeprBuild(),
    crds: [],
    rbac: config.pepr,
    revision: "",
    options: installOptions,
  });

/** Writes the chart and returns the text of its generated templates. */
function generateTemplates(name: string): string {
  const chart = join(directory, name);
  writeHelmChart(chart, manifestsFor, config);
  return ["deployments", "network", "webhooks", "accounts"]
    .map((file) => readFileSync(join(chart, "templates", `${file}.yaml`), "utf8"))
    .join("");
}

test("values.yaml documents each image and its default", () => {
  const values = readFileSync(join(__dirname, "..", "charts", "porpoise", "values.yaml"), "utf8");
  for (const { chartValue, defaultImage } of Object.values(COMPONENT_IMAGES)) {
    expect(values).toMatch(new RegExp(`^${chartValue}:`, "m"));
    expect(values).toContain(defaultImage);
  }
});

test("the build's environment variables do not affect the chart", () => {
  const before = generateTemplates("before");
  vi.stubEnv("PORPOISE_MYSQL_IMAGE", "registry.example/mysql");
  vi.stubEnv("PORPOISE_CLUSTER_DOMAIN", "k8s.example");
  vi.stubEnv("PORPOISE_NAMESPACES", "retail");
  vi.stubEnv("PORPOISE_IMAGE", "registry.example/porpoise:7");
  vi.stubEnv("PORPOISE_API_SERVER_PORTS", "16443");
  expect(readInstallOptionsFromEnv().mysqlImage).toBe("registry.example/mysql"); // The variables do affect the plain manifest.
  expect(generateTemplates("after")).toBe(before);
  expect(before).not.toContain("PORPOISE_MYSQL_IMAGE");
});
