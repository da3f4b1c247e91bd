import { beforeEach, expect, test } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

let cli: CliTestHarness;
const setPodStatus = (status: Pod["status"]) => (): void => {
  for (const pod of cli.api.all("Pod")) cli.api.put({ ...pod, status });
};
const ready = setPodStatus({ phase: "Running", conditions: [{ type: "Ready", status: "True" }] });

beforeEach(() => {
  cli = new CliTestHarness();
  cli.api.put(buildSampleCluster());
  cli.onSleep = ready;
});

test("toolbox opens a shell in a pod and deletes the pod afterwards", async () => {
  cli.isAtTerminal = true;
  const { code } = await cli.runCommand("toolbox", "shop");
  const pod = "shop-toolbox-20261121120000";
  expect(cli.executedCommands[0]?.slice(0, 8)).toEqual([
    "kubectl",
    "exec",
    "--context=test",
    "--namespace=retail",
    "--stdin",
    "--tty",
    pod,
    "--container=toolbox",
  ]);
  expect([cli.api.all("Pod"), code]).toEqual([[], 0]);
});

test("toolbox runs a command without a TTY when piped", async () => {
  await cli.runCommand("toolbox", "shop", "--", "mysqldump", "app");
  expect(cli.executedCommands[0]?.slice(-3)).toEqual(["--", "mysqldump", "app"]);
  expect(cli.executedCommands[0]).not.toContain("--tty");
});

test("toolbox reports and deletes a pod that cannot start", async () => {
  const waiting = { reason: "CreateContainerConfigError", message: 'secret "dba-mysql" not found' };
  cli.onSleep = setPodStatus({
    phase: "Pending",
    containerStatuses: [{ state: { waiting } }],
  } as Pod["status"]);
  const { err, code } = await cli.runCommand("toolbox", "shop", "--account=dba");
  expect(err).toContain('secret "dba-mysql" not found');
  expect([cli.api.all("Pod"), cli.executedCommands, code]).toEqual([[], [], 1]);
});

test("toolbox deletes the pod after Ctrl-C during startup", async () => {
  cli.onSleep = () => cli.stop();
  expect((await cli.runCommand("toolbox", "shop")).code).toBe(130);
  expect(cli.api.all("Pod")).toEqual([]);
});
