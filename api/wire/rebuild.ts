/**
 * POST /v1/rebuild: a member replaces its data with a clone, and keeps its volume, member ID and vote. Unlike a
 * new volume, this needs no membership change, so it also works while the leader is closed.
 */
import { gtidSetSchema, objectSchema, stringSchema, type InferMessage } from "./schema";

export const IN_PLACE_REBUILD_PATH = "/v1/rebuild";

export const IN_PLACE_REBUILD_REQUEST_SCHEMA = objectSchema({
  /** Identifies the data to replace. A clone assigns a new server UUID, so a repeated request is harmless. */
  serverUuid: stringSchema,
  /** The errant GTIDs whose loss the user has accepted. The agent refuses if it has others. */
  errant: gtidSetSchema,
});
export type InPlaceRebuildRequest = InferMessage<typeof IN_PLACE_REBUILD_REQUEST_SCHEMA>;
