/**
 * Tests an API server that rejects writes of one kind, because of RBAC, a quota, a webhook or validation. All
 * other changes and deletions must continue, and the status must give the reason.
 */
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { FakeKube, buildSampleCluster } from "../../../test/kit/controller/fakes";
import {
  ClusterTestHarness,
  createFakeControllerDependencies,
  SAMPLE_VOTER_NAMES,
} from "../../../test/kit/controller/clusterHarness";
import { KubeError, type KubeClient } from "../../../lib/kube/port";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import { sampleVariants } from "../../../test/kit/variants";

type Rejection = readonly [status: number, reason: string];

const QUOTA: Rejection = [
  403,
  "exceeded quota: all, requested: count/x=1, used: count/x=9, limited: count/x=9",
];
const REASONS: Readonly<Record<string, Rejection>> = {
  RBAC: [403, 'User "porpoise" cannot patch this resource'],
  validation: [422, "spec.x: Invalid value: must be another"],
  "a quota": QUOTA,
  "a webhook": [400, 'admission webhook "rules.example.com" denied the request: no'],
  "an unavailable webhook": [500, 'Internal error occurred: failed calling webhook "rules.example.com"'],
};

/** Rejects writes of one kind once `refuse` has been called. */
class RejectingCluster extends ClusterTestHarness {
  private refused: { readonly kind: string; readonly why: Rejection } | undefined;

  constructor() {
    super();
    const { kube } = this;
    const pass = (verb: string, { kind }: Pick<KubeObjectRef, "kind">): void => {
      if (this.refused?.kind !== kind) return;
      const [status, reason] = this.refused.why;
      throw new KubeError(status, `${verb} ${kind}`, reason);
    };
    const guarded: KubeClient = Object.assign(Object.create(kube) as FakeKube, {
      apply: async <T extends KubeObject>(object: T) => (pass("apply", object), kube.apply(object)),
      create: async (object: KubeObject) => (pass("create", object), kube.create(object)),
      patch: async <T extends KubeObject>(ref: KubeObjectRef, change: object) => (
        pass("patch", ref),
        kube.patch<T>(ref, change)
      ),
    });
    this.ports = createFakeControllerDependencies(guarded as FakeKube, this.agents, () => this.nowMs);
  }

  refuse(kind: string, why: Rejection): void {
    this.refused = { kind, why };
  }

  /** Ignores errors, which the work queue would retry. */
  async runs(times: number): Promise<void> {
    for (let i = 0; i < times; i++) await this.run().catch(() => undefined);
  }
}

const SPEC: MySQLClusterSpec = { readReplicas: [{ name: "eu" }], networkPolicy: {} };
const KINDS = [
  ...["Secret", "Service", "ConfigMap", "ServiceAccount", "Role", "RoleBinding"],
  ...["StatefulSet", "PodDisruptionBudget", "NetworkPolicy", "PersistentVolumeClaim"],
];

test("the rejection cases cover every kind that a cluster owns", async () => {
  const w = new RejectingCluster();
  await w.createReadyCluster(SPEC);
  const made = [...w.kube.objects.values()].map(({ kind }) => kind);
  const others = ["MySQLCluster", "Event", "Pod", "EndpointSlice"];
  expect([...new Set(made)].filter((kind) => !others.includes(kind)).sort()).toEqual([...KINDS].sort());
});

const cases = KINDS.flatMap((kind) => Object.entries(REASONS).map(([name, why]) => ({ kind, name, why })));

describe.each(sampleVariants(cases, 3))("$kind rejected by $name", ({ kind, why }) => {
  test("a running cluster still applies other changes and deletions, and reports the reason once", async () => {
    const w = new RejectingCluster();
    await w.createReadyCluster(SPEC);
    w.refuse(kind, why);
    // Every owned object is changed or has been deleted, and the pool is removed.
    w.kube.objects.delete("Secret retail/shop-app");
    w.applySpec({ networkPolicy: {}, inheritedMetadata: { labels: { team: "retail" } } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.runs(4);
    const made = w.kube.all("PodDisruptionBudget").concat(w.kube.all("ConfigMap"), w.kube.all("Service"));
    const unchanged = made.filter((one) => one.kind !== kind && one.metadata.labels?.["team"] !== "retail");
    expect(unchanged.map((one) => `${one.kind} ${one.metadata.name}`)).toEqual([]);
    expect(w.kube.find("StatefulSet retail/shop-eu-0")).toBeUndefined();
    expect(w.kube.find("Service retail/shop-eu")).toBeUndefined();
    expect(w.cluster().status).toMatchObject({ primary: "shop-0", observedGeneration: 2 });
    if (kind === "PersistentVolumeClaim") return; // The change does not affect volumes.
    expect(w.condition("Stalled").message).toContain(why[1]);
    expect(w.events("Refused")).toHaveLength(1);
  });
});

test.each(KINDS)(
  "keeps the status and reports any failed read when the controller may not list %s",
  async (kind) => {
    const w = new RejectingCluster();
    await w.createReadyCluster(SPEC);
    const list = w.kube.list.bind(w.kube);
    w.kube.list = async (query) => {
      if (query.kind === kind) throw new KubeError(403, `list ${kind}`, "no right to it");
      return list(query);
    };
    await w.runs(2);
    const isRead = ["Secret", "Service", "StatefulSet", "PersistentVolumeClaim"].includes(kind);
    if (isRead) expect(w.condition("Stalled").message).toContain(`list ${kind}: no right to it`);
    expect(w.cluster().status?.primary).toBe("shop-0");
  },
);

describe.each(KINDS)("a new cluster whose %s is rejected", (kind) => {
  test("reports the rejection and creates the objects that do not depend on it", async () => {
    const w = new RejectingCluster();
    w.kube.put(buildSampleCluster(SPEC));
    w.refuse(kind, QUOTA);
    await w.runs(2);
    const isMade = (one: string): boolean => w.kube.all(one).length > 0;
    if (kind === "PersistentVolumeClaim") return expect(isMade("StatefulSet")).toBe(true);
    expect(w.condition("Stalled")).toMatchObject({ status: "True", reason: "QuotaExceeded" });
    for (const one of ["Service", "ConfigMap", "PodDisruptionBudget"])
      expect([one, isMade(one)]).toEqual([one, one !== kind]);
  });
});

const OPTIONAL: MySQLClusterSpec = {
  tls: { issuer: { name: "company" } },
  backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
};

test.each(["Certificate", "Deployment"])(
  "reports a rejected %s without blocking other changes",
  async (kind) => {
    const w = new RejectingCluster();
    await w.createReadyCluster();
    w.refuse(kind, QUOTA);
    w.applySpec({ ...OPTIONAL, inheritedMetadata: { labels: { team: "retail" } } });
    await w.runs(4);
    expect(w.kube.all(kind)).toEqual([]);
    const services = w.kube.all("Service").map(({ metadata }) => metadata.labels?.["team"]);
    expect(new Set(services)).toEqual(new Set(["retail"]));
    expect(w.condition("Stalled").message).toContain(QUOTA[1]);
  },
);
