/** Keeps a record's identity and outcome in an annotation, so that a re-created copy never runs (ADR 0054). */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import {
  hasReturnedWithoutStatus,
  readRecordAnnotation,
  type RecordAnnotation,
} from "../../../api/wire/recordAnnotation";
import { REPEAT_REQUEST_REMEDY, runsOnlyOnce } from "../../../api/wire/requestHistory";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { ClusterRecordResource, RecordKindDefinition } from "./kind";
import { rememberRequest, type RequestHistoryClient } from "./requestHistory";

/** The annotation is cached for every record. */
const MAX_MESSAGE_LENGTH = 300;
/** A GitOps tool applies the objects of one sync within this time. */
const SAME_SYNC_MS = 300_000;

/** Also works on a trimmed record. A re-created record keeps the annotation of its original. */
export function needsRecordAnnotation<R extends ClusterRecordResource>(
  kind: RecordKindDefinition<R>,
  record: R,
): boolean {
  const { uid = "", deletionTimestamp } = record.metadata;
  const phase = record.status?.phase;
  if (phase === undefined || deletionTimestamp !== undefined) return false;
  const stored = readRecordAnnotation(record);
  if (stored?.uid !== uid) return !stored;
  return stored.isHistoryPending === true || (kind.isFinished(record) && stored.outcome?.phase !== phase);
}

/** Returns the record with its stored metadata. Throws a KubeError with status 409 if it has changed. */
export async function ensureRecordAnnotation<R extends ClusterRecordResource>(
  kube: RequestHistoryClient,
  kind: RecordKindDefinition<R>,
  record: R,
): Promise<R> {
  if (!needsRecordAnnotation(kind, record)) return record;
  const { name, uid = "", resourceVersion } = record.metadata;
  const { phase = "", conditions = [] } = record.status ?? {};
  const message = conditions.find(({ type }) => type === "Complete")?.message?.slice(0, MAX_MESSAGE_LENGTH);
  const outcome = kind.isFinished(record) ? { phase, message, ...kind.getOutcomeDetails(record) } : undefined;
  const isHistoryPending = await rememberRequest(kube, record, { name, uid, outcome }).then(
    () => undefined,
    () => true,
  );
  const annotations = {
    [ANNOTATION.record]: JSON.stringify({ name, uid, outcome, isHistoryPending } satisfies RecordAnnotation),
  };
  const { metadata } = await kube.patch<KubeObject>(toObjectRef(record), {
    metadata: { resourceVersion, annotations },
  });
  return { ...record, metadata };
}

/** Returns the final status of a record that must not run, and undefined for any other. Pure. */
export function decideReturnedRecordStatus<R extends ClusterRecordResource>(
  kind: RecordKindDefinition<R>,
  record: R,
  { targetCluster, now }: { readonly targetCluster?: MySQLCluster; readonly now: Date },
): NonNullable<R["status"]> | undefined {
  if (hasReturnedWithoutStatus(record)) return buildRecreatedRecordStatus(kind, record, now);
  if (!kind.isDisruptive || !targetCluster || !hasArrivedWithRestoredCluster(record, targetCluster))
    return undefined;
  const message = `This ${kind.kind} was not run, because it was applied together with the restored cluster ${targetCluster.metadata.name} and may have run on the original. To run it, re-create it with the annotation ${ANNOTATION.runOnce}: "false".`;
  return kind.buildRecreatedStatus(record, { phase: "Failed", message }, now);
}

/** The request history is lost with its namespace, so after a disaster only the timing identifies old requests. */
function hasArrivedWithRestoredCluster(
  record: ClusterRecordResource,
  { metadata, spec }: MySQLCluster,
): boolean {
  const isRestored = (spec.bootstrap?.restore ?? spec.storage?.dataSource) !== undefined;
  const isWaiting = [undefined, "Pending", "Queued"].includes(record.status?.phase);
  const delayMs =
    Date.parse(record.metadata.creationTimestamp ?? "") - Date.parse(metadata.creationTimestamp ?? "");
  return isRestored && isWaiting && delayMs < SAME_SYNC_MS && runsOnlyOnce(record);
}

/** A record that was exported unfinished may have run afterwards, so it fails instead of starting. */
function buildRecreatedRecordStatus<R extends ClusterRecordResource>(
  kind: RecordKindDefinition<R>,
  record: R,
  now: Date,
): NonNullable<R["status"]> {
  const { outcome } = readRecordAnnotation(record) ?? {};
  const when = outcome?.endTime === undefined ? "" : ` at ${outcome.endTime}`;
  const original = outcome
    ? `The original finished${when}. ${outcome.message ?? ""}`.trim().slice(0, 2 * MAX_MESSAGE_LENGTH)
    : `The outcome of the original is unknown. If it is still needed, create a new ${kind.kind}.`;
  const remedy = runsOnlyOnce(record) ? ` ${REPEAT_REQUEST_REMEDY}` : "";
  const message = `This ${kind.kind} was re-created and was not run again. ${original}${remedy}`;
  return kind.buildRecreatedStatus(record, { phase: outcome?.phase ?? "Failed", message }, now);
}
