import { expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeListQuery } from "../../../lib/kube/port";
import { overrideKubeMethods } from "../../../lib/kube/wrap";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterController } from "./controller";

test("reconciles each cluster once at startup, beginning with those whose spec has changed", async () => {
  const { dependencies } = new ClusterTestHarness();
  const clusters = Array.from({ length: 40 }, (_, index) => ({
    ...buildSampleCluster({}, { name: `shop-${index}`, generation: index === 39 ? 2 : 1 }),
    status: { observedGeneration: 1 },
  }));
  const reconciled: string[] = [];
  const kube = overrideKubeMethods(dependencies.kube, {
    list: async <T extends KubeObject>({ trim = (object) => object }: KubeListQuery) =>
      clusters.map(trim) as T[],
    get: async ({ name }) => void reconciled.push(name),
  });
  const ignore = () => undefined;
  const controller = new ClusterController(
    { ...dependencies, kube, reconcilers: [] },
    { info: ignore, warn: ignore, error: ignore },
  );
  controller.start();
  await expect.poll(() => new Set(reconciled).size).toBe(40);
  await controller.stop();
  expect(reconciled[0]).toBe("shop-39");
  expect(reconciled).toHaveLength(40);
});
