/** Keeps a record's identity and outcome in an annotation, so that a re-created copy never runs (ADR 0054). */
import { ANNOTATION } from "../../../api/kinds/labels";
import { readRecordAnnotation, type RecordAnnotation } from "../../../api/wire/recordAnnotation";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import type { ClusterRecordResource, RecordKindDefinition } from "./kind";

/** The annotation is cached for every record. */
const MAX_MESSAGE_LENGTH = 300;

/** Also works on a trimmed record. A re-created record keeps the annotation of its original. */
export function needsRecordAnnotation<R extends ClusterRecordResource>(
  kind: RecordKindDefinition<R>,
  record: R,
): boolean {
  const { uid = "", deletionTimestamp } = record.metadata;
  const phase = record.status?.phase;
  if (phase === undefined || deletionTimestamp !== undefined) return false;
  const stored = readRecordAnnotation(record);
  return !stored || (stored.uid === uid && kind.isEnded(record) && stored.outcome?.phase !== phase);
}

/** Returns the record with its stored metadata. Throws a KubeError with status 409 if it has changed. */
export async function ensureRecordAnnotation<R extends ClusterRecordResource>(
  kube: Pick<KubeClient, "patch">,
  kind: RecordKindDefinition<R>,
  record: R,
): Promise<R> {
  if (!needsRecordAnnotation(kind, record)) return record;
  const { name, uid = "", resourceVersion } = record.metadata;
  const { phase = "", conditions = [] } = record.status ?? {};
  const message = conditions.find(({ type }) => type === "Complete")?.message?.slice(0, MAX_MESSAGE_LENGTH);
  const outcome = kind.isEnded(record) ? { phase, message, ...kind.getOutcomeDetails(record) } : undefined;
  const annotations = {
    [ANNOTATION.record]: JSON.stringify({ name, uid, outcome } satisfies RecordAnnotation),
  };
  const { metadata } = await kube.patch<KubeObject>(toObjectRef(record), {
    metadata: { resourceVersion, annotations },
  });
  return { ...record, metadata };
}

/** A record that was exported unfinished may have run afterwards, so it fails instead of starting. */
export function buildRecreatedRecordStatus<R extends ClusterRecordResource>(
  kind: RecordKindDefinition<R>,
  record: R,
  now: Date,
): NonNullable<R["status"]> {
  const { outcome } = readRecordAnnotation(record) ?? {};
  const when = outcome?.endTime === undefined ? "" : ` at ${outcome.endTime}`;
  const original = outcome
    ? `The original finished${when}. ${outcome.message ?? ""}`.trim().slice(0, 2 * MAX_MESSAGE_LENGTH)
    : `The outcome of the original is unknown. If it is still needed, create a new ${kind.kind}.`;
  const message = `This ${kind.kind} was re-created from a copy and was not run again. ${original}`;
  return kind.buildRecreatedStatus(record, { phase: outcome?.phase ?? "Failed", message }, now);
}
