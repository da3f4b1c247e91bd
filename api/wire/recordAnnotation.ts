/**
 * The annotation that survives when a backup tool re-creates a MySQLOperation, MySQLBackup or MySQLRestore
 * without its UID and status (ADR 0054). The object's author can write it, so it must never grant anything.
 */
import { ANNOTATION } from "../kinds/labels";
import {
  booleanSchema,
  maybe,
  objectSchema,
  parseWireMessageJson,
  stringSchema,
  type InferMessage,
} from "./schema";

/** Velero adds this label to everything that it restores. */
const VELERO_RESTORE_LABEL = "velero.io/restore-name";

const OUTCOME_SCHEMA = objectSchema({
  phase: stringSchema,
  /** RFC 3339. */
  endTime: maybe(stringSchema),
  message: maybe(stringSchema),
  /** Where a backup's data is. `store` is a name in the cluster's spec.backup.stores. */
  data: maybe(
    objectSchema({
      store: stringSchema,
      path: stringSchema,
      snapshot: maybe(stringSchema),
      base: maybe(objectSchema({ name: stringSchema, path: stringSchema })),
    }),
  ),
});
export type RecordOutcome = InferMessage<typeof OUTCOME_SCHEMA>;

export const RECORD_ANNOTATION_SCHEMA = objectSchema({
  name: stringSchema,
  uid: stringSchema,
  outcome: maybe(OUTCOME_SCHEMA),
  /** The copy in the request history could not be written yet. */
  isHistoryPending: maybe(booleanSchema),
});
export type RecordAnnotation = InferMessage<typeof RECORD_ANNOTATION_SCHEMA>;

interface AnnotatedRecord {
  readonly metadata: {
    readonly name: string;
    readonly uid?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly status?: { readonly phase?: string; readonly path?: string; readonly endTime?: string };
}

/** Ignores an annotation that was copied from an object with another name, because that is a new request. */
export function readRecordAnnotation({ metadata }: AnnotatedRecord): RecordAnnotation | undefined {
  const parsed = parseWireMessageJson(RECORD_ANNOTATION_SCHEMA, metadata.annotations?.[ANNOTATION.record]);
  return typeof parsed === "string" || parsed.name !== metadata.name ? undefined : parsed;
}

/** True if the record has no status, but has existed before and may have run. */
export function hasReturnedWithoutStatus(record: AnnotatedRecord): boolean {
  const { uid = "", labels = {}, annotations = {} } = record.metadata;
  if (record.status?.phase !== undefined) return false;
  // Releases up to 0.3.0 wrote no annotation.
  if (!(ANNOTATION.record in annotations)) return VELERO_RESTORE_LABEL in labels;
  const original = readRecordAnnotation(record);
  return original !== undefined && (original.uid !== uid || original.outcome !== undefined);
}

/**
 * True if only the annotation says that the backup succeeded, so that no automatic decision may rely on it. The
 * status shows this even if the annotation is removed later.
 */
export function isRecreatedBackup(backup: AnnotatedRecord): boolean {
  const { phase, path, endTime } = backup.status ?? {};
  return phase === "Succeeded" && (path ?? endTime) === undefined;
}
