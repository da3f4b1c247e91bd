/** Persistent API server rejections appear in the cluster's status, and transient errors do not. */
import { beforeEach, describe, expect, test } from "vitest";
import { describeObjectRef, toObjectRef, type KubeObject } from "./objects";
import { buildSampleCluster } from "../../test/kit/controller/fakes";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../test/kit/controller/clusterHarness";
import { KubeError } from "./port";

const QUOTA = "exceeded quota: tiny, requested: x=1, used: x=2, limited: x=2";
const POLICY = 'admission webhook "policy.corp" denied the request: no team label';

let harness: ClusterTestHarness;
let rejection: { readonly pattern: RegExp; readonly status: number; readonly reason: string } | undefined;

beforeEach(() => {
  harness = new ClusterTestHarness();
  rejection = undefined;
  const { kube } = harness;
  const [apply, create] = [kube.apply.bind(kube), kube.create.bind(kube)];
  const rejectIfConfigured = (verb: string, object: KubeObject): void => {
    const action = `${verb} ${describeObjectRef(toObjectRef(object))}`;
    if (rejection?.pattern.test(action)) throw new KubeError(rejection.status, action, rejection.reason);
  };
  kube.apply = async (object) => {
    rejectIfConfigured("apply", object);
    return apply(object);
  };
  kube.create = async (object) => {
    rejectIfConfigured("create", object);
    return create(object);
  };
});

/** Runs failing reconciles, as the work queue's retries would. */
async function fail(times: number): Promise<void> {
  for (let i = 0; i < times; i++) await expect(harness.reconcile()).rejects.toThrow(rejection?.reason);
}

const phase = () => harness.cluster().status?.phase;

const POD_DEPENDENCIES = [
  ["Service", /Service retail\/shop-(primary|replicas)/, "to apply Service retail/shop-primary: "],
  ["Secret", /Secret/, "to create Secret retail/shop-app: "],
  ["ConfigMap", /ConfigMap/, "to apply ConfigMap retail/shop-config: "],
  ["ServiceAccount", /ServiceAccount/, "to apply ServiceAccount retail/shop: "],
  ["StatefulSet", /StatefulSet/, "to apply StatefulSet retail/shop-0: "],
] as const;

describe("a new cluster", () => {
  beforeEach(() => void harness.kube.put(buildSampleCluster()));

  test.each(POD_DEPENDENCIES)(
    "reports a quota that blocks a %s once, and recovers when it is raised",
    async (_, pattern, expected) => {
      rejection = { pattern, status: 403, reason: QUOTA };
      await fail(4);
      const stalled = harness.condition("Stalled");
      expect(stalled).toMatchObject({ status: "True", reason: "QuotaExceeded" });
      expect(stalled.message).toContain(expected + QUOTA);
      expect(stalled.message).toContain("Raise the quota");
      expect(harness.condition("Ready")).toMatchObject({ status: "False", reason: "QuotaExceeded" });
      expect(phase()).toBe("Failed");
      expect(harness.events("Refused")).toEqual([stalled.message]);
      expect(harness.kube.all("Event").find((one) => "count" in one && one.count !== 1)).toBeUndefined();
      rejection = undefined;
      await harness.reconcile();
      expect(harness.condition("Stalled").status).toBe("False");
      expect(phase()).toBe("Creating");
      expect(harness.listStatefulSetNames()).toHaveLength(3);
    },
  );

  test("quotes the message of a policy that rejects an object", async () => {
    rejection = { pattern: /StatefulSet retail\/shop-1/, status: 400, reason: POLICY };
    await fail(1);
    expect(harness.condition("Stalled")).toEqual({
      status: "True",
      reason: "Forbidden",
      message:
        `The API server rejected the request to apply StatefulSet retail/shop-1: ${POLICY}. ` +
        "Fix the policy, webhook or permission named in this error, or change the spec; Porpoise retries automatically.",
    });
  });

  test("quotes only two of many rejections, so that the remedy is not cut off", async () => {
    const reason = "invalid label ".repeat(40);
    rejection = { pattern: /Service|ConfigMap|Role|Budget|StatefulSet/, status: 422, reason };
    await fail(1);
    const { message } = harness.condition("Stalled");
    expect(message?.match(/retail\//g)).toHaveLength(2);
    expect(message).toMatch(/; and \d+ other requests\. Fix the policy.* retries automatically\.$/);
  });

  test("does not blame a policy when its namespace is being deleted", async () => {
    const reason = "unable to create new content in namespace retail because it is being terminated";
    rejection = { pattern: /StatefulSet/, status: 403, reason };
    await fail(1);
    expect(harness.condition("Stalled").message).toBe(
      "The namespace is being deleted, with everything in it.",
    );
  });

  test("is still created if no pod depends on the rejected object", async () => {
    rejection = { pattern: /PodDisruptionBudget/, status: 403, reason: QUOTA };
    await fail(1);
    expect(harness.listStatefulSetNames()).toHaveLength(3);
    expect(phase()).toBe("Creating");
    expect(harness.condition("Stalled").reason).toBe("QuotaExceeded");
  });

  test.each([
    [409, "the object has been modified"],
    [429, "too many requests"],
    [500, "etcdserver: leader changed"],
    [0, "no response: timed out"],
    [403, "status unknown for quota: tiny, resources: services"],
  ])("is not stalled by the transient error %i %s", async (status, reason) => {
    rejection = { pattern: /Service|StatefulSet/, status, reason };
    await fail(2);
    expect(harness.condition("Stalled").status).toBe("False");
    expect(phase()).toBe("Creating");
    expect(harness.events("Refused")).toEqual([]);
  });
});

describe("a running cluster", () => {
  test("still reports a failover while an object is rejected", async () => {
    await harness.createReadyCluster();
    rejection = { pattern: /PodDisruptionBudget/, status: 403, reason: POLICY };
    harness.applySpec({ pdb: { maxUnavailable: 2 } });
    harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"], { term: 2 });
    harness.nowMs += 30_000;
    await fail(1);
    expect(harness.cluster().status).toMatchObject({ primary: "shop-1", term: 2, phase: "Ready" });
    expect(harness.condition("Stalled").reason).toBe("Forbidden");
  });

  test("restarts no pod while a StatefulSet is rejected, and reports that StatefulSet", async () => {
    await harness.createReadyCluster();
    rejection = { pattern: /StatefulSet retail\/shop-2/, status: 403, reason: POLICY };
    harness.applySpec({ resources: { requests: { memory: "2Gi" } } });
    harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    for (let run = 1; run <= 3; run++) {
      await fail(1);
      harness.syncStatefulSets();
    }
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
    expect(harness.condition("Stalled").message).toContain("StatefulSet retail/shop-2");
  });

  test("is not revalidated when it is stalled by an API server rejection", async () => {
    await harness.createReadyCluster();
    rejection = { pattern: /Service retail\/shop$/, status: 403, reason: POLICY };
    harness.kube.objects.delete("Service retail/shop");
    harness.nowMs += 30_000;
    await fail(1);
    const validations: boolean[] = [];
    harness.dependencies = {
      ...harness.dependencies,
      validate: (_, previous) => (validations.push(previous !== undefined), []),
    };
    await fail(1);
    expect(harness.condition("Stalled").reason).toBe("Forbidden");
    expect(validations).toEqual([]);
  });
});
