/** Resizes the memory of running instances without restarts, and compares the write gap with a switchover. */
import { expect } from "vitest";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { getSandboxKubeClient } from "../../../kit/cluster/read";
import { waitUntil } from "../../../kit/waits";
import type { Pod } from "../../../../lib/kube/objects";
import { listInstanceNames, patchClusterSpec, switchPrimaryTo } from "../../support/members";
import {
  getNamespacedPodName,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const readPod = async (instance: string): Promise<Pod | undefined> => {
  const [namespace, name = ""] = getNamespacedPodName(instance).split("/");
  return getSandboxKubeClient().get<Pod>({
    apiVersion: "v1",
    kind: "Pod",
    ...(namespace && { namespace }),
    name,
  });
};

const findMysqlContainer = (pod: Pod | undefined) =>
  pod?.status?.containerStatuses?.find(({ name }) => name === "mysql");

/** Returns values that change when a pod or its container restarts. */
const readRestartMarkers = (names: readonly string[]): Promise<readonly string[]> =>
  Promise.all(
    names.map(async (name) => {
      const pod = await readPod(name);
      return `${pod?.metadata.uid} ${findMysqlContainer(pod)?.restartCount}`;
    }),
  );

clusterTest("memory is increased and decreased in place under load", () =>
  runUnderWriteLoad({}, async (writers) => {
    const names = listInstanceNames(SHOP_CLUSTER, 3);
    const before = await readRestartMarkers(names);
    const resizeMemory = async (row: string, memory: string): Promise<void> => {
      const at = Date.now();
      await patchClusterSpec(SHOP_CLUSTER, { resources: { limits: { memory } } });
      const hasMemoryLimit = async (): Promise<boolean> => {
        const all = await Promise.all(names.map(readPod));
        return all.every((pod) => findMysqlContainer(pod)?.resources?.limits?.["memory"] === memory);
      };
      await waitUntil(`${memory} in every container`, hasMemoryLimit, HEALTHY_TIMEOUT_MS);
      await ensureHealthyCluster();
      checkWriteGap(row, writers, at);
    };
    await resizeMemory("memory limit set in place", "2Gi");
    await resizeMemory("more memory, in place", "3Gi");
    await resizeMemory("less memory, in place", "2Gi");
    expect(await readRestartMarkers(names)).toEqual(before);
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    const at = Date.now();
    await switchPrimaryTo(SHOP_CLUSTER, names.find((name) => name !== primary) ?? "");
    await ensureHealthyCluster();
    checkWriteGap("baseline switchover for memory changes", writers, at);
  }),
);
