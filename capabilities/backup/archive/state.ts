/** What the archive's pod says of itself in an annotation. Pure. */
import { ARCHIVE_ANNOTATION, ARCHIVE_STATE, type ArchiveState } from "../../../api/wire/archiveState";
import { messageInText } from "../../../api/wire/schema";
import type { KubeObject } from "../../../kube/objects";

/** What is no state counts as none. */
export function stateIn({ metadata }: Pick<KubeObject, "metadata">): ArchiveState | undefined {
  const state = messageInText(ARCHIVE_STATE, metadata.annotations?.[ARCHIVE_ANNOTATION]);
  return typeof state === "string" ? undefined : state;
}

/** Whether the archiver reports that its last round succeeded. */
export const isArchiving = (state: ArchiveState | undefined): boolean =>
  state !== undefined && state.problem === undefined;

/** An archiver that failed before it could read the store knows nothing about what is restorable. */
export const withWindow = (state: ArchiveState | undefined): ArchiveState | undefined =>
  isArchiving(state) || state?.needs !== undefined || state?.to !== undefined ? state : undefined;
