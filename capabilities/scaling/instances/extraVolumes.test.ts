import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { listDeclaredMembers } from "../../../api/kinds/members";
import { toDefaultedCluster } from "../../core/cluster/cluster";
import { buildMissingExtraClaims } from "./extraVolumes";
import type { StatefulSet } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

const logs = (size = "20Gi") => ({ name: "logs", size, mountPath: "/logs" });
const CLAIMS = SAMPLE_VOTER_NAMES.map((name) => `logs-${name}-0`);

const claims = ({ kube }: ClusterTestHarness): string[] =>
  kube.all("PersistentVolumeClaim").map(({ metadata }) => metadata.name);

async function ready(spec: MySQLClusterSpec): Promise<ClusterTestHarness> {
  const made = new ClusterTestHarness();
  await made.createReadyCluster(spec);
  return made;
}

test("creates and mounts an extra volume for each instance", async () => {
  const harness = await ready({ storage: { extra: [logs()] } });
  expect(claims(harness)).toEqual(expect.arrayContaining(CLAIMS));
  const set = harness.kube.find<StatefulSet>("StatefulSet retail/shop-1");
  const { volumes = [], containers = [] } = set?.spec?.template.spec ?? {};
  expect(volumes).toContainEqual({ name: "logs", persistentVolumeClaim: { claimName: "logs-shop-1-0" } });
  expect(containers[0]?.volumeMounts).toContainEqual({ name: "logs", mountPath: "/logs" });
});

test("expands an extra volume and reports the progress", async () => {
  const harness = await ready({ storage: { extra: [logs()] } });
  harness.expandVolumes();
  harness.applySpec({ storage: { extra: [logs("40Gi")] } });
  harness.simulateHealthyMembers();
  await harness.reconcile();
  const shown = harness.cluster().status?.volumes?.find(({ name }) => name === "logs-shop-0-0");
  expect(shown).toMatchObject({ instance: "shop-0", has: "20Gi", wanted: "40Gi" });
  expect(harness.condition("Reconciling").message).toContain(
    "Expanding volume logs of shop-0 from 20Gi to 40Gi",
  );
});

test("recreates a deleted extra volume, and keeps one that is removed from the spec", async () => {
  const harness = await ready({ storage: { extra: [logs()] } });
  await harness.kube.delete({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    namespace: "retail",
    name: "logs-shop-0-0",
  });
  await harness.reconcile();
  expect(claims(harness)).toContain(CLAIMS[0]);
  await harness.reconcileSpec({});
  expect(claims(harness)).toEqual(expect.arrayContaining(CLAIMS));
});

test("creates no extra volume for a witness", () => {
  const cluster = toDefaultedCluster(
    buildSampleCluster({ instances: 2, witness: {}, storage: { extra: [logs()] } }),
  );
  const made = buildMissingExtraClaims(cluster, listDeclaredMembers(cluster), []);
  expect(made.map(({ metadata }) => metadata.name)).toEqual(CLAIMS.slice(0, 2));
});
