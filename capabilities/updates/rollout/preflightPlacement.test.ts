/** Tests how the preflight checks find out whether a changed pod can be scheduled and started. */
import { describe, expect, test } from "vitest";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import {
  buildNode,
  HOSTNAME_LABEL,
  installImageMirror,
  PULL_FAILURE,
  RELABEL,
  requestMemory,
  startScheduledCluster,
} from "../../../test/kit/controller/preflightHarness";

describe("scheduling", () => {
  test("checks the pods of a read pool", async () => {
    const shop = await startScheduledCluster(1, { readReplicas: [{ name: "reports" }] });
    await shop.change({ readReplicas: [{ name: "reports", pod: { nodeSelector: { disk: "typo" } } }] });
    shop.expectHeld("shop-reports-0 keeps running");
  });

  test("checks the pod of the witness", async () => {
    const shop = await startScheduledCluster(2, { witness: {} });
    await shop.change({ witness: { pod: { nodeSelector: { disk: "typo" } } } });
    shop.expectHeld("shop-witness keeps running");
  });

  test("holds required anti-affinity until there is another node", async () => {
    const shop = await startScheduledCluster(3);
    await shop.change({ pod: { antiAffinity: "required" } });
    shop.expectHeld("required anti-affinity");
    shop.kube.put(buildNode("b"));
    await shop.advance(2);
    expect(shop.restarted()).toEqual(["shop-2"]);
  });

  test("counts the requests of the node's other pods", async () => {
    const shop = await startScheduledCluster(3);
    await shop.change(requestMemory("23Gi"));
    shop.expectHeld("no suitable node has 23Gi of unreserved memory");
  });

  test("ignores a large node that cannot attach the data volume", async () => {
    const shop = await startScheduledCluster();
    shop.kube.put(buildNode("b", "256Gi"));
    const required = {
      nodeSelectorTerms: [{ matchExpressions: [{ key: HOSTNAME_LABEL, operator: "In", values: ["a"] }] }],
    };
    shop.add("PersistentVolume", "local", {
      metadata: { name: "local" },
      spec: { nodeAffinity: { required } },
    });
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      namespace: "retail",
      name: "data-shop-0-0",
    };
    await shop.kube.patch(claim, { spec: { volumeName: "local" } });
    await shop.change(requestMemory("200Gi"));
    shop.expectHeld("no node that can attach volume data-shop-0-0 also has 200Gi");
  });

  test("holds a pod until it tolerates the node's taint", async () => {
    const shop = await startScheduledCluster();
    shop.kube.put({
      ...buildNode("a"),
      spec: { taints: [{ key: "db", effect: "NoSchedule" }] },
    } as KubeObject);
    await shop.change(RELABEL);
    shop.expectHeld("pod.tolerations");
    await shop.change({ pod: { tolerations: [{ key: "db", operator: "Exists" }] } });
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("relies on the kubelet and the scheduler without permission to list nodes", async () => {
    const shop = await startScheduledCluster();
    const list = shop.kube.list.bind(shop.kube);
    shop.kube.list = (query) =>
      query.kind === "Node" ? Promise.reject(new KubeError(403, "list Node", "forbidden")) : list(query);
    await shop.change(requestMemory("200Gi"));
    shop.expectHeld("the node has no room for the new size");
    await shop.expectRevertToRecover();
    await shop.change({ pod: { nodeSelector: { disk: "typo" } } });
    await shop.patchPod("shop-0-0-preflight", {
      status: { conditions: [{ type: "PodScheduled", status: "False" }] },
    });
    await shop.advance(1);
    shop.expectHeld("the scheduler finds no node");
    await shop.change(RELABEL);
    expect(shop.restarted()).toEqual(["shop-0"]);
  });
});

describe("the trial pod", () => {
  test("is replaced when the image is corrected, and runs only for the first instance", async () => {
    const shop = await startScheduledCluster(3);
    await shop.change({ image: "typo:9.7" });
    await shop.finishTrial({ mysql: PULL_FAILURE });
    await shop.change({ image: "mysql:9.7" });
    expect([shop.restarted(), shop.condition("Stalled").status]).toEqual([[], "False"]);
    await shop.finishTrial({}, 6);
    expect([shop.restarted(), shop.trials()]).toEqual([["shop-2", "shop-1"], []]);
  });

  test("accepts an image that was pulled but lacks the trial's command", async () => {
    const shop = await startScheduledCluster();
    await shop.change({ pod: { sidecars: [{ name: "ship", image: "ship" }] } });
    await shop.finishTrial({ "image-1": { waiting: { reason: "CreateContainerError" } } });
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("is repeated after a failure, while Stalled stays unchanged", async () => {
    const shop = await startScheduledCluster();
    const failure = { mysql: { terminated: { exitCode: 128, message: "runtime timed out" } } };
    const waitForRetry = async (previous: string): Promise<Pod> => {
      const creationTimestamp = new Date(shop.nowMs - 300_000).toISOString();
      await shop.patchPod(previous, { metadata: { creationTimestamp } });
      for (let run = 0; run < 3; run++) {
        await shop.advance(1);
        shop.expectHeld("runtime timed out");
      }
      const retry = shop.findPod("shop-0-0-preflight-retry")!;
      expect(retry.status).toBeUndefined();
      return retry;
    };
    await shop.change({ image: "mysql:9.7" });
    await shop.finishTrial(failure);
    await shop.finishPod(await waitForRetry("shop-0-0-preflight"), failure);
    await shop.finishPod(await waitForRetry("shop-0-0-preflight-retry"));
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("has the user's annotations, except those for containers that it lacks", async () => {
    const shop = await startScheduledCluster();
    const annotations = {
      "sidecar.istio.io/inject": "false",
      "container.apparmor.security.beta.kubernetes.io/ship": "runtime/default",
    };
    await shop.change({ pod: { annotations, sidecars: [{ name: "ship", image: "ship" }] } });
    const keys = Object.keys(shop.trials()[0].metadata.annotations ?? {});
    expect(keys.filter((key) => key in annotations)).toEqual(["sidecar.istio.io/inject"]);
  });

  test("runs without the user's annotations if a webhook rejects it for them", async () => {
    const shop = await startScheduledCluster();
    const create = shop.kube.create.bind(shop.kube);
    shop.kube.create = (object) =>
      object.metadata.annotations?.["inject"] === undefined
        ? create(object)
        : Promise.reject(new KubeError(400, "create Pod", "the injector needs a token"));
    await shop.change({ image: "typo:9.7", pod: { annotations: { inject: "true" } } });
    expect([shop.restarted(), shop.trials().length]).toEqual([[], 1]);
  });

  test("uses the image that a webhook gives the StatefulSet", async () => {
    const shop = await startScheduledCluster();
    installImageMirror(shop);
    await shop.change({ image: "mysql:9.7" });
    expect(shop.trials()[0].spec?.containers[0]?.image).toBe("mirror/mysql:9.7");
  });

  test("detects an image without mysqld", async () => {
    const shop = await startScheduledCluster();
    await shop.change({ image: "nginx:1" });
    await shop.finishTrial({ mysql: { terminated: { exitCode: 128, message: "not found" } } });
    shop.expectHeld("mysqld does not run in image nginx:1: not found");
  });

  test("detects a scheduler that does not exist", async () => {
    const shop = await startScheduledCluster();
    await shop.change({ pod: { schedulerName: "typo" } });
    const creationTimestamp = new Date(shop.nowMs - 60_000).toISOString();
    await shop.patchPod("shop-0-0-preflight", { metadata: { creationTimestamp } });
    await shop.advance(1);
    shop.expectHeld("pod.schedulerName: scheduler typo");
  });
});
