/**
 * A manifest that returns from Git has no record annotation, so one ConfigMap in each namespace keeps a copy of it
 * (ADR 0054). Like the annotation, an entry can only stop a request from running. Pure.
 */
import { createHash } from "node:crypto";
import { findGitOpsTool } from "../kinds/gitOpsManagers";
import { ANNOTATION } from "../kinds/labels";
import type { PorpoiseResource } from "../kinds/object";
import { toCanonicalJson } from "../kinds/sortedJson";
import { RECORD_ANNOTATION_SCHEMA, type RecordAnnotation } from "./recordAnnotation";
import { numberSchema, objectSchema, parseWireMessageJson } from "./schema";

export const REQUEST_HISTORY_NAME = "porpoise-request-history";

/** Keeps the ConfigMap below the size that admission reads. */
const MAX_ENTRIES = 200;

/** Users change these fields after creation, so they do not identify a request. */
const MUTABLE_FIELDS = ["cancel", "conclude", "deletionPolicy", "expires", "ttl"];

/** A tool re-creates a hook on purpose, at every sync or release. */
const HOOK_ANNOTATIONS = ["argocd.argoproj.io/hook", "helm.sh/hook"];

/** `kubectl apply --prune --applyset` sets this label. */
const APPLY_SET_LABEL = "applyset.kubernetes.io/part-of";

const ENTRY_SCHEMA = objectSchema({ seenAtMs: numberSchema, record: RECORD_ANNOTATION_SCHEMA });

export const REPEAT_REQUEST_REMEDY = `To repeat it, use a new name, or re-create it with the annotation ${ANNOTATION.runOnce}: "false".`;

export interface RequestHistory {
  readonly data?: Readonly<Record<string, string>>;
}

type Request = Pick<PorpoiseResource, "kind" | "metadata" | "spec">;

/** True if re-creating the object does not express a wish to repeat it. Needs the untrimmed metadata. */
export function runsOnlyOnce(request: Request): boolean {
  const { annotations = {}, labels = {} } = request.metadata;
  const explicit = annotations[ANNOTATION.runOnce];
  if (explicit !== undefined) return explicit !== "false";
  if (HOOK_ANNOTATIONS.some((key) => key in annotations)) return false;
  return APPLY_SET_LABEL in labels || findGitOpsTool(request) !== undefined;
}

/** The key is stored, so it must not change between releases. It omits the namespace, which a restore may map. */
function buildHistoryKey({ kind, metadata, spec }: Request): string {
  const fields = Object.entries(spec).filter(([field]) => !MUTABLE_FIELDS.includes(field));
  const identity = toCanonicalJson([metadata.name, Object.fromEntries(fields)]) ?? "";
  return `${kind}.${createHash("sha256").update(identity).digest("hex").slice(0, 24)}`;
}

function parseEntry(text: string | undefined) {
  const parsed = parseWireMessageJson(ENTRY_SCHEMA, text);
  return typeof parsed === "string" ? undefined : parsed;
}

/** Returns the record of an earlier object with the same kind, name and spec. */
export function findEarlierRun(
  history: RequestHistory | null | undefined,
  request: Request,
): RecordAnnotation | undefined {
  const { record } = parseEntry(history?.data?.[buildHistoryKey(request)]) ?? {};
  return record?.name === request.metadata.name && record.uid !== request.metadata.uid ? record : undefined;
}

/** Returns a merge patch of `data` that stores the record and evicts the least recently seen entries. */
export function buildHistoryPatch(
  history: RequestHistory | undefined,
  request: Request,
  record: RecordAnnotation,
): Record<string, string | null> {
  const ownKey = buildHistoryKey(request);
  const seenAtMs = Date.parse(request.metadata.creationTimestamp ?? "") || 0;
  const evicted = Object.entries(history?.data ?? {})
    .filter(([key]) => key !== ownKey)
    .map(([key, text]) => ({ key, atMs: parseEntry(text)?.seenAtMs ?? 0 }))
    .sort((a, b) => b.atMs - a.atMs)
    .slice(MAX_ENTRIES - 1)
    .map(({ key }) => [key, null] as const);
  return { ...Object.fromEntries(evicted), [ownKey]: JSON.stringify({ seenAtMs, record }) };
}
