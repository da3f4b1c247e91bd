/** Mistakes in spec.storage destroy nothing, corrections recover, and replacements keep to the plan. */
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { describeObjectRef, type Pod } from "../../../lib/kube/objects";
import { KubeError, type KubeDeleteOptions } from "../../../lib/kube/port";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { VolumeTestHarness } from "../../../test/kit/controller/volumeHarness";
import type { VolumeClaim } from "./volume";

const PVC = "PersistentVolumeClaim";

/** Binds claims of the working classes up to a size limit. A pod stays Pending until its claims are bound. */
class ProvisionedCluster extends VolumeTestHarness {
  readonly deletedBoundClaims: string[] = [];
  readonly workingClasses = new Set(["standard", "fast"]);

  constructor() {
    super();
    ["standard", "fast", "broken"].forEach((name) => this.addClass(name));
    const remove = this.kube.delete.bind(this.kube);
    this.kube.delete = async (ref, uid) => {
      const claim = this.kube.find<VolumeClaim>(describeObjectRef(ref));
      if (claim?.status?.phase !== "Bound") return remove(ref, uid);
      this.deletedBoundClaims.push(ref.name);
      await this.kube.patch(ref, { metadata: { deletionTimestamp: new Date(this.nowMs).toISOString() } });
    };
  }

  addClass(name: string, volumeBindingMode = "Immediate", reclaimPolicy = "Delete"): void {
    const annotations = { "storageclass.kubernetes.io/is-default-class": String(name === "standard") };
    this.kube.put({
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name, annotations },
      allowVolumeExpansion: true,
      volumeBindingMode,
      reclaimPolicy,
    });
  }

  setQuota(key: string, hard: string, used: string): void {
    const status = { hard: { [key]: hard }, used: { [key]: used } };
    const metadata = { name: "disks", namespace: "retail" };
    this.kube.put({ apiVersion: "v1", kind: "ResourceQuota", metadata, status });
  }

  findClaim = (name: string) => this.kube.find<VolumeClaim>(`${PVC} retail/${name}`);

  listClaims = (): string[] =>
    this.kube.all<VolumeClaim>(PVC).map(({ spec, status }) => `${spec?.storageClassName} ${status?.phase}`);

  private provision(claim: VolumeClaim): VolumeClaim {
    const { storageClassName = "standard", resources } = claim.spec ?? {};
    const binds = this.workingClasses.has(storageClassName) && resources?.requests?.["storage"] !== "900Ti";
    const provisioner = storageClassName !== "manual" && {
      "volume.kubernetes.io/storage-provisioner": "disks",
    };
    const annotations = { ...claim.metadata.annotations, ...provisioner };
    return {
      ...claim,
      metadata: { creationTimestamp: new Date(this.nowMs).toISOString(), ...claim.metadata, annotations },
      spec: { ...claim.spec, storageClassName },
      status: binds ? { phase: "Bound", capacity: resources?.requests } : { phase: "Pending" },
    };
  }

  override syncStatefulSets(): void {
    super.syncStatefulSets();
    for (const claim of this.kube.all(PVC)) this.kube.put(this.provision(claim));
    for (const pod of this.kube.all<Pod>("Pod")) {
      if (pod.spec?.restartPolicy === "Never") continue;
      const extra =
        pod.spec?.volumes?.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []) ?? [];
      const runs = [`data-${pod.metadata.name}`, ...extra].every(
        (name) => this.findClaim(name)?.status?.phase === "Bound",
      );
      const containerStatuses = pod.spec?.containers.map(({ name, resources }) => ({ name, resources }));
      this.kube.putStatus(pod, { ...pod.status, containerStatuses, phase: runs ? "Running" : "Pending" });
    }
  }

  override refreshMemberStatuses(): void {
    super.refreshMemberStatuses();
    for (const name of this.agents.members.keys())
      if (this.kube.find<Pod>(`Pod retail/${name}-0`)?.status?.phase !== "Running")
        this.agents.members.delete(name);
  }

  /** Applies a spec, and returns the pod deletions and switchovers that follow. */
  change(spec: MySQLClusterSpec): Promise<string[]> {
    this.applySpec(spec);
    this.refreshMemberStatuses();
    return this.settle();
  }
}

