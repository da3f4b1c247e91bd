import { expect, test } from "vitest";
import { releaseVolumeOwnership } from "./retention";

const OWNER = { apiVersion: "apps/v1", kind: "StatefulSet", name: "shop-3", uid: "set" };
const OTHER_OWNER = { apiVersion: "v1", kind: "ConfigMap", name: "inventory", uid: "other" };

async function release({ whenDeleted = "Retain", observedGeneration = 2, owners = [OWNER, OTHER_OWNER] }) {
  const patches = [];
  const kube = { patch: async ({ name }, change) => void patches.push([name, change]) };
  const set = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "shop-3", namespace: "retail", uid: "set", generation: 2 },
    spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } },
    status: { observedGeneration },
  };
  const claim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "data-shop-3-0", namespace: "retail", resourceVersion: "7", ownerReferences: owners },
  };
  return { isWaiting: await releaseVolumeOwnership(kube, [set], [claim]), patches };
}

test("changes a StatefulSet's retention policy before it touches the claim", async () => {
  expect(await release({ whenDeleted: "Delete" })).toEqual({
    isWaiting: true,
    patches: [["shop-3", { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain" } } }]],
  });
});

test("leaves the claim alone until Kubernetes has observed the retention policy", async () => {
  expect(await release({ observedGeneration: 1 })).toEqual({ isWaiting: true, patches: [] });
});

test("removes only the StatefulSet's owner reference if Kubernetes has left it on the claim", async () => {
  expect(await release({})).toEqual({
    isWaiting: true,
    patches: [["data-shop-3-0", { metadata: { resourceVersion: "7", ownerReferences: [OTHER_OWNER] } }]],
  });
});

test("stops waiting once the StatefulSet no longer owns the claim", async () => {
  expect(await release({ owners: [OTHER_OWNER] })).toEqual({ isWaiting: false, patches: [] });
});
