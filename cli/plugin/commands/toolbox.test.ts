import { beforeEach, expect, test } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

let person: CliTestHarness;
const setPodStatus = (status: Pod["status"]) => (): void => {
  for (const pod of person.api.all("Pod")) person.api.put({ ...pod, status } as Pod);
};
const ready = setPodStatus({ phase: "Running", conditions: [{ type: "Ready", status: "True" }] });

beforeEach(() => {
  person = new CliTestHarness();
  person.api.put(buildSampleCluster());
  person.meanwhile = ready;
});

test("toolbox opens a shell in a pod and deletes the pod afterwards", async () => {
  person.isAtTerminal = true;
  const { code } = await person.runCommand("toolbox", "shop");
  const pod = "shop-toolbox-20261121120000";
  expect(person.programs[0]?.slice(0, 8)).toEqual([
    "kubectl",
    "exec",
    "--context=test",
    "--namespace=retail",
    "--stdin",
    "--tty",
    pod,
    "--container=toolbox",
  ]);
  expect([person.api.all("Pod"), code]).toEqual([[], 0]);
});

test("toolbox runs a command without a TTY when piped", async () => {
  await person.runCommand("toolbox", "shop", "--", "mysqldump", "app");
  expect(person.programs[0]?.slice(-3)).toEqual(["--", "mysqldump", "app"]);
  expect(person.programs[0]).not.toContain("--tty");
});

test("toolbox reports and deletes a pod that cannot start", async () => {
  const waiting = { reason: "CreateContainerConfigError", message: 'secret "dba-mysql" not found' };
  person.meanwhile = setPodStatus({
    phase: "Pending",
    containerStatuses: [{ state: { waiting } }],
  } as Pod["status"]);
  const { err, code } = await person.runCommand("toolbox", "shop", "--account=dba");
  expect(err).toContain('secret "dba-mysql" not found');
  expect([person.api.all("Pod"), person.programs, code]).toEqual([[], [], 1]);
});

test("toolbox deletes the pod after Ctrl-C during startup", async () => {
  person.meanwhile = () => person.stop();
  expect((await person.runCommand("toolbox", "shop")).code).toBe(130);
  expect(person.api.all("Pod")).toEqual([]);
});
