/**
 * The leader sends these requests to the target of a switchover. GET counts its application connections. POST
 * waits until it has left the read endpoints, and closes them while they are idle.
 */
import {
  booleanSchema,
  countSchema,
  listSchema,
  nameSchema,
  objectSchema,
  stringSchema,
  type InferMessage,
} from "./schema";

export const DRAIN_PATH = "/v1/drain";

/** `connections` is the number that are still open. */
export const DRAIN_RESPONSE_SCHEMA = objectSchema({ connections: countSchema });
export type DrainResponse = InferMessage<typeof DRAIN_RESPONSE_SCHEMA>;

/** POST closes, while they are idle, the sessions that a former primary has forwarded from this address. */
export const FORWARDED_DRAIN_PATH = "/v1/drain/forwarded";
export const FORWARDED_DRAIN_REQUEST_SCHEMA = objectSchema({ address: nameSchema });

/** GET returns the distinct host parts of the accounts, from which a former primary decides whom to forward. */
export const ACCOUNT_HOSTS_PATH = "/v1/account-hosts";
export const ACCOUNT_HOSTS_SCHEMA = objectSchema({
  hosts: listSchema(stringSchema),
  /** Whether `skip_name_resolve` is off. */
  resolvesNames: booleanSchema,
});
export type AccountHosts = InferMessage<typeof ACCOUNT_HOSTS_SCHEMA>;