/** Also assigns pods to a node, which trial pods need. A trial gets its node once its volumes can be provisioned. */
class ScheduledCluster extends ProvisionedCluster {
  listTrials = () => this.kube.all<Pod>("Pod").filter(({ spec }) => spec?.restartPolicy === "Never");

  override syncStatefulSets(): void {
    super.syncStatefulSets();
    for (const pod of this.kube.all<Pod>("Pod")) {
      const classes = (pod.spec?.volumes ?? []).flatMap(
        ({ ephemeral, persistentVolumeClaim }) =>
          (ephemeral?.volumeClaimTemplate ?? this.findClaim(persistentVolumeClaim?.claimName ?? ""))?.spec
            ?.storageClassName ?? [],
      );
      const nodeName = classes.every((name) => this.workingClasses.has(name)) ? "a" : undefined;
      const metadata = { creationTimestamp: new Date(this.nowMs).toISOString(), ...pod.metadata };
      this.kube.put({ ...pod, metadata, spec: { ...pod.spec, nodeName } } as Pod);
    }
  }
}

async function start(spec: MySQLClusterSpec = {}, cluster = new ProvisionedCluster()) {
  await cluster.createReadyCluster(spec, spec.instances === 1 ? ["shop-0"] : undefined);
  return cluster;
}

function expectStalled(cluster: ProvisionedCluster, message: string): void {
  expect(cluster.condition("Stalled").message).toContain(message);
  expect(cluster.condition("Stalled")).toMatchObject({ status: "True", reason: "VolumeUnavailable" });
}

const onClass = (storageClass: string) => ({ storage: { storageClass } });
const POOL = { name: "reports", instances: 1 };

