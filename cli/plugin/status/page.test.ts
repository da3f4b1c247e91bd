import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import { noOpColouriser } from "../framework/output";
import { formatVolumeSize } from "./accessors";
import type { ClusterWithRelatedResources } from "./clusterResources";
import { formatClusterTable } from "./overview";
import { formatClusterStatus } from "./page";

const FOLDER = join(__dirname, "testdata");
const nowMs = Date.parse("2026-11-21T12:00:00Z");
const names = readdirSync(FOLDER)
  .filter((file) => file.endsWith(".yaml"))
  .map((file) => file.replace(".yaml", ""));
/** A fixture's optional `at` field overrides the current time. */
const loadFixture = (name: string): ClusterWithRelatedResources => {
  const file = load(readFileSync(join(FOLDER, `${name}.yaml`), "utf8")) as ClusterWithRelatedResources & {
    readonly at?: string;
  };
  return { ...file, nowMs: file.at === undefined ? nowMs : Date.parse(file.at) };
};

/** Set UPDATE_GOLDEN=1 to update the golden file, and review the diff. */
function expectPage(lines: readonly string[], name: string): void {
  const file = join(FOLDER, `${name}.txt`);
  const text = `${lines.join("\n")}\n`;
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(file, text);
  expect(text).toBe(readFileSync(file, "utf8"));
}

test.each(names)("the status of fixture %s matches its golden file", (name) =>
  expectPage(formatClusterStatus(loadFixture(name), noOpColouriser), name),
);

test.each([
  ["overview", { withNamespace: false, isWide: false }],
  ["overview-wide", { withNamespace: true, isWide: true }],
])("the cluster table matches the golden file %s", (name, shape) => {
  const clusters = names.map((one) => loadFixture(one).cluster);
  expectPage(formatClusterTable(clusters, { nowMs, colourise: noOpColouriser, ...shape }), name);
});

test.each([
  ["258019Mi", "252Gi"],
  ["9980Mi", "9.7Gi"],
  ["2200000Mi", "2.1Ti"],
  ["900Mi", "900Mi"],
  ["10Gi", "10Gi"],
])("the volume size %s is shown as %s", (quantity, expected) =>
  expect(formatVolumeSize(quantity)).toBe(expected),
);
