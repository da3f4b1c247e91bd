/**
 * Runs the README's first command in a fresh clone with an empty cache, with downloaded and compiled
 * Kubernetes.
 */
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { hasMicromamba } from "../../sandbox/conda";
import { tearDownSandbox } from "../../sandbox/lifecycle";
import { readDocCommands } from "../samples/docCommands";
import { FreshWorkstation } from "./workstation";

beforeAll(() => tearDownSandbox());

describe.each([
  { name: "downloaded", origin: "", step: "downloaded Kubernetes", canRun: hasMicromamba() },
  { name: "compiled", origin: "source", step: "built Kubernetes", canRun: true },
])("with Kubernetes $name", ({ name, origin, step, canRun }) => {
  test.runIf(canRun)("make quickstart fails over without losing a row", async () => {
    const user = new FreshWorkstation();
    const settings = `export KUBERNETES_FROM=${origin} PORPOISE_CACHE=$PWD/../cache npm_config_cache=$PWD/../npm`;
    await user.runShell(["git clone --quiet URL ."]);
    onTestFinished(async () => {
      await user.runShell(["make sandbox-down"]);
      user.remove();
    });
    const startedMs = Date.now();
    const output = await user.runShell([settings, ...readDocCommands("sandbox", "../README.md")]);
    console.log(
      `${output}\nCold start with Kubernetes ${name}: ${Math.round((Date.now() - startedMs) / 1_000)} s`,
    );
    expect(output).toContain(step);
    expect(output).toMatch(/\d{3,} acknowledged rows are on all 3 instances/);
    expect(await user.runShell([settings, "make sandbox-shell"], "kubectl porpoise status shop")).toContain(
      "shop-0",
    );
  });
});
