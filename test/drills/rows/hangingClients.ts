/** The primary's node is lost while clients without timeouts write through per-node proxies. */
import { expect } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { SANDBOX_NODES } from "../../../sandbox/config";
import { disconnectNode, reconnectNode } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { readCluster } from "../../kit/cluster/read";
import { loadHaproxyImage } from "../../kit/proxy/image";
import type { DrillContext } from "../context";
import { DefaultClient, installPyMysql } from "../defaultClients";
import type { Drill } from "../drill";
import { placePrimary } from "../members";

/** Set by the first stage. The drill runs alone. */
let state: { readonly primary: string; readonly node: string; readonly clients: readonly DefaultClient[] };

/** Waits until the status and the proxies' objects are as expected. */
function waitForProxies(drill: DrillContext, expected: string): Promise<void> {
  return drill.waitUntil(`the proxies to be "${expected}"`, async () => {
    const { ready, instances, routing = "any" } = (await readCluster(drill.cluster))?.status?.proxy ?? {};
    const query = ["daemonsets,deployments,poddisruptionbudgets", "-l", `${LABEL.component}=proxy`];
    const kinds = await kubectl(["-n", drill.namespace, "get", ...query, "-o", "jsonpath={.items[*].kind}"]);
    const found = `${kinds.trim()}: ${ready} of ${instances} ready, routing ${routing}`;
    return found === expected || found;
  });
}

/** Waits until the old pods have drained their clients and are gone. */
function waitForProxyPods(drill: DrillContext, count: number, isNew = (_: string) => true): Promise<void> {
  return drill.waitUntil(`${count} current proxy pods`, async () => {
    const query = ["pods", "-l", `${LABEL.component}=proxy`, "-o", "name"];
    const names = (await kubectl(["-n", drill.namespace, "get", ...query])).trim().split("\n");
    return (names.length === count && names.every(isNew)) || names.join();
  });
}

/** Checks that every writer of every client commits after the action. */
async function observeClients(occasion: string, action: () => Promise<unknown>): Promise<void> {
  const sinceMs = Date.now();
  await action();
  for (const client of state.clients) await client.waitForEveryWriter(occasion, sinceMs);
}

async function moveProxiesToEveryNode(drill: DrillContext): Promise<void> {
  await waitForProxies(drill, "Deployment PodDisruptionBudget: 2 of 2 ready, routing any");
  const { primary, node } = await placePrimary(drill);
  const clientNode = SANDBOX_NODES.find(({ name }) => name !== node)?.name ?? "";
  drill.log(`the primary ${primary} runs on ${node}, and the clients on ${clientNode}`);
  state = { primary, node, clients: await DefaultClient.startAll(drill, clientNode) };
  await observeClients("at the start", async () => undefined);
  await observeClients("after the change to perNode", async () => {
    await drill.patchSpec({ proxy: { placement: "perNode" } });
    await waitForProxies(drill, "DaemonSet: 3 of 3 ready, routing PreferSameNode");
    await waitForProxyPods(drill, 3);
  });
}

async function losePrimaryNode(drill: DrillContext): Promise<void> {
  const { primary, node } = state;
  expect((await readCluster(drill.cluster))?.status?.primary).toBe(primary);
  drill.cleanups.push(() => reconnectNode(node));
  await observeClients("after the loss of the node", async () => {
    await disconnectNode(node);
    await drill.waitUntil("the status to report the failover", async () => {
      const { status } = (await readCluster(drill.cluster)) ?? {};
      return status?.lastFailover?.from === primary && status.primary !== primary;
    });
  });
  drill.log(JSON.stringify((await readCluster(drill.cluster))?.status?.lastFailover));
  await waitForProxies(drill, "DaemonSet: 2 of 2 ready, routing PreferSameNode");
}

/** Also covers the routing for older Kubernetes versions, a surge update and the change back. */
async function restoreNodeAndPlacement(drill: DrillContext): Promise<void> {
  expect(drill.alerts.flatMap(({ labels }) => labels["instance"] ?? [])).toEqual([state.primary]);
  await reconnectNode(state.node);
  await waitForProxies(drill, "DaemonSet: 3 of 3 ready, routing PreferSameNode");
  await drill.waitUntilHealthy();
  await observeClients("after an update with Local routing", async () => {
    const oldPods = await drill.kubectl("get", "pods", "-l", `${LABEL.component}=proxy`, "-o", "name");
    await drill.patchSpec({ proxy: { maxConnections: 500, service: { internalTrafficPolicy: "Local" } } });
    await waitForProxies(drill, "DaemonSet: 3 of 3 ready, routing Local");
    await waitForProxyPods(drill, 3, (name) => !oldPods.includes(name));
  });
  await observeClients("after the change back to shared", async () => {
    await drill.patchSpec({ proxy: { placement: null, service: null } });
    await waitForProxies(drill, "Deployment PodDisruptionBudget: 2 of 2 ready, routing any");
    await waitForProxyPods(drill, 2);
  });
  for (const client of state.clients) client.stop();
}

export const HANGING_CLIENTS_DRILL: Drill = {
  name: "hanging-clients",
  instances: [3],
  prepare: () => Promise.all([loadHaproxyImage(), installPyMysql()]),
  // The clients' recovery time is measured with the default failure detection.
  spec: () => ({ proxy: { type: "haproxy" }, failover: {}, pod: { antiAffinity: "required" } }),
  stages: [
    { act: moveProxiesToEveryNode, expectedAlerts: [] },
    { act: losePrimaryNode, expectedAlerts: ["PorpoiseMemberDown", "PorpoiseNoSpareVoter"] },
  ],
  possibleAlerts: ["PorpoiseWritesMissTheirGoal"],
  recover: restoreNodeAndPlacement,
  takesNodeDown: true,
};
