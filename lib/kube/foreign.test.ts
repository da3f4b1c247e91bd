/** An object that has one of a cluster's names but another owner is left unchanged and reported. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { KubeObjectApplier } from "./apply";
import { describeObjectRef, toObjectRef, type KubeObject } from "./objects";
import { FakeKube, buildSampleCluster } from "../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../test/kit/controller/clusterHarness";
import type { ReconcileDependencies } from "../../capabilities/core/loop/dependencies";

const RBAC = "rbac.authorization.k8s.io/v1";
const API: Readonly<Record<string, string>> = {
  Role: RBAC,
  RoleBinding: RBAC,
  PodDisruptionBudget: "policy/v1",
  StatefulSet: "apps/v1",
  EndpointSlice: "discovery.k8s.io/v1",
};

/** Builds an object that belongs to the given cluster, or to none. */
function foreign(kind: string, name: string, cluster?: string): KubeObject {
  const labels = { app: "web", ...(cluster !== undefined && { "porpoise.dev/cluster": cluster }) };
  const metadata = { name, namespace: "retail", uid: `foreign-${name}`, labels };
  const data = { "tls.crt": "Y2VydA==", "tls.key": "a2V5" };
  return { apiVersion: API[kind] ?? "v1", kind, metadata, data, spec: { type: "ClusterIP" } } as KubeObject;
}

let harness: ClusterTestHarness;
beforeEach(() => {
  harness = new ClusterTestHarness();
});

const stored = (object: KubeObject) =>
  JSON.stringify(harness.kube.find(describeObjectRef(toObjectRef(object))));
const stalledMessage = () => harness.condition("Stalled").message;
const clusterLabel = (key: string) => harness.kube.find(key)?.metadata.labels?.["porpoise.dev/cluster"];

/** Creates a cluster alongside the object and reconciles twice. Returns the object's original JSON. */
async function createClusterAlongside(object: KubeObject, spec: MySQLClusterSpec = {}): Promise<string> {
  harness.kube.put(object);
  const before = stored(object);
  harness.kube.put(buildSampleCluster(spec));
  await harness.reconcile();
  harness.nowMs += 30_000;
  await harness.reconcile();
  return before;
}

const POD_DEPENDENCIES = [
  ["ConfigMap", "shop-config"],
  ["Secret", "shop-tls"],
  ["Secret", "shop-agent"],
  ["ServiceAccount", "shop"],
  ["Role", "shop"],
  ["RoleBinding", "shop"],
  ["Service", "shop-primary"],
  ["Service", "shop-replicas"],
  ["Service", "shop-instances"],
] as const;
const OTHER_OBJECTS = [
  ["Service", "shop"],
  ["PodDisruptionBudget", "shop"],
] as const;

describe("a new cluster with a pre-existing object", () => {
  test.each(POD_DEPENDENCIES)("leaves %s %s unchanged and creates no pods", async (kind, name) => {
    const object = foreign(kind, name);
    const before = await createClusterAlongside(object);
    expect(stored(object)).toBe(before);
    expect(harness.listStatefulSetNames()).toEqual([]);
    expect(harness.condition("Stalled")).toEqual({
      status: "True",
      reason: "NameTaken",
      message:
        `${kind} retail/${name} is not managed by Porpoise (it has no label porpoise.dev/cluster: shop) and was not modified. ` +
        "Delete it, or add the label to let Porpoise overwrite it and delete it with the cluster. " +
        "No pods are created or restarted until this is resolved.",
    });
    expect(harness.condition("Ready")).toMatchObject({ status: "False", reason: "NameTaken" });
    expect(harness.cluster().status?.phase).toBe("Failed");
    expect(harness.events("Refused")).toHaveLength(1);
  });

  test.each(OTHER_OBJECTS)("leaves %s %s unchanged and creates everything else", async (kind, name) => {
    const object = foreign(kind, name);
    const before = await createClusterAlongside(object);
    expect(stored(object)).toBe(before);
    expect(harness.listStatefulSetNames()).toHaveLength(3);
    expect(stalledMessage()).toContain(`${kind} retail/${name} is not managed by Porpoise`);
    expect(harness.cluster().status?.phase).toBe("Creating");
  });

  test.each([...POD_DEPENDENCIES, ...OTHER_OBJECTS])(
    "continues automatically once %s %s is deleted",
    async (kind, name) => {
      const object = foreign(kind, name);
      await createClusterAlongside(object);
      await harness.kube.delete(toObjectRef(object));
      await harness.reconcile();
      await harness.reconcile();
      expect(harness.condition("Stalled").status).toBe("False");
      expect(harness.listStatefulSetNames()).toHaveLength(3);
      expect(clusterLabel(`${kind} retail/${name}`)).toBe("shop");
    },
  );

  test("adopts the object once it has the cluster's label", async () => {
    const object = foreign("ConfigMap", "shop-config");
    await createClusterAlongside(object);
    const labels = { "porpoise.dev/cluster": "shop" };
    await harness.kube.patch(toObjectRef(object), { metadata: { labels } });
    await harness.reconcile();
    await harness.reconcile();
    expect(harness.condition("Stalled").status).toBe("False");
    expect(stored(object)).toContain("my.cnf");
  });

  test("reports two conflicting objects together", async () => {
    harness.kube.put(foreign("ConfigMap", "shop-config"));
    await createClusterAlongside(foreign("Service", "shop"));
    expect(stalledMessage()).toMatch(/ConfigMap retail\/shop-config.*Service retail\/shop is/);
  });
});

