/**
 * Redeploys the operator under a continuous stream of admission requests, none of which may fail. A running
 * cluster is unaffected, and the new controller takes it over.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect } from "vitest";
import { waitFor } from "../../kit/waits";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { getSandboxPaths } from "../../../sandbox/config";
import { kubectl } from "../../../sandbox/kube";
import { runHostCommand } from "../../../scripts/lib/run";
import { startAdmissionProbe } from "../../kit/apiserver/admissionProbe";
import {
  expectControllerReconciles,
  expectNoRestartOrFailover,
  snapshotClusterPods,
} from "../support/operatorUpgrade";
import {
  SHOP_CLUSTER,
  clusterTest,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../support/sharedCluster";

const BUNDLE = join(CHECKOUT_ROOT, "dist/pepr-porpoise.js");
/** Longer than the deploy command's own timeouts. */
const DEPLOY_MS = 480_000;

let restore: (() => void) | undefined;
afterEach(() => restore?.());

const listOperatorPods = async (): Promise<string[]> => {
  const names = await kubectl(["-n", "pepr-system", "get", "pods", "-o", "name"]);
  return names.split("\n").filter((name) => name !== "");
};

/** Deploys a modified bundle and waits until the old operator pods are gone. */
async function redeployOperator(): Promise<void> {
  const before = await listOperatorPods();
  // Any change to the bundle recreates all operator pods.
  const bundle = readFileSync(BUNDLE, "utf8");
  restore = () => writeFileSync(BUNDLE, bundle);
  writeFileSync(BUNDLE, `${bundle}\n// ${process.pid}\n`);
  const env = { KUBECONFIG: getSandboxPaths().kubeconfig };
  await runHostCommand("npm", ["run", "--silent", "deploy"], {
    cwd: CHECKOUT_ROOT,
    env,
    timeoutMs: DEPLOY_MS,
  });
  // The old pods keep serving until they have been removed from the Service.
  await waitFor(
    "the old operator pods to terminate",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
    async () => {
      const left = (await listOperatorPods()).filter((name) => before.includes(name));
      return left.length === 0 ? { value: undefined } : left.join(", ");
    },
  );
}

clusterTest("redeploying the operator fails no admission request and disrupts no cluster", async () => {
  await ensureHealthyCluster();
  const cluster = await snapshotClusterPods(SHOP_CLUSTER);
  const secret = ["-n", "pepr-system", "get", "secret", "pepr-porpoise-tls", "-o", "jsonpath={.data}"];
  const certificate = await kubectl(secret);
  const writes = startAdmissionProbe(getSandboxPaths().kubeconfig, 20);
  try {
    await redeployOperator();
    // The requests continue, and only the new pods serve them now.
    await expectControllerReconciles(SHOP_CLUSTER);
  } finally {
    await writes.stop();
  }
  const { expectedCount, unexpectedResponses } = await writes.stop();
  expect(unexpectedResponses).toEqual([]);
  expect(expectedCount).toBeGreaterThan(100);
  expect(await kubectl(secret)).toBe(certificate);
  await expectNoRestartOrFailover(SHOP_CLUSTER, cluster);
});
