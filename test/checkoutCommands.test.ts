/** The commands in bin/ start from a checkout with the system's Node.js, which can be older than the tests'. */
import { expect, test } from "vitest";
import { version } from "../package.json";
import { CHECKOUT } from "../scripts/lib/directories";
import { run } from "../sandbox/run";
import { systemPath } from "../testkit/systemPath";
import { commandsOf } from "./samples/page";

const node = (...args) => run("node", args, { cwd: CHECKOUT, env: { PATH: systemPath() } });

test("porpoise prints its help", async () => {
  expect(await node("bin/porpoise.cjs", "--help")).toContain("quickstart");
});

test("the plugin loads the modules that it imports on demand", async () => {
  const status = node("bin/kubectl-porpoise.cjs", "status", "--kubeconfig", "/nonexistent/kubeconfig");
  await expect(status).rejects.toThrow(/: error: .*\/nonexistent\/kubeconfig/);
});

test("pepr reads its arguments", async () => {
  await expect(node("bin/pepr", "deploy", "--typo")).rejects.toThrow("got --typo");
});

test("the README and the quickstart page install the current version with the same commands", () => {
  const commands = commandsOf("install-from-git", "../README.md");
  expect(commands).toEqual(commandsOf("install-from-git", "quickstart.md"));
  for (const [command] of [commands, commandsOf("install-from-file", "quickstart.md")])
    expect(command).toContain(`porpoise-${version}.tgz`);
});
