/** The API server's validation of built-in kinds, as far as the generated values can violate it. */
import { isDeepStrictEqual } from "node:util";
import type {
  V1Container,
  V1ObjectMeta,
  V1PersistentVolumeClaim,
  V1PodSpec,
  V1StorageClass,
} from "@kubernetes/client-node";
import { parseQuantityNanos } from "../../../../api/kinds/quantity";
import type { KubeObject, Pod, StatefulSet } from "../../../../lib/kube/objects";
import { KubeError } from "../../../../lib/kube/port";
import { merge } from "../../../kit/controller/mergePatch";

interface ObjectLookup {
  findByName<T extends KubeObject>(kind: string, name?: string): T | undefined;
}

export type Claim = KubeObject & Pick<V1PersistentVolumeClaim, "spec" | "status">;

/** Converts a quantity to a number that is only meaningful in comparison with another. */
export const toAmount = (quantity: string | undefined): number => Number(parseQuantityNanos(quantity ?? "0"));

export function hasMemoryLimitBelow({ resources }: Pick<V1Container, "resources">, needed: string): boolean {
  return toAmount(resources?.limits?.["memory"] ?? needed) < toAmount(needed);
}

export const listContainers = (spec: V1PodSpec): V1Container[] => [
  ...(spec.initContainers ?? []),
  ...spec.containers,
];

/** In a pod, but not in a template, a limit without a request also becomes the request. */
export function applyPodDefaults<T extends KubeObject>(object: T): T {
  if (object.kind !== "Pod") return object;
  const { containers, schedulerName = "default-scheduler" } = (object as Pod).spec!;
  const withRequests = (container: V1Container) =>
    merge({ resources: { requests: container.resources?.limits } }, container);
  return merge(object, { spec: { schedulerName, containers: containers.map(withRequests) } });
}

type Rejection = readonly [status: number, reason: string];

/** Throws a KubeError if the API server would reject the object. */
export function validateObject(server: ObjectLookup, object: KubeObject): void {
  for (const [status, reason] of findRejections(server, object))
    throw new KubeError(status, `write ${object.kind} ${object.metadata.name}`, reason);
}

function* findRejections(server: ObjectLookup, object: KubeObject): Generator<Rejection> {
  const { kind, metadata } = object;
  yield* validateMetadata(metadata);
  if (kind === "PersistentVolumeClaim") yield* validateClaim(server, object);
  if (kind === "Pod") {
    const spec = (object as Pod).spec!;
    yield* validatePodSpec(spec, [], 400);
    const references = {
      ServiceAccount: spec.serviceAccountName,
      PriorityClass: spec.priorityClassName,
      RuntimeClass: spec.runtimeClassName,
    };
    for (const [target, name] of Object.entries(references))
      if (name !== undefined && !server.findByName(target, name))
        yield [403, `${target} "${name}" not found`];
  }
  if (["StatefulSet", "Deployment", "DaemonSet", "Job"].includes(kind)) {
    const { template, volumeClaimTemplates } = (object as StatefulSet).spec!;
    const previous = server.findByName<StatefulSet>(kind, metadata.name);
    yield* validateMetadata(template.metadata ?? {});
    // Server-side apply reports a value of the wrong type as an internal error.
    yield* validatePodSpec(
      template.spec!,
      volumeClaimTemplates?.map((claim) => claim.metadata?.name) ?? [],
      500,
    );
    if (previous && !isDeepStrictEqual(previous.spec?.volumeClaimTemplates, volumeClaimTemplates))
      yield [422, "spec: Forbidden: volumeClaimTemplates cannot be updated"];
  }
}

function* validateMetadata({
  labels = {},
  annotations = {},
}: Pick<V1ObjectMeta, "labels" | "annotations">): Generator<Rejection> {
  for (const text of [...Object.entries(labels).flat(), ...Object.keys(annotations)])
    if (!/^[\w./-]*$/.test(text)) yield [422, `metadata: Invalid value: "${text}"`];
}

function* validatePodSpec(
  spec: V1PodSpec,
  claims: readonly unknown[],
  typeErrorStatus: number,
): Generator<Rejection> {
  const mistyped = /"(value)":\d|"(runAsUser|command)":"/.exec(JSON.stringify(spec));
  if (mistyped)
    yield [
      typeErrorStatus,
      `failed to create typed patch object: .${mistyped[1] ?? mistyped[2]}: expected another type`,
    ];
  if (spec.tolerations?.some(({ operator, value }) => operator === "Exists" && value))
    yield [422, "spec.tolerations[0].operator: Invalid value: Exists takes no value"];
  const volumes = [...claims, ...(spec.volumes ?? []).map(({ name }) => name)];
  for (const container of listContainers(spec)) yield* validateContainer(container, volumes);
}

function* validateContainer(
  { name, volumeMounts = [], resources }: V1Container,
  volumes: readonly unknown[],
): Generator<Rejection> {
  if (!/^[a-z0-9-]+$/.test(name)) yield [422, `spec.containers.name: Invalid value: "${name}"`];
  for (const mount of volumeMounts)
    if (!volumes.includes(mount.name))
      yield [422, `spec.containers.volumeMounts.name: Not found: "${mount.name}"`];
  for (const [resource, limit] of Object.entries(resources?.limits ?? {}))
    if (toAmount(resources?.requests?.[resource]) > toAmount(limit))
      yield [422, `spec.containers.resources.requests: must be less than or equal to ${resource} limit`];
}

function* validateClaim(server: ObjectLookup, { kind, metadata, spec = {} }: Claim): Generator<Rejection> {
  const previous = server.findByName<Claim>(kind, metadata.name);
  if (!previous || isDeepStrictEqual(previous.spec, spec)) return;
  const { phase, capacity } = previous.status!;
  if (phase !== "Bound" || previous.spec?.storageClassName !== spec.storageClassName)
    yield [422, "spec: Forbidden: only the requested size of a bound claim can change"];
  if (toAmount(spec.resources?.requests?.["storage"]) < toAmount(capacity?.["storage"]))
    yield [422, "spec.resources.requests.storage: Forbidden: less than status.capacity"];
  if (
    !server.findByName<KubeObject & V1StorageClass>("StorageClass", spec.storageClassName)
      ?.allowVolumeExpansion
  )
    yield [403, "the StorageClass does not support resize"];
}
