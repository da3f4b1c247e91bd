/**
 * Another cluster takes this one's writes by force: an annotation of the MySQLCluster, which `promote` writes
 * before the other opens. It goes when the data say the same. Pure.
 */
import { ANNOTATION } from "./labels";
import type { Metadata } from "./metadata";

export interface Deposition {
  readonly epoch: number;
  /** The other's cluster id, and its name as `status.replicaOf.source` has it. */
  readonly writer: string;
  readonly by: string;
}

export const formatDeposition = ({ epoch, writer, by }: Deposition): string => `${by} ${writer} ${epoch}`;

/** What somebody has spoilt deposes nobody. */
export function depositionOf({ metadata }: { readonly metadata: Metadata }): Deposition | undefined {
  const text = metadata.annotations?.[ANNOTATION.deposed] ?? "";
  const [, by, writer = "", epoch] = /^([^\s/@]+[/@][^\s/]+) ([0-9a-f-]{36}) (\d{1,15})$/i.exec(text) ?? [];
  return by === undefined ? undefined : { epoch: Number(epoch), writer, by };
}