describe("replacing a data volume", () => {
  test.each<[string, MySQLClusterSpec, MySQLClusterSpec]>([
    ["spec.storage", {}, onClass("typo")],
    ["spec.overrides[0].storage", {}, { overrides: [{ ordinals: [2], ...onClass("typo") }] }],
    [
      "spec.readReplicas[0].storage",
      { readReplicas: [POOL] },
      { readReplicas: [{ ...POOL, ...onClass("typo") }] },
    ],
  ])("a missing class in %s deletes nothing, and reverting clears Stalled", async (field, before, after) => {
    const cluster = await start(before);
    expect(await cluster.change(after)).toEqual([]);
    expectStalled(cluster, `${field}.storageClass: StorageClass typo does not exist`);
    expect(await cluster.change(before)).toEqual([]);
    expect(cluster.deletedBoundClaims).toEqual([]);
    expect(cluster.condition("Ready").status).toBe("True");
  });

  test("the move starts once the missing class is created", async () => {
    const cluster = await start();
    expect(await cluster.change(onClass("late"))).toEqual([]);
    cluster.addClass("late");
    cluster.workingClasses.add("late");
    await cluster.settle();
    expect(cluster.listClaims()).toEqual(Array(3).fill("late Bound"));
  });

  test.each([
    ["fast.storageclass.storage.k8s.io/requests.storage", "5Gi"],
    ["fast.storageclass.storage.k8s.io/persistentvolumeclaims", "0"],
  ])("a quota on %s deletes nothing", async (key, hard) => {
    const cluster = await start();
    cluster.setQuota(key, hard, "0");
    await cluster.change(onClass("fast"));
    expect(cluster.deletedBoundClaims).toEqual([]);
    expectStalled(cluster, `ResourceQuota disks limits ${key} to ${hard}`);
  });

  test("the status drops the old class as soon as a claim is deleted", async () => {
    const cluster = await start();
    cluster.applySpec(onClass("fast"));
    for (let run = 0; run < 20 && cluster.deletedBoundClaims.length === 0; run++) {
      cluster.recreatePods();
      await cluster.reconcile();
    }
    expect(cluster.cluster().status?.volumes?.map(({ storageClass }) => storageClass)).toEqual([
      "standard",
      "standard",
      undefined,
    ]);
  });

  test("a LimitRange that rejects the new claim deletes nothing", async () => {
    const cluster = await start();
    cluster.kube.dryRunCreate = () =>
      Promise.reject(new KubeError(403, "create the claim", "maximum storage usage is 5Gi"));
    await cluster.change(onClass("fast"));
    expect(cluster.deletedBoundClaims).toEqual([]);
    expectStalled(cluster, "maximum storage usage is 5Gi");
  });

  test("update.preflight: none allows a move to static volumes without a StorageClass object", async () => {
    const cluster = await start();
    cluster.workingClasses.add("manual");
    await cluster.change({ ...onClass("manual"), update: { preflight: "none" } });
    expect(cluster.listClaims()).toEqual(Array(3).fill("manual Bound"));
  });

  test("a full quota allows a replacement that needs no more than the old volume frees", async () => {
    const cluster = await start();
    cluster.setQuota("requests.storage", "30Gi", "30Gi");
    await cluster.change(onClass("fast"));
    expect(cluster.listClaims()).toEqual(Array(3).fill("fast Bound"));
  });

  test.each<[string, MySQLClusterSpec, MySQLClusterSpec]>([
    ["naming the previous class", onClass("standard"), onClass("broken")],
    ["removing storageClass", {}, onClass("broken")],
    ["restoring class and size", {}, { storage: { storageClass: "fast", size: "900Ti" } }],
  ])("%s recovers from a volume that is never provisioned", async (_, before, after) => {
    const cluster = await start(before);
    await cluster.change(after);
    cluster.nowMs += 600_000;
    await cluster.reconcile();
    const stalled = cluster.condition("Stalled").message;
    await cluster.change(before);
    expect(cluster.listClaims()).toEqual(Array(3).fill("standard Bound"));
    expect(cluster.deletedBoundClaims).toEqual(["data-shop-2-0"]);
    expect(cluster.condition("Ready").status).toBe("True");
    expect(stalled).toContain("kubectl describe pvc data-shop-2-0");
  });

  test("a rebuild is refused after the volume's class has been deleted", async () => {
    const cluster = await start(onClass("fast"));
    cluster.kube.objects.delete("StorageClass fast");
    cluster.createOperation("fix", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
    expect(await cluster.settle()).toEqual([]);
    expect(cluster.status("fix").result).toContain("StorageClass fast does not exist");
  });

  test("a statically provisioned volume is rebuilt without a StorageClass object", async () => {
    const cluster = new ProvisionedCluster();
    cluster.workingClasses.add("manual");
    await start(onClass("manual"), cluster);
    cluster.createOperation("fix", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
    await cluster.settle();
    expect(cluster.status("fix").phase).toBe("Succeeded");
  });

  test("a pod whose claim was deleted keeps running while no replacement can be provisioned", async () => {
    const cluster = await start(onClass("fast"));
    cluster.kube.objects.delete("StorageClass fast");
    cluster.deleteVolumes("shop-2");
    expect(await cluster.settle()).toEqual([]);
    expectStalled(cluster, "StorageClass fast does not exist");
  });
});

describe("the trial volume", () => {
  test("keeps every volume if the class provisions nothing, and is removed by a revert", async () => {
    const cluster = new ScheduledCluster();
    await start({}, cluster);
    expect(await cluster.change(onClass("broken"))).toEqual([]);
    cluster.nowMs += 600_000;
    await cluster.reconcile();
    expectStalled(cluster, "spec.storage: StorageClass broken has not provisioned a trial volume");
    await cluster.change({});
    expect([cluster.deletedBoundClaims, cluster.listTrials()]).toEqual([[], []]);
    expect(cluster.condition("Ready").status).toBe("True");
  });

  test.each<[string, number, (cluster: ScheduledCluster) => void]>([
    ["is created once for a correction to a working class", 1, () => undefined],
    [
      "is omitted if it would leave a disk behind",
      0,
      (cluster) => cluster.addClass("fast", "Immediate", "Retain"),
    ],
    [
      "is omitted if the quota has no room for it",
      0,
      (cluster) => cluster.setQuota("requests.storage", "30Gi", "30Gi"),
    ],
  ])("%s", async (_, trials, prepare) => {
    const cluster = new ScheduledCluster();
    await start({}, cluster);
    await cluster.change(onClass("broken"));
    prepare(cluster);
    const deleted = await cluster.change(onClass("fast"));
    expect(cluster.listClaims()).toEqual(Array(3).fill("fast Bound"));
    expect(deleted.filter((call) => call.endsWith("-volume-trial"))).toHaveLength(1 + trials);
    expect(cluster.listTrials()).toEqual([]);
  });
});

test("a claim that binds just before its deletion is kept", async () => {
  const cluster = new ProvisionedCluster();
  cluster.kube.put(buildSampleCluster({ instances: 1, ...onClass("typo") }));
  await cluster.settle();
  const remove = cluster.kube.delete.bind(cluster.kube);
  cluster.kube.delete = async (ref, uid, { resourceVersion }: KubeDeleteOptions = {}) => {
    if (ref.kind === PVC) {
      const { metadata } = await cluster.kube.patch(ref, { spec: { volumeName: "restored" } });
      if (resourceVersion !== undefined && resourceVersion !== metadata.resourceVersion)
        throw new KubeError(409, "delete the claim", "conflict");
    }
    return remove(ref, uid);
  };
  await expect(cluster.change({ instances: 1 })).rejects.toThrow("conflict");
  await cluster.settle();
  expect([cluster.listDeleteCalls(PVC), cluster.listDeleteCalls("Pod")]).toEqual([[], []]);
});

test("correcting the class of a new cluster replaces its unbound claim", async () => {
  const cluster = new ProvisionedCluster();
  cluster.kube.put(buildSampleCluster({ instances: 1, ...onClass("typo") }));
  await cluster.settle();
  expectStalled(cluster, "spec.storage.storageClass: StorageClass typo does not exist");
  await cluster.change({ instances: 1 });
  expect(cluster.listClaims()).toEqual(["standard Bound"]);
});

describe("adding an extra volume to a single instance", () => {
  const withLogs = (storageClass: string, size = "1Gi"): MySQLClusterSpec => ({
    instances: 1,
    storage: { extra: [{ name: "logs", size, storageClass, mountPath: "/logs" }] },
  });

  test.each([
    ["a missing class", withLogs("typo")],
    ["a class that provisions nothing", withLogs("broken")],
    ["an impossible size", withLogs("fast", "900Ti")],
  ])("%s keeps the pod running, and the correction restarts it once", async (_, mistake) => {
    const cluster = await start({ instances: 1 });
    expect(await cluster.change(mistake)).toEqual([]);
    cluster.nowMs += 600_000;
    await cluster.reconcile();
    expectStalled(cluster, "spec.storage.extra[0]");
    expect(await cluster.change(withLogs("fast"))).toEqual(["delete Pod retail/shop-0-0"]);
    expect(cluster.listClaims()).toEqual(["standard Bound", "fast Bound"]);
  });

  test("an unbound claim of a removed entry is replaced when the entry returns", async () => {
    const cluster = await start({ instances: 1 });
    await cluster.change(withLogs("typo"));
    expect(await cluster.change({ instances: 1 })).toEqual([]);
    await cluster.change(withLogs("fast"));
    expect(cluster.listClaims()).toEqual(["standard Bound", "fast Bound"]);
  });

  test("a trial pod binds a WaitForFirstConsumer claim on the instance's node before the restart", async () => {
    const cluster = new ScheduledCluster();
    await start({ instances: 1 }, cluster);
    cluster.addClass("local", "WaitForFirstConsumer");
    expect(await cluster.change(withLogs("local"))).toEqual([]);
    expect(cluster.listTrials()[0].spec).toMatchObject({
      volumes: [{ persistentVolumeClaim: { claimName: "logs-shop-0-0" } }],
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [{ matchFields: [{ values: ["a"] }] }],
          },
        },
      },
    });
    cluster.nowMs += 600_000;
    await cluster.reconcile();
    expectStalled(cluster, "no volume has been provisioned for logs-shop-0-0");
    expect(JSON.stringify(cluster.kube.all("StatefulSet"))).not.toContain("logs-shop-0-0");
    cluster.workingClasses.add("local");
    expect(await cluster.settle()).toContain("delete Pod retail/shop-0-0");
    expect(cluster.listTrials()).toEqual([]);
  });

  test("without a trial pod, the restart does not wait for a claim that binds only when a pod uses it", async () => {
    const cluster = await start({ instances: 1 });
    cluster.addClass("local", "WaitForFirstConsumer");
    expect(await cluster.change(withLogs("local"))).toEqual(["delete Pod retail/shop-0-0"]);
  });
});

