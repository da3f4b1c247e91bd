/**
 * Applies ten changes together and kills the controller, an agent or a node at each step of the rollout. The
 * cluster must converge to the spec.
 */
import type { RowDataPacket } from "mysql2/promise";
import { afterAll, describe, expect } from "vitest";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import { readCluster, readInstancePods, getSandboxKubeClient } from "../../../kit/cluster/read";
import type { InstancePodSnapshot } from "../../../kit/cluster/snapshot";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { sleep, waitFor } from "../../../kit/waits";
import type { Pod } from "../../../../lib/kube/objects";
import { killPodProcess, disconnectNode, reconnectNode } from "../../../../sandbox/faults";
import { kubectl } from "../../../../sandbox/kube";
import { patchClusterSpec, switchPrimaryTo } from "../../support/members";
import { checkWriteGap } from "../../support/writeGap";
import {
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

const CONVERGE_TIMEOUT_MS = 900_000;
const NODE_OUTAGE_MS = 5_000;

const CHANGES = {
  config: { innodb_ft_min_token_size: 2, wait_timeout: 3_600 },
  resources: { limits: { memory: "2Gi" } },
  pod: { labels: { team: "ledger" } },
  failover: { electionTimeout: "1500ms" },
  services: { replicas: { maxLag: "20s" } },
  overrides: [{ ordinals: [2], weight: 100 }],
  update: { settle: "5s" },
  logs: { slow: { over: "2s" } },
  rootAccess: "remote",
};
const REVERT_PATCH = Object.fromEntries(Object.keys(CHANGES).map((field) => [field, null]));

/** The faults are injected in rotation. Each returns the name of its victim. */
const FAULT_INJECTORS: readonly ((pods: readonly InstancePodSnapshot[]) => Promise<string>)[] = [
  async () => {
    const names = await kubectl(["-n", "pepr-system", "get", "pods", "-o", "name"]);
    const controller = names.split("\n").find((name) => /watcher/.test(name)) ?? "";
    await kubectl(["-n", "pepr-system", "delete", controller, "--grace-period=0", "--force", "--wait=false"]);
    return controller;
  },
  async ([pod]) => {
    await killPodProcess(`${E2E_NAMESPACE}/${pod?.name}`, "agent");
    return `the agent of ${pod?.name}`;
  },
  async (pods) => {
    const node = pods.at(-1)?.node ?? "";
    await disconnectNode(node);
    await sleep(NODE_OUTAGE_MS);
    await reconnectNode(node);
    return node;
  },
];

/** Returns a value that changes with each step of the rollout. */
async function readRolloutMarker(): Promise<string> {
  const { status } = (await readCluster(SHOP_CLUSTER)) ?? {};
  const pods = (await readInstancePods(SHOP_CLUSTER)).map(({ name, uid }) => `${name} ${uid}`).sort();
  return JSON.stringify([status?.rollout?.updated, status?.primary, pods]);
}

const EXPECTED_SETTINGS = { token: "2", wait: "3600", slow: "2.000000", team: "ledger", memory: "2Gi" };

async function readInstanceSettings({ name, ip = "" }: InstancePodSnapshot): Promise<object> {
  const connection = await connectWithCredentials(await readApplicationCredentials(SHOP_CLUSTER), ip, 5_000);
  try {
    const [[row]] = await connection.query<RowDataPacket[]>(
      "SELECT @@global.innodb_ft_min_token_size token, @@global.wait_timeout wait, @@global.long_query_time slow",
    );
    const pod = await getSandboxKubeClient().get<Pod>({
      apiVersion: "v1",
      kind: "Pod",
      namespace: E2E_NAMESPACE,
      name,
    });
    const mysql = pod?.spec?.containers.find((container) => container.name === "mysql");
    const { token, wait, slow } = row ?? {};
    return {
      token: String(token),
      wait: String(wait),
      slow: Number(slow).toFixed(6),
      team: pod?.metadata.labels?.["team"],
      memory: mysql?.resources?.limits?.["memory"],
    };
  } finally {
    connection.destroy();
  }
}

/**
 * Describes what does not match the spec yet. It ignores the preferred primary, which only takes effect after
 * an hour without failures.
 */
async function findMismatch(): Promise<string | undefined> {
  const { status, metadata } = (await readCluster(SHOP_CLUSTER)) ?? {};
  const isDone = status?.phase === "Ready" && status.observedGeneration === metadata?.generation;
  if (!isDone) return `the phase is ${status?.phase}`;
  const found = await Promise.all((await readInstancePods(SHOP_CLUSTER)).map(readInstanceSettings));
  const expected = JSON.stringify(EXPECTED_SETTINGS);
  return found.map((one) => JSON.stringify(one)).find((one) => one !== expected);
}

describe("ten changes in one apply", () => {
  afterAll(async () => {
    await patchClusterSpec(SHOP_CLUSTER, REVERT_PATCH);
  });

  clusterTest("converge under load despite a fault at each step", () =>
    runUnderWriteLoad({ writers: 8, pauseMs: 50 }, async (writers) => {
      const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
      const planned = Date.now();
      await switchPrimaryTo(SHOP_CLUSTER, primary === "shop-0" ? "shop-1" : "shop-0");
      await ensureHealthyCluster();
      checkWriteGap("baseline switchover for ten changes", writers, planned);

      const at = Date.now();
      await patchClusterSpec(SHOP_CLUSTER, CHANGES);
      const victims: string[] = [];
      let before = "";
      await waitFor(
        "the cluster to match its spec",
        { deadlineMs: CONVERGE_TIMEOUT_MS, intervalMs: 500 },
        async () => {
          const step = await readRolloutMarker();
          if (step !== before && victims.length < 9) {
            before = step;
            const injectFault = FAULT_INJECTORS[victims.length % FAULT_INJECTORS.length];
            victims.push(
              await injectFault(await readInstancePods(SHOP_CLUSTER)).catch((error: unknown) =>
                String(error),
              ),
            );
          }
          const mismatch = await findMismatch().catch((error: unknown) => String(error));
          return mismatch === undefined ? { value: undefined } : mismatch;
        },
      );
      console.log(`killed during the rollout: ${victims.join(", ")}`);
      expect(victims.length).toBeGreaterThan(3);
      await ensureHealthyCluster();
      checkWriteGap("ten changes with a fault at each step", writers, at);
    }),
  );
});
