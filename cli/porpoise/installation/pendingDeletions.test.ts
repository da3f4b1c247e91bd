import { expect, test } from "vitest";
import type { KubernetesManifest } from "../../install/manifest";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { waitForPendingDeletions } from "./pendingDeletions";

const terminating = { deletionTimestamp: "2026-12-19T19:50:00Z" };
const kind = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "mysqlclusters.porpoise.dev" },
  spec: { group: "porpoise.dev", names: { kind: "MySQLCluster" }, versions: [{ name: "v1", storage: true }] },
} satisfies KubernetesManifest;

test("install waits for a terminating namespace, with a timeout", async () => {
  const kube = new FakeKube();
  kube.put({ apiVersion: "v1", kind: "Namespace", metadata: { name: "pepr-system", ...terminating } });
  const messages: string[] = [];
  const print = (line: string) => void messages.push(line);
  await expect(waitForPendingDeletions(kube, [], { print, timeoutMs: 0 })).rejects.toThrow(
    "timed out after 0 s: namespace pepr-system is still being deleted: see kubectl get namespace pepr-system -o yaml",
  );
  const waiting = waitForPendingDeletions(kube, [], { print });
  kube.objects.clear();
  await expect(waiting).resolves.toBeUndefined();
  expect(messages[0]).toBe("waiting for the deletion of namespace pepr-system");
});

test("install reports the finalizer that blocks a terminating CRD and how to remove it", async () => {
  const kube = new FakeKube();
  const messages: string[] = [];
  const print = (line: string) => void messages.push(line);
  kube.put(kind);
  await waitForPendingDeletions(kube, [kind], { print });
  expect(messages).toEqual([]);
  kube.put({ ...kind, metadata: { ...kind.metadata, ...terminating } });
  const metadata = {
    name: "shop",
    namespace: "retail",
    finalizers: ["porpoise.dev/cleanup"],
    ...terminating,
  };
  kube.put({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata });
  await expect(waitForPendingDeletions(kube, [kind], { print, timeoutMs: 0 })).rejects.toThrow(
    "CRD mysqlclusters.porpoise.dev is still being deleted: MySQLCluster retail/shop has the finalizer porpoise.dev/cleanup",
  );
  expect(messages.at(-1)).toContain("kubectl -n retail patch mysqlclusters.porpoise.dev shop --type=merge");
});
