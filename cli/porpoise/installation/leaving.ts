/**
 * Waits for an earlier uninstallation to finish. A terminating namespace accepts no new objects, and a
 * terminating CRD disappears even if it is applied again.
 */
import { describeRef, refOf, type KubeObject } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { NAMESPACE, type Manifest } from "../../../scripts/install/manifest";
import type { Say } from "./apply";
import { waitUntil } from "./waits";

const LIMIT_MS = 120_000;

interface Kind extends KubeObject {
  readonly spec?: {
    readonly group: string;
    readonly names: { readonly kind: string };
    readonly versions: readonly { readonly name: string; readonly storage: boolean }[];
  };
}

/** @throws after the timeout, naming the objects that block the deletion */
export async function awaitRemovals(
  kube: Pick<Kube, "get" | "list">,
  manifests: readonly Manifest[],
  { say, limitMs = LIMIT_MS }: { readonly say: Say; readonly limitMs?: number },
): Promise<void> {
  const names = manifests.filter(({ kind }) => kind === "CustomResourceDefinition").map(refOf);
  const namespace = { apiVersion: "v1", kind: "Namespace", name: NAMESPACE };
  let left: readonly Kind[] = [];
  const areGone = async (): Promise<boolean> => {
    const found = await Promise.all([namespace, ...names].map((ref) => kube.get<Kind>(ref)));
    left = found.flatMap((one) => (one?.metadata.deletionTimestamp === undefined ? [] : [one]));
    return left.length === 0;
  };
  if (await areGone()) return;
  say(`waiting for the deletion of ${left.map(nameOf).join(", ")}`);
  let holders = "";
  const areGoneOrTold = async (): Promise<boolean> => {
    const done = await areGone();
    const held = done ? "" : (await Promise.all(left.map((one) => holdersOf(kube, one)))).flat().join("; ");
    if (held !== "" && held !== holders) say(held);
    holders = held;
    return done;
  };
  const inVain = (): string =>
    `${left.map(nameOf).join(", ")} ${left.length === 1 ? "is" : "are"} still being deleted: ` +
    (holders || `see kubectl get ${commandOf(left[0])} -o yaml`);
  await waitUntil(limitMs, areGoneOrTold, inVain);
}

const nameOf = (object: KubeObject): string =>
  object.kind === "Namespace" ? `namespace ${object.metadata.name}` : `CRD ${object.metadata.name}`;

const commandOf = (object: KubeObject | undefined): string =>
  `${object?.kind === "Namespace" ? "namespace" : "crd"} ${object?.metadata.name ?? ""}`;

/** Describes the objects whose finalizers block a CRD's deletion, and how to release them. */
async function holdersOf(kube: Pick<Kube, "list">, { metadata, spec }: Kind): Promise<string[]> {
  if (!spec?.names) return [];
  const version = spec.versions.find(({ storage }) => storage)?.name ?? "v1";
  const query = { apiVersion: `${spec.group}/${version}`, kind: spec.names.kind };
  const objects = await kube.list<KubeObject>(query).catch(() => []);
  return objects
    .filter((one) => (one.metadata.finalizers ?? []).length > 0)
    .map((one) => {
      const { namespace = "default", name, finalizers = [] } = one.metadata;
      const release = `kubectl -n ${namespace} patch ${metadata.name} ${name} --type=merge -p '{"metadata":{"finalizers":null}}'`;
      return (
        `${describeRef(refOf(one))} has the finalizer ${finalizers.join(", ")}. A running controller removes it unless deletion protection is on. ` +
        `If no controller is running, this command removes it, which deletes the pods but keeps retained volumes: ${release}`
      );
    });
}
