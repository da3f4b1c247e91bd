/**
 * The MySQLCluster annotation that lists fenced instances, whose pods run while mysqld stays stopped. A
 * MySQLOperation adds and removes the entries. Pure.
 */
import { ANNOTATION } from "./labels";
import type { KubernetesMetadata } from "./metadata";

export interface InstanceFence {
  /** The user who requested the fence. */
  readonly by: string;
  /** RFC 3339. */
  readonly since: string;
}

export type FencesByInstance = Readonly<Record<string, InstanceFence>>;

/** Malformed entries are ignored. */
export function readFencedInstances({
  metadata,
}: {
  readonly metadata: KubernetesMetadata;
}): FencesByInstance {
  const text = metadata.annotations?.[ANNOTATION.fenced];
  try {
    const all = Object.entries(JSON.parse(text ?? "{}") as object);
    return Object.fromEntries(all.filter((entry): entry is [string, InstanceFence] => isFence(entry[1])));
  } catch {
    return {};
  }
}

function isFence(value: unknown): value is InstanceFence {
  const { by, since } = (value ?? {}) as Partial<Record<keyof InstanceFence, unknown>>;
  return typeof by === "string" && typeof since === "string";
}

/** Returns null, which removes the annotation, if no instance is fenced. */
export const formatFenceAnnotation = (fences: FencesByInstance): string | null =>
  Object.keys(fences).length === 0 ? null : JSON.stringify(fences);