describe("when a reconciler fails", () => {
  test("its foreign objects are still reported and block pod creation", async () => {
    harness.kube.rejectedKeys.add("Service retail/shop-replicas");
    harness.kube.put(foreign("Service", "shop-primary"));
    harness.kube.put(buildSampleCluster());
    for (let i = 0; i < 2; i++) await expect(harness.reconcile()).rejects.toThrow("refused by the test");
    expect(harness.listStatefulSetNames()).toEqual([]);
    expect(stalledMessage()).toContain("Service retail/shop-primary is not managed by Porpoise");
  });

  test("no pods are created until it has checked the ownership of its objects", async () => {
    harness.kube.put(buildSampleCluster());
    const list = harness.kube.list.bind(harness.kube);
    harness.kube.list = async (query) => {
      if (query.kind === "Service") throw new Error("no answer");
      return list(query);
    };
    await expect(harness.reconcile()).rejects.toThrow("no answer");
    expect(harness.listStatefulSetNames()).toEqual([]);
    harness.kube.list = list;
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toHaveLength(3);
  });

  test("a running cluster's StatefulSets and pods stay unchanged until the ConfigMap is applied", async () => {
    await harness.createReadyCluster({ config: { innodb_page_cleaners: 2 } });
    const sets = () => JSON.stringify(harness.kube.all("StatefulSet").map(({ metadata }) => metadata));
    const before = sets();
    harness.kube.rejectedKeys.add("ConfigMap retail/shop-config");
    harness.applySpec({ config: { innodb_page_cleaners: 4 } });
    harness.simulateHealthyMembers(["shop-0", "shop-1", "shop-2"]);
    harness.nowMs += 30_000;
    for (let i = 0; i < 3; i++) await expect(harness.reconcile()).rejects.toThrow("refused by the test");
    expect(sets()).toBe(before);
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
    expect(harness.condition("Available").status).toBe("True");
  });

  test("StatefulSets that depend on a failed object are not applied", async () => {
    harness.kube.rejectedKeys.add("ServiceAccount retail/shop");
    harness.kube.put(buildSampleCluster());
    await expect(harness.reconcile()).rejects.toThrow("refused by the test");
    expect(harness.listStatefulSetNames()).toEqual([]);
  });
});

describe("a name conflict with another cluster", () => {
  test.each([
    ["Service", "shop-primary", "shop-primary"],
    ["Service", "shop-replicas", "shop-replicas"],
    ["Service", "shop-instances", "shop-instances"],
  ])("leaves %s %s unchanged and names its cluster", async (kind, name, owner) => {
    const object = foreign(kind, name, owner);
    const before = await createClusterAlongside(object);
    expect(stored(object)).toBe(before);
    expect(stalledMessage()).toContain(
      `${kind} retail/${name} belongs to cluster ${owner} and was not modified. Use a different name for one of the two clusters.`,
    );
  });

  test("blocks only the affected read replica pool", async () => {
    harness.kube.put(foreign("StatefulSet", "shop-eu-0", "shop-eu"));
    const object = foreign("Service", "shop-eu", "shop-eu");
    const before = await createClusterAlongside(object, { readReplicas: [{ name: "eu" }, { name: "us" }] });
    expect(stored(object)).toBe(before);
    const names = harness.listStatefulSetNames().sort();
    expect(names).toEqual(["shop-0", "shop-1", "shop-2", "shop-eu-0", "shop-us-0"]);
    expect(clusterLabel("StatefulSet retail/shop-eu-0")).toBe("shop-eu");
    expect(stalledMessage()).toContain("Service retail/shop-eu belongs to cluster shop-eu");
    expect(stalledMessage()).not.toContain("No pods");
  });
});

