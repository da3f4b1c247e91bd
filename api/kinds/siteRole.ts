/** Annotations that keep a cluster with outdated data from becoming a second writer (docs/adr/0034). Pure. */
import { ANNOTATION } from "./labels";
import type { KubernetesMetadata } from "./metadata";

interface Annotated {
  readonly metadata: KubernetesMetadata;
}

export const formatWriterEpoch = (epoch: number): string => (epoch === Infinity ? "unknown" : String(epoch));

/** Text that is not a number counts as unknown, so a damaged value keeps the cluster read-only. */
export const parseWriterEpoch = (text = "0"): number => (/^\d{1,15}$/.test(text) ? Number(text) : Infinity);

/** The lowest epoch in which the cluster may be the writer: 0 for any, Infinity if its role is unknown. */
export const readMinimumWriterEpoch = ({ metadata }: Annotated): number =>
  parseWriterEpoch(metadata.annotations?.[ANNOTATION.writerEpoch]);

/** A forced promotion, recorded on the promoted cluster because the lost one may have no object. */
export interface ForcedTakeover {
  /** The cluster ID of the former writer. */
  readonly formerWriterId: string;
  readonly epoch: number;
}

export const formatForcedTakeover = ({ formerWriterId, epoch }: ForcedTakeover): string =>
  `${formerWriterId} ${epoch}`;

export function readForcedTakeover({ metadata }: Annotated): ForcedTakeover | undefined {
  const text = metadata.annotations?.[ANNOTATION.forcedPromotion] ?? "";
  const [, formerWriterId, epoch] = /^([0-9a-f-]{36}) (\d{1,15})$/i.exec(text) ?? [];
  return formerWriterId === undefined ? undefined : { formerWriterId, epoch: Number(epoch) };
}
