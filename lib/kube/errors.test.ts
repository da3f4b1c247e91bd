/** Persistent API server rejections appear in the cluster's status, and transient errors do not. */
import { beforeEach, describe, expect, test } from "vitest";
import { describeObjectRef, toObjectRef, type KubeObject } from "./objects";
import { buildSampleCluster } from "../../test/kit/controller/fakes";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../test/kit/controller/clusterHarness";
import { KubeError } from "./port";

const QUOTA = "exceeded quota: tiny, requested: x=1, used: x=2, limited: x=2";
const POLICY = 'admission webhook "policy.corp" denied the request: no team label';

let w: ClusterTestHarness;
let refused: { readonly of: RegExp; readonly status: number; readonly reason: string } | undefined;

beforeEach(() => {
  w = new ClusterTestHarness();
  refused = undefined;
  const { kube } = w;
  const [apply, create] = [kube.apply.bind(kube), kube.create.bind(kube)];
  const rejectIfConfigured = (verb: string, object: KubeObject): void => {
    const what = `${verb} ${describeObjectRef(toObjectRef(object))}`;
    if (refused?.of.test(what)) throw new KubeError(refused.status, what, refused.reason);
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
  for (let i = 0; i < times; i++) await expect(w.run()).rejects.toThrow(refused?.reason);
}

const phase = () => w.cluster().status?.phase;

const POD_DEPENDENCIES = [
  ["Service", /Service retail\/shop-(primary|replicas)/, "to apply Service retail/shop-primary: "],
  ["Secret", /Secret/, "to create Secret retail/shop-app: "],
  ["ConfigMap", /ConfigMap/, "to apply ConfigMap retail/shop-config: "],
  ["ServiceAccount", /ServiceAccount/, "to apply ServiceAccount retail/shop: "],
  ["StatefulSet", /StatefulSet/, "to apply StatefulSet retail/shop-0: "],
] as const;

describe("a new cluster", () => {
  test.each(POD_DEPENDENCIES)(
    "reports a quota that blocks a %s once, and recovers when it is raised",
    async (_, of, expected) => {
      refused = { of, status: 403, reason: QUOTA };
      w.kube.put(buildSampleCluster());
      await fail(4);
      const stalled = w.condition("Stalled");
      expect(stalled).toMatchObject({ status: "True", reason: "QuotaExceeded" });
      expect(stalled.message).toContain(expected + QUOTA);
      expect(stalled.message).toContain("Raise the quota");
      expect(w.condition("Ready")).toMatchObject({ status: "False", reason: "QuotaExceeded" });
      expect(phase()).toBe("Failed");
      expect(w.events("Refused")).toEqual([stalled.message]);
      expect(w.kube.all("Event").find((event) => "count" in event && event.count !== 1)).toBeUndefined();
      refused = undefined;
      await w.run();
      expect(w.condition("Stalled").status).toBe("False");
      expect(phase()).toBe("Creating");
      expect(w.listStatefulSetNames()).toHaveLength(3);
    },
  );

  test("quotes the message of a policy that rejects an object", async () => {
    refused = { of: /StatefulSet retail\/shop-1/, status: 400, reason: POLICY };
    w.kube.put(buildSampleCluster());
    await fail(1);
    expect(w.condition("Stalled")).toEqual({
      status: "True",
      reason: "Forbidden",
      message:
        `The API server rejected the request to apply StatefulSet retail/shop-1: ${POLICY}. ` +
        "Fix the policy, webhook or permission named in this error, or change the spec; Porpoise retries automatically.",
    });
  });

  test("quotes only two of many rejections, so that the remedy is not cut off", async () => {
    refused = {
      of: /Service|ConfigMap|Role|Budget|StatefulSet/,
      status: 422,
      reason: "invalid label ".repeat(40),
    };
    w.kube.put(buildSampleCluster());
    await fail(1);
    const { message } = w.condition("Stalled");
    expect(message?.match(/retail\//g)).toHaveLength(2);
    expect(message).toMatch(/; and \d+ other requests\. Fix the policy.* retries automatically\.$/);
  });

  test("does not blame a policy when its namespace is being deleted", async () => {
    const reason = "unable to create new content in namespace retail because it is being terminated";
    refused = { of: /StatefulSet/, status: 403, reason };
    w.kube.put(buildSampleCluster());
    await fail(1);
    expect(w.condition("Stalled").message).toBe("The namespace is being deleted, with everything in it.");
  });

  test("is still created if no pod depends on the rejected object", async () => {
    refused = { of: /PodDisruptionBudget/, status: 403, reason: QUOTA };
    w.kube.put(buildSampleCluster());
    await fail(1);
    expect(w.listStatefulSetNames()).toHaveLength(3);
    expect(phase()).toBe("Creating");
    expect(w.condition("Stalled").reason).toBe("QuotaExceeded");
  });

  test.each([
    [409, "the object has been modified"],
    [429, "too many requests"],
    [500, "etcdserver: leader changed"],
    [0, "no response: timed out"],
    [403, "status unknown for quota: tiny, resources: services"],
  ])("is not stalled by the transient error %i %s", async (status, reason) => {
    refused = { of: /Service|StatefulSet/, status, reason };
    w.kube.put(buildSampleCluster());
    await fail(2);
    expect(w.condition("Stalled").status).toBe("False");
    expect(phase()).toBe("Creating");
    expect(w.events("Refused")).toEqual([]);
  });
});

describe("a running cluster", () => {
  test("still reports a failover while an object is rejected", async () => {
    await w.createReadyCluster();
    refused = { of: /PodDisruptionBudget/, status: 403, reason: POLICY };
    w.applySpec({ pdb: { maxUnavailable: 2 } });
    w.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"], { term: 2 });
    w.nowMs += 30_000;
    await fail(1);
    expect(w.cluster().status).toMatchObject({ primary: "shop-1", term: 2, phase: "Ready" });
    expect(w.condition("Stalled").reason).toBe("Forbidden");
  });

  test("restarts no pod while a StatefulSet is rejected, and reports that StatefulSet", async () => {
    await w.createReadyCluster();
    refused = { of: /StatefulSet retail\/shop-2/, status: 403, reason: POLICY };
    w.applySpec({ resources: { requests: { memory: "2Gi" } } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    for (let run = 1; run <= 3; run++) {
      await fail(1);
      w.syncStatefulSets();
    }
    expect(w.listDeleteCalls("Pod")).toEqual([]);
    expect(w.condition("Stalled").message).toContain("StatefulSet retail/shop-2");
  });

  test("is not revalidated when it is stalled by an API server rejection", async () => {
    await w.createReadyCluster();
    refused = { of: /Service retail\/shop$/, status: 403, reason: POLICY };
    w.kube.objects.delete("Service retail/shop");
    w.nowMs += 30_000;
    await fail(1);
    const validations: boolean[] = [];
    w.ports = { ...w.ports, rules: (_, previous) => (validations.push(previous !== undefined), []) };
    await fail(1);
    expect(w.condition("Stalled").reason).toBe("Forbidden");
    expect(validations).toEqual([]);
  });
});