describe("a running cluster", () => {
  test("restarts no pods but is still managed when its ConfigMap becomes foreign", async () => {
    await harness.createReadyCluster();
    const object = foreign("ConfigMap", "shop-config");
    harness.kube.put(object);
    const before = stored(object);
    const sets = () => JSON.stringify(harness.kube.all("StatefulSet"));
    const setsBefore = sets();
    harness.applySpec({ config: { innodb_page_cleaners: 2 }, pod: { labels: { team: "x" } } });
    harness.simulateHealthyMembers(["shop-0", "shop-1", "shop-2"]);
    for (let i = 0; i < 3; i++) await harness.reconcile();
    expect(stored(object)).toBe(before);
    expect(sets()).toBe(setsBefore);
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
    expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "NameTaken" });
    expect(harness.condition("Available").status).toBe("True");
    expect(harness.cluster().status?.primary).toBe("shop-0");
  });

  test("is not revalidated against newer rules when it is stalled by a foreign Service", async () => {
    await harness.createReadyCluster();
    harness.kube.put(foreign("Service", "shop"));
    harness.nowMs += 30_000;
    await harness.reconcile();
    const validations: boolean[] = [];
    const validate: ReconcileDependencies["validate"] = (_, previous) => {
      validations.push(previous !== undefined);
      return [];
    };
    harness.dependencies = { ...harness.dependencies, validate };
    await harness.reconcile();
    expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "NameTaken" });
    expect(validations).toEqual([]);
  });

  test("restores the label of an object that it owns", async () => {
    await harness.createReadyCluster();
    const ref = { apiVersion: "v1", kind: "Service", namespace: "retail", name: "shop" };
    await harness.kube.patch(ref, { metadata: { labels: { "porpoise.dev/cluster": null } } });
    harness.nowMs += 30_000;
    await harness.reconcile();
    expect(harness.condition("Stalled").status).toBe("False");
    expect(clusterLabel("Service retail/shop")).toBe("shop");
  });

  test("does not delete a foreign EndpointSlice when a pool is removed", async () => {
    await harness.createReadyCluster({ readReplicas: [{ name: "eu" }] });
    harness.kube.put(foreign("EndpointSlice", "shop-eu"));
    harness.applySpec({});
    harness.simulateHealthyMembers(["shop-0", "shop-1", "shop-2"]);
    await harness.reconcile();
    expect(harness.listDeleteCalls("Service")).toEqual(["delete Service retail/shop-eu"]);
    expect(harness.listDeleteCalls("EndpointSlice")).toEqual([]);
  });

  test.each([
    ["deletes an instance's unlabelled data volume", undefined, 1, "is deleted"],
    ["keeps another cluster's volume and reports that", "other", 0, "is retained"],
  ])("with scaleIn: delete, %s", async (_, owner, deleted, expectedMessage) => {
    await harness.createReadyCluster();
    harness.kube.put(foreign("PersistentVolumeClaim", "data-shop-2-0", owner));
    harness.applySpec({ instances: 2, storage: { scaleIn: "delete" } });
    harness.simulateHealthyMembers(["shop-0", "shop-1"]);
    harness.agents.members.delete("shop-2");
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toEqual(["shop-0", "shop-1"]);
    expect(harness.listDeleteCalls("PersistentVolumeClaim")).toHaveLength(deleted);
    expect(harness.events("MemberRemoved").join()).toContain(`Its volume data-shop-2-0 ${expectedMessage}.`);
  });

  const AGENT = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-agent" };
  const agentSecret = () => JSON.stringify(harness.kube.find("Secret retail/shop-agent"));

  /** Removes the label and owner, as a restore from a backup would. */
  async function unlabel(name: string): Promise<void> {
    const bare = { labels: { "porpoise.dev/cluster": null }, ownerReferences: null };
    await harness.kube.patch({ ...AGENT, name }, { metadata: bare });
  }

  test("renews an unlabelled agent certificate that its own CA signed", async () => {
    await harness.createReadyCluster();
    await unlabel("shop-agent");
    const before = agentSecret();
    harness.nowMs += 70 * 24 * 3_600_000;
    await harness.reconcile();
    expect(agentSecret()).not.toBe(before);
    expect(clusterLabel("Secret retail/shop-agent")).toBe("shop");
    expect(harness.condition("Stalled").status).toBe("False");
    expect(harness.condition("Available").status).toBe("True");
  });

  test("uses an unlabelled agent certificate from the user's CA until it expires, without overwriting it", async () => {
    await harness.createReadyCluster();
    await unlabel("shop-ca");
    await unlabel("shop-agent");
    const before = agentSecret();
    harness.nowMs += 70 * 24 * 3_600_000;
    await harness.reconcile();
    expect(agentSecret()).toBe(before);
    expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "NameTaken" });
    expect(harness.condition("Available").status).toBe("True");
    harness.nowMs += 30 * 24 * 3_600_000;
    await harness.reconcile();
    expect(harness.condition("Available").status).toBe("Unknown");
  });

  test("reads but does not write a TLS Secret that has become foreign", async () => {
    await harness.createReadyCluster();
    const object = foreign("Secret", "shop-tls");
    harness.kube.put(object);
    const before = stored(object);
    let tries = 0;
    const create = harness.kube.create.bind(harness.kube);
    harness.kube.create = async (one) => {
      if (one.kind === "Secret") tries += 1;
      return create(one);
    };
    await harness.reconcile();
    expect(stored(object)).toBe(before);
    expect(tries).toBe(0);
    expect(stalledMessage()).toContain("Secret retail/shop-tls is not managed by Porpoise");
    expect(harness.condition("TLSValid").status).toBe("Unknown");
    expect(harness.condition("Available").status).toBe("True");
  });

  test("leaves foreign EndpointSlices in place when it is deleted", async () => {
    await harness.createReadyCluster();
    harness.kube.put(foreign("EndpointSlice", "shop-primary"));
    harness.kube.put(foreign("EndpointSlice", "shop-replicas", "shop"));
    const { metadata } = harness.cluster();
    harness.kube.put({
      ...harness.cluster(),
      metadata: { ...metadata, deletionTimestamp: "2026-11-21T12:00:00Z" },
    });
    for (const pod of harness.kube.all("Pod")) await harness.kube.delete(toObjectRef(pod));
    for (let i = 0; i < 4; i++) if (harness.kube.all("MySQLCluster").length > 0) await harness.reconcile();
    expect(harness.kube.all("MySQLCluster")).toEqual([]);
    expect(harness.kube.all("EndpointSlice").map(({ metadata: { name } }) => name)).toEqual(["shop-primary"]);
  });
});

