/** Imitates Velero for the commands that docs/velero.md prints. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { KubeObject } from "../../lib/kube/objects";
import { kubectl, kubectlJson } from "../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";

const PAGE = readFileSync(join(CHECKOUT_ROOT, "docs/velero.md"), "utf8").replace(/\\\n\s*/g, "");

const readResources = (first: string): string =>
  new RegExp(`--include-resources (${first}\\S*)`).exec(PAGE)?.[1] ?? "";
const RESOURCES_BY_STEP = {
  beforeCluster: readResources("secrets"),
  cluster: readResources("mysqlclusters"),
  afterCluster: readResources("mysqlusers"),
};
export const COPIED_RESOURCES = Object.values(RESOURCES_BY_STEP).join();

export const buildAdoptionCommand = (clusterId: string): string =>
  /^kubectl annotate .*/m.exec(PAGE)?.[0].replace("<original cluster ID>", clusterId) ?? "";

/** Copies a namespace's objects, and returns a function that performs one step of the restore. */
export async function copyObjects(source: string) {
  const copies = new Map<string, readonly KubeObject[]>();
  for (const [step, resources] of Object.entries(RESOURCES_BY_STEP))
    copies.set(step, (await kubectlJson<{ items: KubeObject[] }>(["-n", source, "get", resources])).items);
  return async (step: keyof typeof RESOURCES_BY_STEP, namespace: string): Promise<void> => {
    const items = (copies.get(step) ?? []).map((object) => {
      const { name, annotations, finalizers } = object.metadata;
      const labels = { ...object.metadata.labels, "velero.io/restore-name": "drill" };
      return { ...object, metadata: { name, namespace, labels, annotations, finalizers }, status: undefined };
    });
    const input = JSON.stringify({ apiVersion: "v1", kind: "List", items });
    // Velero skips objects that exist, and kubectl continues after them. The second command fails if one is missing.
    const createError = await kubectl(["create", "-f", "-"], { input }).catch(String);
    await kubectl(["get", "-f", "-", "-o", "name"], { input }).catch((cause: unknown) => {
      throw new Error(`an object was not restored: ${createError}`, { cause });
    });
  };
}
