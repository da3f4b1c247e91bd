/** A sidecar that does not exit must delay its pod for seconds, not for MySQL's whole grace period. */
import { expect, test, vi } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { isTerminationBlockedBySidecar } from "./lingering";

const now = new Date("2026-11-21T12:00:00Z");
const ended = { name: "mysql", state: { terminated: { finishedAt: "2026-11-21T11:59:45Z" } } };
const runs = (name: string) => ({ name, state: { running: {} } });
const pod = (containerStatuses: object[], metadata: object = {}): Pod =>
  ({
    apiVersion: "v1",
    kind: "Pod",
    status: { containerStatuses },
    metadata: {
      name: "shop-0-0",
      namespace: "retail",
      uid: "u",
      deletionTimestamp: "2026-11-21T12:01:30Z",
      deletionGracePeriodSeconds: 120,
      ...metadata,
    },
  }) as unknown as Pod;

test.each<[string, Pod, boolean]>([
  ["a sidecar outlives MySQL", pod([ended, runs("tail")]), true],
  ["MySQL is still running", pod([runs("mysql"), runs("tail")]), false],
  ["all containers have exited", pod([ended]), false],
  [
    "MySQL has only just exited",
    pod([{ ...ended, state: { terminated: { finishedAt: "2026-11-21T11:59:55Z" } } }, runs("tail")]),
    false,
  ],
  ["the pod is not terminating", pod([ended, runs("tail")], { deletionTimestamp: undefined }), false],
  [
    "the grace period is already shortened",
    pod([ended, runs("tail")], { deletionGracePeriodSeconds: 1 }),
    false,
  ],
])("decides whether a pod is lingering when %s", (_, one, is) =>
  expect(isTerminationBlockedBySidecar(one, now)).toBe(is),
);

test("shortens the grace period of lingering pods only", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const stored = harness.kube.find<Pod>("Pod retail/shop-2-0")!;
  const { status, metadata } = pod([ended, runs("tail")]);
  const { deletionTimestamp } = metadata;
  const going = { ...stored.metadata, deletionTimestamp, deletionGracePeriodSeconds: 120 };
  harness.kube.put({ ...stored, status, metadata: going });
  const deletion = vi.spyOn(harness.kube, "delete");
  await harness.reconcile();
  expect(deletion).toHaveBeenCalledWith(expect.anything(), stored.metadata.uid, { graceSeconds: 1 });
  expect(harness.listDeleteCalls("Pod")).toEqual(["delete Pod retail/shop-2-0"]);
});
