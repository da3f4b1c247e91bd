/** Creates and deletes clusters for tests and measurements. */
import { join } from "node:path";
import { formatCount } from "../../../utils/formatCount";
import { MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { readCluster, readInstancePods, type ClusterRef } from "./read";
import { waitFor } from "../waits";

/** The manifest that the quickstart applies. */
export const EXAMPLE_CLUSTER_PATH = join("examples", "cluster.yaml");
const EXAMPLE_NAME = "shop";

/** With `TOPOLOGY=group`, test clusters use Group Replication unless their spec sets a topology. */
const topology = process.env["TOPOLOGY"] || undefined;
/** With `MYSQL=8.4`, test clusters run that series unless their spec sets a version. */
const version = process.env["MYSQL"] || undefined;

/**
 * Applies the example cluster and merges `extraSpec` into it. An existing cluster is updated to the agents of
 * this checkout, because they are the code under test.
 */
export async function applyExampleCluster(namespace: string, extraSpec: object = {}): Promise<void> {
  await ensureNamespace(namespace);
  if (topology === undefined && version === undefined)
    await kubectl(["-n", namespace, "apply", "-f", join(CHECKOUT_ROOT, EXAMPLE_CLUSTER_PATH)]);
  else await applyCluster({ namespace, name: EXAMPLE_NAME }, {});
  const update = { spec: { update: { agent: "now" }, ...extraSpec } };
  const name = ["mysqlclusters.porpoise.dev", EXAMPLE_NAME];
  await kubectl(["-n", namespace, "patch", ...name, "--type=merge", "-p", JSON.stringify(update)]);
}

export async function applyCluster({ namespace, name }: ClusterRef, spec: object): Promise<void> {
  await ensureNamespace(namespace);
  await applyManifests([
    {
      apiVersion: API_VERSION,
      kind: MYSQLCLUSTER_KIND,
      metadata: { name, namespace },
      spec: { topology, version, ...spec },
    },
  ]);
}

export async function ensureNamespace(name: string): Promise<void> {
  await applyManifests([{ apiVersion: "v1", kind: "Namespace", metadata: { name } }]);
}

/** Deletes a cluster and waits until its pods are gone. */
export async function deleteCluster(ref: ClusterRef, deadlineMs = 120_000): Promise<void> {
  const { namespace, name } = ref;
  await kubectl(["-n", namespace, "delete", "mysqlcluster", name, "--ignore-not-found", "--wait=false"]);
  await waitFor(`deletion of cluster ${namespace}/${name}`, { deadlineMs, intervalMs: 250 }, async () => {
    if (await readCluster(ref)) return "the MySQLCluster still exists";
    const pods = await readInstancePods(ref);
    return pods.length === 0 ? { value: undefined } : `${formatCount(pods.length, "pod")} remaining`;
  });
}

/** Deletes a namespace with all its contents, including volumes, and waits until it is gone. */
export async function deleteNamespace(name: string, deadlineMs = 120_000): Promise<void> {
  await kubectl(["delete", "namespace", name, "--ignore-not-found", "--wait=false"]);
  await waitFor(`deletion of namespace ${name}`, { deadlineMs, intervalMs: 500 }, async () => {
    const left = await kubectl(["get", "namespace", name, "--ignore-not-found", "-o", "name"]);
    return left.trim() === "" ? { value: undefined } : "the namespace still exists";
  });
}
