/**
 * The annotation on a MySQLCluster that was replaced as the writer by a forced promotion. `promote` sets it
 * before the new writer accepts writes. It is removed once the cluster's data records the same change. Pure.
 */
import { ANNOTATION } from "./labels";
import type { KubernetesMetadata } from "./metadata";

export interface ForcedDemotion {
  readonly epoch: number;
  /** The new writer's cluster ID. `writerName` is its name, in the format of `status.replicaOf.source`. */
  readonly writer: string;
  readonly writerName: string;
}

export const formatForcedDemotion = ({ epoch, writer, writerName }: ForcedDemotion): string =>
  `${writerName} ${writer} ${epoch}`;

/** A malformed annotation is ignored. */
export function readForcedDemotion({
  metadata,
}: {
  readonly metadata: KubernetesMetadata;
}): ForcedDemotion | undefined {
  const text = metadata.annotations?.[ANNOTATION.deposed] ?? "";
  const [, writerName, writer = "", epoch] =
    /^([^\s/@]+[/@][^\s/]+) ([0-9a-f-]{36}) (\d{1,15})$/i.exec(text) ?? [];
  return writerName === undefined ? undefined : { epoch: Number(epoch), writer, writerName };
}
