/** The controller's answer to the archiver's request to prune, in an annotation on the archiver's pod (ADR 0077). */
import { listSchema, objectSchema, parseWireMessageJson, stringSchema, type InferMessage } from "./schema";
import { timestampSchema } from "./archiveState";

export const ARCHIVE_HOLDS_ANNOTATION = "porpoise.dev/archive-holds";

const ARCHIVE_HOLDS_SCHEMA = objectSchema({
  /** The `pruneRequest` that this answers. */
  request: stringSchema,
  /** The controller's time. */
  at: timestampSchema,
  /** The backups after which every segment must stay. Any other path prevents all pruning. */
  paths: listSchema(stringSchema),
});
export type ArchiveHolds = InferMessage<typeof ARCHIVE_HOLDS_SCHEMA>;

/** Returns undefined if the annotation is missing or invalid. */
export function parseArchiveHolds(
  annotations: Readonly<Record<string, string>> | undefined,
): ArchiveHolds | undefined {
  const holds = parseWireMessageJson(ARCHIVE_HOLDS_SCHEMA, annotations?.[ARCHIVE_HOLDS_ANNOTATION]);
  return typeof holds === "string" ? undefined : holds;
}
