/** Resizes the memory of running instances without restarts, and compares the write gap with a switchover. */
import { expect } from "vitest";
import { leadershipOf } from "../../../testkit/faults/incident";
import { kube } from "../../../testkit/cluster/read";
import { waitUntil } from "../../../testkit/waits";
import type { Pod } from "../../../kube/objects";
import { instancesOf, patchSpec, switchTo } from "../members";
import { podOf, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";
import { noteGap } from "../silence";

const readPod = async (instance: string): Promise<Pod | undefined> => {
  const [namespace, name = ""] = podOf(instance).split("/");
  return kube().get<Pod>({ apiVersion: "v1", kind: "Pod", ...(namespace && { namespace }), name });
};

const containerOf = (pod: Pod | undefined) =>
  pod?.status?.containerStatuses?.find(({ name }) => name === "mysql");

/** Returns values that change when a pod or its container restarts. */
const livesOf = (names: readonly string[]): Promise<readonly string[]> =>
  Promise.all(
    names.map(async (name) => {
      const pod = await readPod(name);
      return `${pod?.metadata.uid} ${containerOf(pod)?.restartCount}`;
    }),
  );

scenario("memory is increased and decreased in place under load", () =>
  underWriters({}, async (writers) => {
    const names = instancesOf(SHOP, 3);
    const before = await livesOf(names);
    const sized = async (row: string, memory: string): Promise<void> => {
      const at = Date.now();
      await patchSpec(SHOP, { resources: { limits: { memory } } });
      const hasIt = async (): Promise<boolean> => {
        const all = await Promise.all(names.map(readPod));
        return all.every((pod) => containerOf(pod)?.resources?.limits?.["memory"] === memory);
      };
      await waitUntil(`${memory} in every container`, hasIt, WHOLE_MS);
      await wholeShop();
      noteGap(row, writers, at);
    };
    await sized("memory limit set in place", "2Gi");
    await sized("more memory, in place", "3Gi");
    await sized("less memory, in place", "2Gi");
    expect(await livesOf(names)).toEqual(before);
    const { primary } = leadershipOf(await wholeShop());
    const at = Date.now();
    await switchTo(SHOP, names.find((name) => name !== primary) ?? "");
    await wholeShop();
    noteGap("baseline switchover for memory changes", writers, at);
  }),
);
