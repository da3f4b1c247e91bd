/**
 * Waits for an earlier uninstallation to finish. A terminating namespace accepts no new objects, and a
 * terminating CRD disappears even if it is applied again.
 */
import { describeObjectRef, toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { OPERATOR_NAMESPACE, type KubernetesManifest } from "../../install/manifest";
import type { ProgressPrinter } from "./apply";
import { pollWithTimeout } from "./poll";

const TIMEOUT_MS = 120_000;

export interface CrdSpec {
  readonly group: string;
  readonly names: { readonly kind: string };
  readonly versions: readonly { readonly name: string; readonly storage: boolean }[];
}

/** Returns the query that lists a CRD's objects. */
export const buildCrdQuery = ({ group, names, versions }: CrdSpec) => ({
  apiVersion: `${group}/${versions.find(({ storage }) => storage)?.name ?? "v1"}`,
  kind: names.kind,
});

interface CrdOrNamespace extends KubeObject {
  readonly spec?: CrdSpec;
}

/** @throws after the timeout, naming the objects that block the deletion */
export async function waitForPendingDeletions(
  kube: Pick<KubeClient, "get" | "list">,
  manifests: readonly KubernetesManifest[],
  { print, timeoutMs = TIMEOUT_MS }: { readonly print: ProgressPrinter; readonly timeoutMs?: number },
): Promise<void> {
  const names = manifests.filter(({ kind }) => kind === "CustomResourceDefinition").map(toObjectRef);
  const namespace = { apiVersion: "v1", kind: "Namespace", name: OPERATOR_NAMESPACE };
  let left: readonly CrdOrNamespace[] = [];
  const areGone = async (): Promise<boolean> => {
    const found = await Promise.all([namespace, ...names].map((ref) => kube.get<CrdOrNamespace>(ref)));
    left = found.flatMap((one) => (one?.metadata.deletionTimestamp === undefined ? [] : [one]));
    return left.length === 0;
  };
  if (await areGone()) return;
  print(`waiting for the deletion of ${left.map(describeObject).join(", ")}`);
  let holders = "";
  const pollAndReport = async (): Promise<boolean> => {
    const done = await areGone();
    const held = done
      ? ""
      : (await Promise.all(left.map((one) => describeBlockers(kube, one)))).flat().join("; ");
    if (held !== "" && held !== holders) print(held);
    holders = held;
    return done;
  };
  const describeTimeout = (): string =>
    `${left.map(describeObject).join(", ")} ${left.length === 1 ? "is" : "are"} still being deleted: ` +
    (holders || `see kubectl get ${formatKubectlTarget(left[0])} -o yaml`);
  await pollWithTimeout(timeoutMs, pollAndReport, describeTimeout);
}

const describeObject = (object: KubeObject): string =>
  object.kind === "Namespace" ? `namespace ${object.metadata.name}` : `CRD ${object.metadata.name}`;

const formatKubectlTarget = (object: KubeObject | undefined): string =>
  `${object?.kind === "Namespace" ? "namespace" : "crd"} ${object?.metadata.name ?? ""}`;

/** Describes the objects whose finalizers block a CRD's deletion, and how to release them. */
async function describeBlockers(
  kube: Pick<KubeClient, "list">,
  { metadata, spec }: CrdOrNamespace,
): Promise<string[]> {
  if (!spec?.names) return [];
  const objects = await kube.list<KubeObject>(buildCrdQuery(spec)).catch(() => []);
  return objects
    .filter((one) => (one.metadata.finalizers ?? []).length > 0)
    .map((one) => {
      const { namespace = "default", name, finalizers = [] } = one.metadata;
      const release = `kubectl -n ${namespace} patch ${metadata.name} ${name} --type=merge -p '{"metadata":{"finalizers":null}}'`;
      return (
        `${describeObjectRef(toObjectRef(one))} has the finalizer ${finalizers.join(", ")}. A running controller removes it unless deletion protection is on. ` +
        `If no controller is running, this command removes it, which deletes the pods but keeps retained volumes: ${release}`
      );
    });
}