test("volume expansion after an in-place resize restarts nothing", async () => {
  const sized = (cpu: string, size: string) => ({
    instances: 1,
    resources: { requests: { cpu } },
    storage: { size },
  });
  const cluster = await start(sized("50m", "1Gi"));
  for (const spec of [sized("100m", "1Gi"), sized("100m", "2Gi"), sized("100m", "3Gi"), sized("50m", "4Gi")])
    expect(await cluster.change(spec)).toEqual([]);
  expect(cluster.kube.calls.filter((call) => call.startsWith("release "))).toHaveLength(3);
  expect(cluster.kube.calls.filter((call) => call.startsWith("resize "))).toHaveLength(2);
});

describe("outside the maintenance window", () => {
  const maintenance = { windows: [{ schedule: "0 3 * * *", duration: "2h" }], restarts: "window" } as const;

  test("a move to another class waits, and the cluster stays Ready", async () => {
    const cluster = await start({ maintenance });
    expect(await cluster.change({ maintenance, ...onClass("fast") })).toEqual([]);
    expect(cluster.deletedBoundClaims).toEqual([]);
    expect(cluster.cluster().status?.phase).toBe("Ready");
    expect(cluster.cluster().status?.pending?.[0]).toContain(
      "the maintenance window at 2026-11-22T03:00:00Z",
    );
    cluster.nowMs = Date.parse("2026-11-22T03:00:00Z");
    await cluster.settle();
    expect(cluster.listClaims()).toEqual(Array(3).fill("fast Bound"));
  });

  test("a reconfigure operation performs its restarts", async () => {
    const cluster = await start({ maintenance });
    cluster.createOperation("tune", {
      type: "reconfigure",
      reconfigure: { config: { innodb_page_cleaners: 2 } },
    });
    await cluster.settle();
    expect(cluster.status("tune").phase).toBe("Succeeded");
  });

  test("an upgrade operation performs its restarts", async () => {
    const cluster = await start({ maintenance, image: "corp/mysql:9.7.4" });
    cluster.createOperation("patch", {
      type: "upgrade",
      upgrade: { version: "9.7.5", image: "corp/mysql:9.7.5" },
    });
    expect(await cluster.settle(), cluster.getProgressMessage("patch")).toContain(
      "delete Pod retail/shop-0-0",
    );
  });

  test("an online reconfigure does not release the restarts of an earlier change", async () => {
    const cluster = await start({ maintenance });
    await cluster.change({ maintenance, config: { innodb_page_cleaners: 2 } });
    cluster.createOperation("tune", {
      type: "reconfigure",
      reconfigure: { config: { max_connections: 300 } },
    });
    expect(await cluster.settle()).toEqual([]);
    expect(cluster.status("tune").phase).toBe("Succeeded");
  });
});

