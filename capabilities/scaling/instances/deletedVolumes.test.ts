/**
 * Tests volumes that are deleted while in use, which Kubernetes keeps until their pods terminate. The
 * controller must never destroy the last copy of the data.
 */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { VolumeTestHarness } from "../../../test/kit/controller/volumeHarness";

let harness: VolumeTestHarness;
beforeEach(() => {
  harness = new VolumeTestHarness();
});

const settle = () => harness.settle();

describe("deleted volumes in a cluster of three", () => {
  beforeEach(() => harness.createReadyCluster());

  test("are reported immediately, with the next step, in one event", async () => {
    harness.deleteVolumes("shop-1");
    await harness.reconcile();
    const message = expect.stringMatching(
      /^Volume data-shop-1-0 was deleted while in use and will be lost when its pod stops\. /,
    );
    expect(harness.condition("StorageHealthy")).toEqual({ status: "False", reason: "Deleted", message });
    await harness.reconcile();
    expect(harness.events("VolumeDeleted")).toEqual([message]);
  });

  test.each([
    ["one replica's", ["shop-1"], ["delete Pod retail/shop-1-0"]],
    ["the primary's", ["shop-0"], ["transfer shop-0", "delete Pod retail/shop-0-0"]],
    [
      "two",
      ["shop-0", "shop-2"],
      ["delete Pod retail/shop-2-0", "transfer shop-0", "delete Pod retail/shop-0-0"],
    ],
    [
      "all",
      SAMPLE_VOTER_NAMES,
      [
        ...["delete Pod retail/shop-2-0", "delete Pod retail/shop-1-0"],
        ...["transfer shop-0", "delete Pod retail/shop-0-0"],
      ],
    ],
  ])(
    "are replaced one at a time, with a switchover before the primary (%s)",
    async (_, volumes, expected) => {
      harness.deleteVolumes(...volumes);
      expect(await settle()).toEqual(expected);
      expect(harness.listInstancesWithDeletedVolume()).toEqual([]);
      expect(harness.condition("StorageHealthy").status).toBe("True");
      expect(harness.cluster().status?.phase).toBe("Ready");
    },
  );

  test("do not trigger advice to scale out while a replacement temporarily reduces the voters", async () => {
    harness.deleteVolumes("shop-1");
    const { configuration, quorum, ...leader } = harness.agents.members.get("shop-0")!;
    const voters = configuration!.voters.slice(0, 2);
    const fewer = {
      configuration: { ...configuration!, voters },
      quorum: { ...quorum!, voters: 2, alive: 2 },
    };
    harness.agents.members.set("shop-0", { ...leader, ...fewer });
    await harness.reconcile();
    expect(harness.condition("StorageHealthy").message).toContain("Each affected instance will be rebuilt");
  });

  test("are replaced even with update.strategy: onDelete", async () => {
    harness.applySpec({ update: { strategy: "onDelete" } });
    harness.refreshMemberStatuses();
    harness.deleteVolumes("shop-1");
    expect(await settle()).toEqual(["delete Pod retail/shop-1-0"]);
  });

  test("include a claim that is gone because its finalizer was removed", async () => {
    harness.kube.objects.delete("PersistentVolumeClaim retail/data-shop-1-0");
    await harness.reconcile();
    expect(harness.condition("StorageHealthy").reason).toBe("Deleted");
  });

  test("are not replaced while another member is unavailable", async () => {
    harness.deleteVolumes("shop-1", "shop-0");
    harness.agents.members.delete("shop-2");
    const { quorum } = harness.agents.members.get("shop-0")!;
    harness.agents.updateMember("shop-0", { quorum: { ...quorum!, alive: 2 } });
    await harness.reconcileTimes(5);
    expect(harness.listInstancesWithoutPod()).toEqual([]);
    expect(harness.cluster().status?.rollout?.waitingFor).toContain("shop-2");
  });

  test("prevent the replacement of a failing pod that holds the last copy", async () => {
    harness.deleteVolumes(...SAMPLE_VOTER_NAMES);
    harness.agents.members.clear();
    const pod = harness.kube.find("Pod retail/shop-0-0")!;
    const waiting = { reason: "ImagePullBackOff", message: "no such image" };
    const status = { phase: "Pending", containerStatuses: [{ name: "mysql", state: { waiting } }] };
    harness.kube.putStatus(pod, status);
    harness.applySpec({ image: "another" });
    await harness.reconcileTimes(5);
    expect(harness.listInstancesWithoutPod()).toEqual([]);
  });
});

describe("deleted volumes in a cluster that cannot lose a voter", () => {
  const advice = "kubectl scale mysql shop -n retail --replicas=3";

  test.each<[string, MySQLClusterSpec]>([
    ["one instance", { instances: 1 }],
    ["two without a witness", { instances: 2 }],
  ])("block restarts, drains and stops with %s", async (_, spec) => {
    await harness.createReadyCluster(spec, SAMPLE_VOTER_NAMES.slice(0, spec.instances));
    harness.deleteVolumes(...harness.listInstanceNames());
    harness.applySpec({ ...spec, config: { innodb_page_cleaners: 2 } });
    harness.refreshMemberStatuses();
    await harness.reconcileTimes(5);
    expect(harness.condition("StorageHealthy").message).toContain(advice);
    expect(harness.kube.find("PodDisruptionBudget retail/shop")).toMatchObject({
      spec: { minAvailable: spec.instances },
    });
    harness.applySpec({ ...spec, stopped: true });
    harness.refreshMemberStatuses();
    await harness.reconcileTimes(5);
    expect(harness.listInstancesWithoutPod()).toEqual([]);
    expect(harness.condition("Reconciling").message).toContain("Set spec.stopped: false");
    const intent = harness.agents.intents.get("shop-0-0.shop-instances.retail.svc")?.at(-1);
    expect(intent?.stopped).toBeUndefined(); // The cluster keeps serving.
  });

  test("are replaced automatically after a scale-out", async () => {
    await harness.createReadyCluster({ instances: 1 }, ["shop-0"]);
    harness.deleteVolumes("shop-0");
    await harness.reconcile();
    await harness.reconcileSpec({ instances: 3 });
    harness.recreatePods();
    expect(await settle()).toEqual(["transfer shop-0", "delete Pod retail/shop-0-0"]);
    expect(harness.condition("StorageHealthy").status).toBe("True");
  });
});
