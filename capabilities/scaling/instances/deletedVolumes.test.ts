/**
 * Tests volumes that are deleted while in use, which Kubernetes keeps until their pods terminate. The
 * controller must never destroy the last copy of the data.
 */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { VolumeTestHarness } from "../../../test/kit/controller/volumeHarness";

let w: VolumeTestHarness;
beforeEach(() => {
  w = new VolumeTestHarness();
});

const settle = () => w.settle();

describe("deleted volumes in a cluster of three", () => {
  beforeEach(() => w.createReadyCluster());

  test("are reported immediately, with the next step, in one event", async () => {
    w.deleteVolumes("shop-1");
    await w.run();
    const message = expect.stringMatching(
      /^Volume data-shop-1-0 was deleted while in use and will be lost when its pod stops\. /,
    );
    expect(w.condition("StorageHealthy")).toEqual({ status: "False", reason: "Deleted", message });
    await w.run();
    expect(w.events("VolumeDeleted")).toEqual([message]);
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
      w.deleteVolumes(...volumes);
      expect(await settle()).toEqual(expected);
      expect(w.listInstancesWithDeletedVolume()).toEqual([]);
      expect(w.condition("StorageHealthy").status).toBe("True");
      expect(w.cluster().status?.phase).toBe("Ready");
    },
  );

  test("do not trigger advice to scale out while a replacement temporarily reduces the voters", async () => {
    w.deleteVolumes("shop-1");
    const { configuration, quorum, ...leader } = w.agents.members.get("shop-0")!;
    const voters = configuration!.voters.slice(0, 2);
    const fewer = {
      configuration: { ...configuration!, voters },
      quorum: { ...quorum!, voters: 2, alive: 2 },
    };
    w.agents.members.set("shop-0", { ...leader, ...fewer });
    await w.run();
    expect(w.condition("StorageHealthy").message).toContain("Each affected instance will be rebuilt");
  });

  test("are replaced even with update.strategy: onDelete", async () => {
    w.applySpec({ update: { strategy: "onDelete" } });
    w.refreshMemberStatuses();
    w.deleteVolumes("shop-1");
    expect(await settle()).toEqual(["delete Pod retail/shop-1-0"]);
  });

  test("include a claim that is gone because its finalizer was removed", async () => {
    w.kube.objects.delete("PersistentVolumeClaim retail/data-shop-1-0");
    await w.run();
    expect(w.condition("StorageHealthy").reason).toBe("Deleted");
  });

  test("are not replaced while another member is unavailable", async () => {
    w.deleteVolumes("shop-1", "shop-0");
    w.agents.members.delete("shop-2");
    const { quorum } = w.agents.members.get("shop-0")!;
    w.agents.members.set("shop-0", { ...w.agents.members.get("shop-0")!, quorum: { ...quorum!, alive: 2 } });
    for (let i = 0; i < 5; i++) await w.run();
    expect(w.listInstancesWithoutPod()).toEqual([]);
    expect(w.cluster().status?.rollout?.waitingFor).toContain("shop-2");
  });

  test("prevent the replacement of a failing pod that holds the last copy", async () => {
    w.deleteVolumes(...SAMPLE_VOTER_NAMES);
    w.agents.members.clear();
    const pod = w.kube.find("Pod retail/shop-0-0")!;
    const waiting = { reason: "ImagePullBackOff", message: "no such image" };
    const status = { phase: "Pending", containerStatuses: [{ name: "mysql", state: { waiting } }] };
    w.kube.put({ ...pod, status } as never);
    w.applySpec({ image: "another" });
    for (let i = 0; i < 5; i++) await w.run();
    expect(w.listInstancesWithoutPod()).toEqual([]);
  });
});

describe("deleted volumes in a cluster that cannot lose a voter", () => {
  const advice = "kubectl scale mysql shop --replicas=3";

  test.each<[string, MySQLClusterSpec]>([
    ["one instance", { instances: 1 }],
    ["two without a witness", { instances: 2 }],
  ])("block restarts, drains and stops with %s", async (_, spec) => {
    await w.createReadyCluster(spec, SAMPLE_VOTER_NAMES.slice(0, spec.instances));
    w.deleteVolumes(...w.listInstanceNames());
    w.applySpec({ ...spec, config: { innodb_page_cleaners: 2 } });
    w.refreshMemberStatuses();
    for (let i = 0; i < 5; i++) await w.run();
    expect(w.condition("StorageHealthy").message).toContain(advice);
    expect(w.kube.find("PodDisruptionBudget retail/shop")).toMatchObject({
      spec: { minAvailable: spec.instances },
    });
    w.applySpec({ ...spec, stopped: true });
    w.refreshMemberStatuses();
    for (let i = 0; i < 5; i++) await w.run();
    expect(w.listInstancesWithoutPod()).toEqual([]);
    expect(w.condition("Reconciling").message).toContain("Set spec.stopped: false");
    const told = w.agents.intents.get("shop-0-0.shop-instances.retail.svc")?.at(-1);
    expect(told?.stopped).toBeUndefined(); // The cluster keeps serving.
  });

  test("are replaced automatically after a scale-out", async () => {
    await w.createReadyCluster({ instances: 1 }, ["shop-0"]);
    w.deleteVolumes("shop-0");
    await w.run();
    w.applySpec({ instances: 3 });
    await w.run();
    w.recreatePods();
    expect(await settle()).toEqual(["transfer shop-0", "delete Pod retail/shop-0-0"]);
    expect(w.condition("StorageHealthy").status).toBe("True");
  });
});
