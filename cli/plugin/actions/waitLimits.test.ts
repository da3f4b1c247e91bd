import { beforeEach, expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  cli.api.put(buildSampleCluster());
});

test("a long wait prints reminders and ends at --wait-timeout", async () => {
  const { err, code } = await cli.runCommand("switchover", "shop", "--wait-timeout=90s");
  expect(err).toContain("Queued (still waiting after 1:00)");
  expect(code).toBe(6);
});

test("the wait for an action that never starts has a default limit", async () => {
  let hours = 0;
  cli.onSleep = () => {
    cli.nowMs += 3_600_000;
    if (++hours > 48) throw new Error("still waiting");
  };
  expect((await cli.runCommand("switchover", "shop")).code).toBe(6);
});

test("an invalid --wait-timeout is rejected before anything is created", async () => {
  expect((await cli.runCommand("switchover", "shop", "--wait-timeout=soon")).code).toBe(2);
  expect(cli.api.all("MySQLOperation")).toEqual([]);
});
