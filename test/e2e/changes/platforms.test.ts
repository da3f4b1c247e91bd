/**
 * Simulates three platform restrictions: OpenShift's rule for EndpointSlices, the firewall between control
 * plane and webhooks on private GKE clusters, and Rancher's path prefix for the API server.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { awaitHealthy, type ClusterRef } from "../../../testkit/cluster/read";
import { applyExample, deleteNamespace, ensureNamespace } from "../../../testkit/cluster/create";
import { primaryOf } from "../../../testkit/cluster/view";
import { CHECKOUT } from "../../../scripts/lib/directories";
import { CONTROL_PLANE, NETWORK, paths } from "../../../sandbox/config";
import { killInPod } from "../../../sandbox/faults";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { inNetns } from "../../../sandbox/daemon";
import { run } from "../../../sandbox/run";
import { WEBHOOK_PORT } from "../../../scripts/install/manifest";
import { podOf, scenario as storyOf, WHOLE_MS, writingTo } from "../shop";
import { startPathProxy } from "./pathProxy";

const SHOP: ClusterRef = { namespace: "porpoise-e2e-platforms", name: "shop" };
const scenario = (name: string, tell: () => Promise<void>): void => storyOf(name, tell, SHOP);
const POLICY = readFileSync(join(CHECKOUT, "test/e2e/changes/openshift.yaml"), "utf8");

/** Runs `npx pepr deploy` and returns its output. */
const deploy = (env: Record<string, string> = {}): Promise<string> =>
  run("bash", ["--norc", "-c", "npm run --silent deploy 2>&1"], {
    cwd: CHECKOUT,
    env: { KUBECONFIG: paths().kubeconfig, ...env },
    timeoutMs: 400_000,
  });

/** Inserts or deletes a rule that blocks the control plane from reaching the webhook port. */
async function firewall(act: "-I" | "-D"): Promise<void> {
  const port = String(WEBHOOK_PORT);
  const rule = ["OUTPUT", "-d", NETWORK.pods, "-p", "tcp", "--dport", port, "-j", "DROP"];
  const [program = "", ...args] = inNetns(CONTROL_PLANE.netns, ["iptables", "-w", act, ...rule]);
  await run(program, args);
}

describe("platforms", () => {
  beforeAll(() => ensureNamespace(SHOP.namespace));
  afterAll(async () => {
    await kubectl(["delete", "-f", "-", "--ignore-not-found"], { input: POLICY });
    await deleteNamespace(SHOP.namespace);
  });

  scenario("a cluster is created and fails over under OpenShift's EndpointSlice restriction", async () => {
    await applyManifests(POLICY);
    await applyExample(SHOP.namespace);
    const settled = () => awaitHealthy(SHOP, { deadlineMs: WHOLE_MS });
    const primary = primaryOf(await settled())?.name ?? "";
    await writingTo({ ref: SHOP, copies: 3, settled }, async () => {
      await killInPod(podOf(primary, SHOP), "mysqld");
      await settled();
    });
    expect(primaryOf(await settled())?.name).not.toBe(primary);
  });

  scenario("installation reports a blocked webhook port and succeeds with another port", async () => {
    await firewall("-I");
    try {
      await expect(deploy()).rejects.toThrow(`port ${WEBHOOK_PORT} of the admission pods is closed`);
      expect(await deploy({ PORPOISE_WEBHOOK_PORT: "10250" })).toContain("Porpoise is installed");
    } finally {
      await firewall("-D");
      await deploy({ PORPOISE_WEBHOOK_PORT: String(WEBHOOK_PORT) });
    }
  });

  scenario("installation works when the API server is behind a path prefix", async () => {
    const proxy = await startPathProxy();
    try {
      expect(await deploy({ KUBECONFIG: proxy.kubeconfig })).toContain("Porpoise is installed");
      expect(proxy.astray).toEqual([]);
    } finally {
      proxy.close();
    }
  });
});
