/**
 * Compares the resource that each command line creates with testdata/objects.txt. Set UPDATE_GOLDEN=1 to
 * update it.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import {
  PLUGIN_ACTION_COMMAND_LINES,
  PLUGIN_ACTION_CLUSTER_SPEC,
  buildSucceededBackup,
  SAMPLE_WEB_USER,
} from "../../../test/kit/plugin/sampleActions";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

const FILE = join(__dirname, "testdata", "objects.txt");

test("each command's --dry-run output matches the golden file", async () => {
  const cli = new CliTestHarness();
  cli.environment["TZ"] = "Europe/Berlin";
  cli.api.put(buildSampleCluster(PLUGIN_ACTION_CLUSTER_SPEC));
  cli.api.put(buildSucceededBackup("monday", "2026-11-16T02:30:00Z"));
  cli.api.put(buildSucceededBackup("friday", "2026-11-20T02:30:00Z"));
  cli.api.put(buildSucceededBackup("saturday", "2026-11-21T02:30:00Z"));
  cli.api.put(SAMPLE_WEB_USER);
  const pages: string[] = [];
  for (const line of PLUGIN_ACTION_COMMAND_LINES) {
    const { out, err, code } = await cli.runCommand(...line, "--dry-run");
    const typed = line.map((word) => (word.includes(" ") ? JSON.stringify(word) : word)).join(" ");
    const stderr = err.replace(/^(?=.)/gm, "| ");
    pages.push(`$ kubectl porpoise ${typed} --dry-run\n${stderr}${out}`);
    expect([typed, code]).toEqual([typed, 0]);
  }
  expect(cli.api.all("MySQLOperation")).toEqual([]);
  const text = pages.join("\n");
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(FILE, text);
  expect(text).toBe(readFileSync(FILE, "utf8"));
});
