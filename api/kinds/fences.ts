/**
 * The MySQLCluster annotation that lists fenced instances, whose pods run while mysqld stays stopped. A
 * MySQLOperation adds and removes the entries. Pure.
 */
import { ANNOTATION } from "./labels";
import type { Metadata } from "./metadata";

/** Who requested the fence, and when (RFC 3339). */
export interface Fence {
  readonly by: string;
  readonly since: string;
}

export type Fences = Readonly<Record<string, Fence>>;

/** Malformed entries are ignored. */
export function fencesOf({ metadata }: { readonly metadata: Metadata }): Fences {
  const text = metadata.annotations?.[ANNOTATION.fenced];
  try {
    const all = Object.entries(JSON.parse(text ?? "{}") as object);
    return Object.fromEntries(all.filter((entry): entry is [string, Fence] => isFence(entry[1])));
  } catch {
    return {};
  }
}

function isFence(value: unknown): value is Fence {
  const { by, since } = (value ?? {}) as Partial<Record<keyof Fence, unknown>>;
  return typeof by === "string" && typeof since === "string";
}

/** Returns null, which removes the annotation, if no instance is fenced. */
export const formatFences = (fences: Fences): string | null =>
  Object.keys(fences).length === 0 ? null : JSON.stringify(fences);
