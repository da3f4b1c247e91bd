/**
 * POST /v1/publish: a leader that cannot reach the Kubernetes API asks a peer to write an EndpointSlice for
 * it.
 */
import { fields, matching, maybe, name, positive, shortListOf, text, type MessageOf } from "./schema";

const ENDPOINTS_MAX = 100;
const FORMER_MAX = 100;

/** One endpoint of a data Service. */
const PUBLISHED_ENDPOINT = fields({ instance: name, pod: name, ip: name, node: maybe(text) });
export type PublishedEndpoint = MessageOf<typeof PUBLISHED_ENDPOINT>;

/** The EndpointSlice that the leader of `term` requests. */
export const PUBLISH_REQUEST = fields({
  /**
   * "primary", "replicas" or the name of a pool. The suffix ".second" selects the slice for the second
   * address family.
   */
  service: matching(/^[a-z][-a-z0-9]{0,14}(\.second)?$/, "primary, replicas or a pool"),
  term: positive,
  leader: name,
  endpoints: shortListOf(PUBLISHED_ENDPOINT, ENDPOINTS_MAX),
  /** Terms are comparable only within one cluster ID, and a quorum recovery assigns a new ID. */
  clusterId: maybe(text),
  /** The cluster's earlier IDs. A slice written under one of them is obsolete. */
  formerClusterIds: maybe(shortListOf(text, FORMER_MAX)),
});
export type PublishRequest = MessageOf<typeof PUBLISH_REQUEST>;
