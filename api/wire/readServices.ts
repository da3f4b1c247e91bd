/**
 * POST /v1/read-services (port 9443). Every second, a replica tells the primary whether its data is stale, and
 * learns what it should have executed (docs/adr/0153). Any other member returns 409.
 */
import {
  countSchema,
  gtidSetSchema,
  maybe,
  nameSchema,
  objectSchema,
  trueOrAbsentSchema,
  type InferMessage,
} from "./schema";

export const READ_SERVICES_PATH = "/v1/read-services";

export const READ_SERVICES_REQUEST_SCHEMA = objectSchema({
  instance: nameSchema,
  /** The age of the replica's data. Absent unless the replica is stale. */
  staleMs: maybe(countSchema),
  /** The replica has not caught up yet, so its lag is unknown and it may lack whole tables. */
  isCatchingUp: trueOrAbsentSchema,
});
export type ReadServicesRequest = InferMessage<typeof READ_SERVICES_REQUEST_SCHEMA>;

export const READ_SERVICES_RESPONSE_SCHEMA = objectSchema({
  /** The primary's executed GTIDs, if it has observed them. */
  executed: maybe(gtidSetSchema),
  /** How far a replica cluster's primary is behind its source. Absent if it is not, or lags on purpose. */
  sourceLagMs: maybe(countSchema),
});
export type ReadServicesResponse = InferMessage<typeof READ_SERVICES_RESPONSE_SCHEMA>;
