/** Reads the state that the archiver reports in an annotation on its pod. Pure. */
import { ARCHIVE_ANNOTATION, ARCHIVE_STATE_SCHEMA, type ArchiveState } from "../../../api/wire/archiveState";
import { parseWireMessageJson } from "../../../api/wire/schema";
import type { KubeObject } from "../../../lib/kube/objects";

/** Returns undefined if the annotation is missing or invalid. */
export function parseArchiverState({ metadata }: Pick<KubeObject, "metadata">): ArchiveState | undefined {
  const state = parseWireMessageJson(ARCHIVE_STATE_SCHEMA, metadata.annotations?.[ARCHIVE_ANNOTATION]);
  return typeof state === "string" ? undefined : state;
}

/** Whether the archiver reports that its last round succeeded. */
export const isArchiving = (state: ArchiveState | undefined): boolean =>
  state !== undefined && state.problem === undefined;

/** An archiver that failed before it could read the store knows nothing about what is restorable. */
export const getStateIfRecoveryWindowKnown = (state: ArchiveState | undefined): ArchiveState | undefined =>
  isArchiving(state) || state?.needs !== undefined || state?.to !== undefined ? state : undefined;