describe("applier", () => {
  const labels = { "porpoise.dev/cluster": "shop" };
  const buildOwned = (kind: string, spec: object = {}): KubeObject => {
    const object = foreign(kind, "shop");
    return { ...object, metadata: { name: "shop", namespace: "retail", labels }, spec } as KubeObject;
  };

  test("does not fetch objects that a watch has cached", async () => {
    const kube = new FakeKube();
    let gets = 0;
    let nowMs = 0;
    const counting = {
      apply: <T extends KubeObject>(object: T) => kube.apply(object),
      get: <T extends KubeObject>(ref: Parameters<FakeKube["get"]>[0]) => {
        gets += 1;
        return kube.get<T>(ref);
      },
    };
    const applier = new KubeObjectApplier(
      counting,
      () => (nowMs += 30_000),
      (ref) => kube.find(describeObjectRef(ref)),
    );
    await applier.applyAll([buildOwned("Service")]);
    expect(gets).toBe(1);
    await applier.applyAll([buildOwned("Service")]);
    await applier.applyAll([buildOwned("Service", { a: 1 })]);
    expect(gets).toBe(1);
    kube.put(foreign("Service", "shop", "other"));
    expect(await applier.applyAll([buildOwned("Service")])).toMatchObject([{ cluster: "other" }]);
    expect(gets).toBe(1);
  });

  test.each(["ServiceAccount", "Role"])("creates no RoleBinding for a foreign %s", async (kind) => {
    const kube = new FakeKube();
    kube.put(foreign(kind, "shop"));
    const all = ["ServiceAccount", "Role", "RoleBinding"].map((one) => buildOwned(one));
    const found = await new KubeObjectApplier(kube, () => 0).applyAll(all);
    expect(found.map(({ ref }) => ref.kind)).toEqual([kind]);
    expect(kube.find("RoleBinding retail/shop")).toBeUndefined();
  });
});
