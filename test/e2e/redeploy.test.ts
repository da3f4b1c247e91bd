/**
 * Redeploys the operator under a continuous stream of admission requests, none of which may fail. A running
 * cluster is unaffected, and the new controller takes it over.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect } from "vitest";
import { waitFor } from "../../testkit/waits";
import { CHECKOUT } from "../../scripts/lib/directories";
import { paths } from "../../sandbox/config";
import { kubectl } from "../../sandbox/kube";
import { run } from "../../sandbox/run";
import { dryRuns } from "../../testkit/apiserver/dryRuns";
import { controllerFollows, expectUntouched, snapshot } from "./release";
import { SHOP, scenario, WHOLE_MS, wholeShop } from "./shop";

const BUNDLE = join(CHECKOUT, "dist/pepr-porpoise.js");
/** Longer than the deploy command's own timeouts. */
const DEPLOY_MS = 480_000;

let restore: (() => void) | undefined;
afterEach(() => restore?.());

const pods = async (): Promise<string[]> => {
  const names = await kubectl(["-n", "pepr-system", "get", "pods", "-o", "name"]);
  return names.split("\n").filter((name) => name !== "");
};

/** Deploys a modified bundle and waits until the old operator pods are gone. */
async function release(): Promise<void> {
  const before = await pods();
  // Any change to the bundle recreates all operator pods.
  const bundle = readFileSync(BUNDLE, "utf8");
  restore = () => writeFileSync(BUNDLE, bundle);
  writeFileSync(BUNDLE, `${bundle}\n// ${process.pid}\n`);
  const env = { KUBECONFIG: paths().kubeconfig };
  await run("npm", ["run", "--silent", "deploy"], { cwd: CHECKOUT, env, timeoutMs: DEPLOY_MS });
  // The old pods keep serving until they have been removed from the Service.
  await waitFor("the old operator pods to terminate", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
    const left = (await pods()).filter((name) => before.includes(name));
    return left.length === 0 ? { value: undefined } : left.join(", ");
  });
}

scenario("redeploying the operator fails no admission request and disrupts no cluster", async () => {
  await wholeShop();
  const cluster = await snapshot(SHOP);
  const secret = ["-n", "pepr-system", "get", "secret", "pepr-porpoise-tls", "-o", "jsonpath={.data}"];
  const certificate = await kubectl(secret);
  const writes = dryRuns(paths().kubeconfig, 20);
  try {
    await release();
    // The requests continue, and only the new pods serve them now.
    await controllerFollows(SHOP);
  } finally {
    await writes.stop();
  }
  const { answered, refused } = await writes.stop();
  expect(refused).toEqual([]);
  expect(answered).toBeGreaterThan(100);
  expect(await kubectl(secret)).toBe(certificate);
  await expectUntouched(SHOP, cluster);
});
