/**
 * Simulates three platform restrictions: OpenShift's rule for EndpointSlices, the firewall between control
 * plane and webhooks on private GKE clusters, and Rancher's path prefix for the API server.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { applyExampleCluster, deleteNamespace, ensureNamespace } from "../../../kit/cluster/create";
import { findWritablePrimary } from "../../../kit/cluster/snapshot";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { SANDBOX_CONTROL_PLANE, SANDBOX_NETWORK, getSandboxPaths } from "../../../../sandbox/config";
import { killPodProcess } from "../../../../sandbox/faults";
import { applyManifests, kubectl } from "../../../../sandbox/kube";
import { buildNetnsCommand } from "../../../../sandbox/daemon";
import { runHostCommand } from "../../../../scripts/lib/run";
import { DEFAULT_WEBHOOK_PORT } from "../../../../cli/install/manifest";
import {
  getNamespacedPodName,
  clusterTest,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";
import { startPathPrefixProxy } from "../pathProxy";

const SHOP: ClusterRef = { namespace: "porpoise-e2e-platforms", name: "shop" };
const scenario = (name: string, body: () => Promise<void>): void => clusterTest(name, body, SHOP);
const POLICY = readFileSync(join(CHECKOUT_ROOT, "test/e2e/changes/openshift.yaml"), "utf8");

/** Runs `npx pepr deploy` and returns its output. */
const deploy = (env: Record<string, string> = {}): Promise<string> =>
  runHostCommand("bash", ["--norc", "-c", "npm run --silent deploy 2>&1"], {
    cwd: CHECKOUT_ROOT,
    env: { KUBECONFIG: getSandboxPaths().kubeconfig, ...env },
    timeoutMs: 400_000,
  });

/** Inserts or deletes a rule that blocks the control plane from reaching the webhook port. */
async function changeFirewallRule(action: "-I" | "-D"): Promise<void> {
  const port = String(DEFAULT_WEBHOOK_PORT);
  const rule = ["OUTPUT", "-d", SANDBOX_NETWORK.pods, "-p", "tcp", "--dport", port, "-j", "DROP"];
  const [program = "", ...args] = buildNetnsCommand(SANDBOX_CONTROL_PLANE.netns, [
    "iptables",
    "-w",
    action,
    ...rule,
  ]);
  await runHostCommand(program, args);
}

describe("platforms", () => {
  beforeAll(() => ensureNamespace(SHOP.namespace));
  afterAll(async () => {
    await kubectl(["delete", "-f", "-", "--ignore-not-found"], { input: POLICY });
    await deleteNamespace(SHOP.namespace);
  });

  scenario("a cluster is created and fails over under OpenShift's EndpointSlice restriction", async () => {
    await applyManifests(POLICY);
    await applyExampleCluster(SHOP.namespace);
    const waitUntilSettled = () => waitForHealthyCluster(SHOP, { deadlineMs: HEALTHY_TIMEOUT_MS });
    const primary = findWritablePrimary(await waitUntilSettled())?.name ?? "";
    await runWithWriters({ ref: SHOP, instanceCount: 3, waitUntilSettled }, async () => {
      await killPodProcess(getNamespacedPodName(primary, SHOP), "mysqld");
      await waitUntilSettled();
    });
    expect(findWritablePrimary(await waitUntilSettled())?.name).not.toBe(primary);
  });

  scenario("installation reports a blocked webhook port and succeeds with another port", async () => {
    await changeFirewallRule("-I");
    try {
      await expect(deploy()).rejects.toThrow(`port ${DEFAULT_WEBHOOK_PORT} of the admission pods is closed`);
      expect(await deploy({ PORPOISE_WEBHOOK_PORT: "10250" })).toContain("Porpoise is installed");
    } finally {
      await changeFirewallRule("-D");
      await deploy({ PORPOISE_WEBHOOK_PORT: String(DEFAULT_WEBHOOK_PORT) });
    }
  });

  scenario("installation works when the API server is behind a path prefix", async () => {
    const proxy = await startPathPrefixProxy();
    try {
      expect(await deploy({ KUBECONFIG: proxy.kubeconfig })).toContain("Porpoise is installed");
      expect(proxy.misdirectedRequests).toEqual([]);
    } finally {
      proxy.close();
    }
  });
});