describe("the witness's volume", () => {
  const withWitness = (size?: string): MySQLClusterSpec => ({
    instances: 2,
    storage: { size: "200Gi" },
    witness: size === undefined ? {} : { storage: { size } },
  });
  const getRequest = (cluster: ProvisionedCluster) =>
    cluster.findClaim("data-shop-witness-0")?.spec?.resources?.requests?.["storage"];

  async function reconcile(cluster: ProvisionedCluster, spec: MySQLClusterSpec): Promise<void> {
    cluster.applySpec(spec);
    for (let round = 0; round < 8; round++) {
      await cluster.reconcile();
      cluster.nowMs += 60_000;
      cluster.syncStatefulSets();
      cluster.refreshMemberStatuses();
    }
  }

  test("keeps the 1Gi that an earlier release gave it", async () => {
    const cluster = new ProvisionedCluster();
    cluster.listInstanceNames = () => ["shop-0", "shop-1", "shop-witness"];
    await cluster.createReadyCluster(withWitness("1Gi"), cluster.listInstanceNames());
    await reconcile(cluster, withWitness());
    expect(getRequest(cluster)).toBe("1Gi");
    expect(cluster.listDeleteCalls("Pod")).toEqual([]);
  });

  test("is requested again with the default size if the first size was never provisioned", async () => {
    const cluster = new ProvisionedCluster();
    await cluster.createReadyCluster({ instances: 2, storage: { size: "200Gi" } }, ["shop-0", "shop-1"]);
    await reconcile(cluster, withWitness("900Ti"));
    expect(getRequest(cluster)).toBe("900Ti");
    await reconcile(cluster, withWitness());
    expect(getRequest(cluster)).toBe("10Gi");
    expect(cluster.deletedBoundClaims).toEqual([]);
  });
});
