import { beforeEach, expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  cli.api.put(buildSampleCluster({ instances: 2 }));
  cli.api.logs.set("shop-0-0/mysql", [
    "2026-11-21T09:00:01Z supervisor | mysqld started",
    "2026-11-21T09:00:01.5Z mysqld | ready\u001b[2J",
    '2026-11-21T09:00:04Z agent | {"msg":"leads"}',
  ]);
  cli.api.logs.set("shop-1-0/mysql", [
    "2026-11-21T09:00:01.25Z mysqld | ready",
    "2026-11-21T09:00:02Z panic",
  ]);
});

test("logs merges all members chronologically and prefixes each line with its source", async () => {
  expect((await cli.runCommand("logs", "shop")).out.split("\n")).toEqual([
    "shop-0  supervisor | mysqld started",
    "shop-1  mysqld | ready",
    "shop-0  mysqld | ready�[2J",
    "shop-1  panic",
    'shop-0  agent | {"msg":"leads"}',
    "",
  ]);
});

test.each([
  ["mysql", 2],
  ["agent", 2],
  ["all", 5],
])("logs --component=%s selects %i lines", async (component, count) => {
  const { out } = await cli.runCommand("logs", `--component=${component}`);
  expect(out.trim().split("\n")).toHaveLength(count);
});

test("logs reports an unreadable member and prints the others", async () => {
  cli.api.logs.delete("shop-0-0/mysql");
  const { out, err, code } = await cli.runCommand("logs");
  expect(err).toContain("the container has no log");
  expect(out).toContain("shop-1  panic");
  expect(code).toBe(0);
  cli.api.logs.clear();
  expect((await cli.runCommand("logs")).code).toBe(1);
});

test("logs -o json prints one object per line", async () => {
  const { out } = await cli.runCommand("logs", "--instance=shop-1", "-o", "json");
  expect(
    out
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as unknown),
  ).toEqual([
    { instance: "shop-1", time: "2026-11-21T09:00:01.25Z", program: "mysqld", text: "ready" },
    { instance: "shop-1", time: "2026-11-21T09:00:02Z", text: "panic" },
  ]);
});

test("logs -f continues after a pod restart without repeating lines", async () => {
  let polls = 0;
  cli.onSleep = () => {
    polls += 1;
    if (polls === 2) cli.api.logs.delete("shop-1-0/mysql");
    if (polls === 4)
      cli.api.logs.set("shop-1-0/mysql", [
        "2026-11-21T09:00:02Z panic",
        "2026-11-21T09:01:00Z mysqld | again",
      ]);
    if (polls === 8) cli.stop();
  };
  const { out, code } = await cli.runCommand("logs", "-f");
  expect(out.match(/panic|again/g)).toEqual(["panic", "again"]);
  expect(code).toBe(130);
});

test.each([
  [["-f", "--previous"], "cannot be used together"],
  [["--tail=all"], "--tail must be a number of lines; got all"],
  [["--since=soon"], "--since: invalid duration"],
  [["--instance=shop-7"], "--instance must be one of shop-0, shop-1; got shop-7"],
])("logs rejects %j", async (flags, message) => {
  const { err, code } = await cli.runCommand("logs", ...flags);
  expect(err).toContain(message);
  expect(code).toBe(2);
});

test("logs -f reports each interruption once, and reports when the log resumes", async () => {
  let polls = 0;
  cli.onSleep = () => {
    polls += 1;
    if (polls === 1 || polls === 5) cli.api.logs.delete("shop-1-0/mysql");
    if (polls === 4) cli.api.logs.set("shop-1-0/mysql", ["2026-11-21T09:01:00Z mysqld | again"]);
    if (polls === 8) cli.stop();
  };
  const { err } = await cli.runCommand("logs", "-f", "--instance=shop-1");
  expect(err.match(/Reconnect\w+/g)).toEqual(["Reconnecting", "Reconnected", "Reconnecting"]);
  expect(err).toMatch(/Reconnecting to the log of shop-1: .*the container has no log/);
});
