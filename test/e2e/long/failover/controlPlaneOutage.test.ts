/**
 * Failover must work without the controller, the API server or DNS, any of which may run on the lost node.
 */
import { afterEach, describe, expect } from "vitest";
import { readServiceEndpoints, readInstancePods } from "../../../kit/cluster/read";
import {
  measureFaultImpact,
  getPrimaryAndTerm,
  type PrimaryFaultInjector,
} from "../../../kit/faults/incident";
import { sleep, waitFor } from "../../../kit/waits";
import { WriteLoadGenerator } from "../../../kit/clients/writers";
import { SANDBOX_NETWORK } from "../../../../sandbox/config";
import {
  partitionPod,
  healPodPartitions,
  killPodProcess,
  resumeApiServer,
  freezeApiServer,
} from "../../../../sandbox/faults";
import { kubectl } from "../../../../sandbox/kube";
import {
  expectFailover,
  readSharedClusterView,
  getNamespacedPodName,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

const CONTROLLER = ["-n", "pepr-system", "deployment", "pepr-porpoise-watcher"] as const;
const [, , , controllerName] = CONTROLLER;

async function scaleController(replicas: number): Promise<void> {
  await kubectl(["-n", "pepr-system", "scale", "deployment", controllerName, `--replicas=${replicas}`]);
  await waitFor(
    `the controller to scale to ${replicas}`,
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 },
    async () => {
      const path = "{.status.replicas}/{.status.availableReplicas}";
      const state = await kubectl([
        "-n",
        "pepr-system",
        "get",
        "deployment",
        controllerName,
        "-o",
        `jsonpath=${path}`,
      ]);
      const expected = replicas === 0 ? "/" : `${replicas}/${replicas}`;
      return state === expected || (replicas === 0 && state === "0/")
        ? { value: undefined }
        : `replicas/available ${state}`;
    },
  );
  // A Deployment does not count terminating pods, although they are still running.
  if (replicas === 0)
    await waitFor(
      "the controller's pods to terminate",
      { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 },
      async () => {
        const label = `app=${controllerName}`;
        const left = await kubectl(["-n", "pepr-system", "get", "pods", "-l", label, "-o", "name"]);
        return left === "" ? { value: undefined } : left;
      },
    );
}

describe("with the controller stopped", () => {
  afterEach(() => scaleController(1), HEALTHY_TIMEOUT_MS);

  clusterTest("failover succeeds, and the status is updated when the controller returns", () =>
    runUnderWriteLoad({}, async (writers) => {
      await scaleController(0);
      const fault: PrimaryFaultInjector = async ({ instance }) => {
        const { at } = await killPodProcess(getNamespacedPodName(instance), "mysqld");
        const undo = async (): Promise<void> => {
          const { cluster } = await readSharedClusterView();
          expect(cluster?.status?.primary, "the status is not updated without the controller").toBe(instance);
          await scaleController(1);
        };
        return { at, undo };
      };
      // This returns once status.primary and status.term match what the agents report.
      await expectFailover(
        "mysqld-sigkill, no controller",
        await measureFaultImpact(SHOP_CLUSTER, writers, fault),
      );
    }),
  );
});

describe("with the API server stopped", () => {
  // This has no effect if the API server is running.
  afterEach(() => resumeApiServer());

  clusterTest(
    "failover and writes to pod IPs succeed, and the Service is updated when the API server returns",
    async () => {
      await ensureHealthyCluster();
      const hosts = (await readInstancePods(SHOP_CLUSTER)).flatMap(({ ip }) => ip ?? []);
      await runUnderWriteLoad({ hosts }, async (writers) => {
        const addressesBefore = (await readServiceEndpoints(SHOP_CLUSTER, "primary")).addresses;
        const fault: PrimaryFaultInjector = async ({ instance }) => {
          freezeApiServer();
          const { at } = await killPodProcess(getNamespacedPodName(instance), "mysqld");
          const undo = async (): Promise<void> => {
            await sleep(3000);
            resumeApiServer();
          };
          return { at, undo };
        };
        const result = await measureFaultImpact(SHOP_CLUSTER, writers, fault);
        await expectFailover("mysqld-sigkill, no API server, at the pods", result);
        const addressesAfter = (await readServiceEndpoints(SHOP_CLUSTER, "primary")).addresses;
        const primary = getPrimaryAndTerm(await readSharedClusterView()).primary;
        if (primary !== result.before.primary) expect(addressesAfter).not.toEqual(addressesBefore);
      });
      const atService = await WriteLoadGenerator.start(SHOP_CLUSTER);
      await atService.stop();
      atService.deleteLog();
    },
  );
});

describe("with DNS unavailable", () => {
  const pods = async (): Promise<string[]> =>
    (await readInstancePods(SHOP_CLUSTER)).map(({ name }) => `${SHOP_CLUSTER.namespace}/${name}`);
  afterEach(async () => void (await Promise.all((await pods()).map(healPodPartitions))));

  clusterTest("replicas still find the new primary", () =>
    runUnderWriteLoad({}, async (writers) => {
      const all = await pods();
      const fault: PrimaryFaultInjector = async ({ instance }) => {
        await Promise.all(
          all.map((pod) => partitionPod(pod, { direction: "out", peer: SANDBOX_NETWORK.dns })),
        );
        const { at } = await killPodProcess(getNamespacedPodName(instance), "mysqld");
        return { at, undo: async () => void (await Promise.all(all.map(healPodPartitions))) };
      };
      await expectFailover("mysqld-sigkill, no DNS", await measureFaultImpact(SHOP_CLUSTER, writers, fault));
    }),
  );
});
