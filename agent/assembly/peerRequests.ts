/** Requests to other agents, apart from the topology's own messages. */
import { SLOW_ROUTING_MS } from "../../utils/lateArrivals";
import { getInstanceName } from "../../api/kinds/names";
import {
  ACCOUNT_HOSTS_PATH,
  ACCOUNT_HOSTS_SCHEMA,
  DRAIN_PATH,
  DRAIN_RESPONSE_SCHEMA,
  FORWARDED_DRAIN_PATH,
  type AccountHosts,
  type DrainResponse,
} from "../../api/wire/drain";
import type { MemberStatus } from "../../api/wire/memberStatus";
import {
  PRIMARY_ADDRESSES_PATH,
  PRIMARY_ADDRESSES_SCHEMA,
  SERVICE_PROBE_PATH,
  SERVICE_PROBE_RESPONSE_SCHEMA,
  type PublishEndpointsRequest,
  type ServiceProbeResponse,
} from "../../api/wire/publish";
import {
  READ_SERVICES_PATH,
  READ_SERVICES_RESPONSE_SCHEMA,
  type ReadServicesRequest,
  type ReadServicesResponse,
} from "../../api/wire/readServices";
import { parseWireMessageJson, type GenericSchema, type InferMessage } from "../../api/wire/schema";
import {
  CHECKSUM_RESPONSE_SCHEMA,
  TABLE_CHECKSUMS_RESPONSE_SCHEMA,
  type ChecksumRequest,
} from "../../api/wire/verification";
import {
  WITHDRAWALS_PATH,
  WITHDRAWALS_RESPONSE_SCHEMA,
  type WithdrawalsResponse,
} from "../../api/wire/withdrawals";
import type { IntentStore } from "../http/intent";
import type { MemberSummary } from "../topology/member";
import type { PeerNetwork } from "../peers";
import type { EndpointPublishOutcome } from "../routing/publish";
import type { ChecksumPeers } from "../diagnostics/verify/compare";

/** @throws Error if the peer does not respond successfully. */
export async function fetchPeerStatus(peers: PeerNetwork, instance: string): Promise<MemberStatus> {
  const reply = await peers.request(instance, { method: "GET", path: "/v1/status", timeoutMs: 2_000 });
  if (reply.status !== 200) throw new Error(`the agent of ${instance} responded with HTTP ${reply.status}`);
  return JSON.parse(reply.body) as MemberStatus;
}

/** Excludes witnesses and delayed replicas, which do not have the same data as this member. */
export function selectVerificationPeers(
  self: string,
  intents: Pick<IntentStore, "current">,
  peers: PeerNetwork,
): ChecksumPeers {
  const members = intents.current()?.members ?? [];
  const names = members
    .filter(({ name, role, delayMs }) => name !== self && role !== "witness" && delayMs === undefined)
    .map(({ name }) => name);
  return {
    names,
    requestChecksum: createChecksumRequester(peers, "/v1/checksum", CHECKSUM_RESPONSE_SCHEMA),
    requestTableChecksums: createChecksumRequester(peers, "/v1/checksums", TABLE_CHECKSUMS_RESPONSE_SCHEMA),
  };
}

/** The time allowed for reading the rows, after the peer has executed the requested GTIDs. */
const CHECKSUM_READ_TIMEOUT_MS = 40_000;

/** The returned function throws if the peer does not respond successfully. */
const createChecksumRequester =
  <Schema extends GenericSchema>(peers: PeerNetwork, path: string, schema: Schema) =>
  async (instance: string, request: Pick<ChecksumRequest, "waitMs">): Promise<InferMessage<Schema>> => {
    const { status, body } = await peers.request(instance, {
      method: "POST",
      path,
      body: JSON.stringify(request),
      timeoutMs: request.waitMs + CHECKSUM_READ_TIMEOUT_MS,
    });
    const answer = parseWireMessageJson(schema, body);
    if (status !== 200 || typeof answer === "string")
      throw new Error(`the agent of ${instance} returned no valid checksum (HTTP ${status})`);
    return answer;
  };

/** Has another member write an EndpointSlice. @throws Error if that member is unreachable. */
export async function publishThroughPeer(
  peers: PeerNetwork,
  instance: string,
  request: PublishEndpointsRequest,
): Promise<EndpointPublishOutcome> {
  const reply = await peers.request(instance, {
    method: "POST",
    path: "/v1/publish",
    body: JSON.stringify(request),
    timeoutMs: 2_500,
  });
  if (reply.status === 204) return { result: "written" };
  if (reply.status === 409) return JSON.parse(reply.body) as EndpointPublishOutcome;
  return { result: "unreachable", reason: `the agent of ${instance} responded with HTTP ${reply.status}` };
}

/** @throws Error if the peer does not respond successfully. */
export async function fetchPrimaryAddresses(
  peers: PeerNetwork,
  instance: string,
): Promise<readonly string[]> {
  const request = { method: "GET", path: PRIMARY_ADDRESSES_PATH, timeoutMs: 2_500 } as const;
  return parseReply(PRIMARY_ADDRESSES_SCHEMA, instance, await peers.request(instance, request)).addresses;
}

/** @throws Error if the peer does not respond successfully. */
export async function probeServiceThroughPeer(
  peers: PeerNetwork,
  instance: string,
  service: string,
): Promise<ServiceProbeResponse> {
  const body = JSON.stringify({ service });
  const reply = await peers.request(instance, {
    method: "POST",
    path: SERVICE_PROBE_PATH,
    body,
    timeoutMs: 700,
  });
  return parseReply(SERVICE_PROBE_RESPONSE_SCHEMA, instance, reply);
}

/** @throws Error unless the reply is successful and matches the schema. */
function parseReply<Schema extends GenericSchema>(
  schema: Schema,
  instance: string,
  { status, body }: { readonly status: number; readonly body: string },
): InferMessage<Schema> {
  const answer = parseWireMessageJson(schema, body);
  if (status !== 200 || typeof answer === "string")
    throw new Error(`the agent of ${instance} responded with HTTP ${status}`);
  return answer;
}

/** Returns undefined if this member is the primary. @throws Error if no primary responds successfully. */
export async function fetchPrimaryWithdrawals(
  peers: PeerNetwork,
  { id, knownLeaders: [leader] }: Pick<MemberSummary, "id" | "knownLeaders">,
  after: number,
): Promise<WithdrawalsResponse | undefined> {
  if (leader === id) return undefined;
  if (leader === undefined) throw new Error("no primary is known");
  const instance = getInstanceName(leader);
  const path = `${WITHDRAWALS_PATH}?after=${after}`;
  const { status, body } = await peers.request(instance, { method: "GET", path, timeoutMs: 1_500 });
  return parseReply(WITHDRAWALS_RESPONSE_SCHEMA, instance, { status, body });
}

/** @throws Error if no primary responds successfully. */
export async function requestReadServices(
  peers: PeerNetwork,
  { knownLeaders: [leader] }: Pick<MemberSummary, "knownLeaders">,
  request: ReadServicesRequest,
): Promise<ReadServicesResponse> {
  if (leader === undefined) throw new Error("no primary is known");
  const instance = getInstanceName(leader);
  const { status, body } = await peers.request(instance, {
    method: "POST",
    path: READ_SERVICES_PATH,
    body: JSON.stringify(request),
    timeoutMs: 1_500,
  });
  return parseReply(READ_SERVICES_RESPONSE_SCHEMA, instance, { status, body });
}

const DRAIN_TIMEOUTS_MS = { GET: 1_000, POST: SLOW_ROUTING_MS + 5_000 };

/** @throws Error if the peer does not respond successfully. */
export async function requestPeerDrain(
  peers: PeerNetwork,
  instance: string,
  method: "GET" | "POST",
): Promise<DrainResponse> {
  const { status, body } = await peers.request(instance, {
    method,
    path: DRAIN_PATH,
    timeoutMs: DRAIN_TIMEOUTS_MS[method],
  });
  return parseReply(DRAIN_RESPONSE_SCHEMA, instance, { status, body });
}

/** @throws Error unless the member at this address responds successfully. */
export async function requestAccountHosts(peers: PeerNetwork, address: string): Promise<AccountHosts> {
  const instance = peers.findInstance(address);
  if (instance === undefined) throw new Error(`no member is known to have the address ${address}`);
  const reply = await peers.request(instance, { method: "GET", path: ACCOUNT_HOSTS_PATH, timeoutMs: 1_000 });
  return parseReply(ACCOUNT_HOSTS_SCHEMA, instance, reply);
}

/** `address` is this member's own. @throws Error if no primary responds successfully. */
export async function requestForwardedSessionDrain(
  peers: PeerNetwork,
  { knownLeaders: [leader] }: Pick<MemberSummary, "knownLeaders">,
  address: string,
): Promise<DrainResponse> {
  if (leader === undefined) throw new Error("no primary is known");
  const [instance, body] = [getInstanceName(leader), JSON.stringify({ address })];
  const request = { method: "POST", path: FORWARDED_DRAIN_PATH, body, timeoutMs: 3_000 } as const;
  return parseReply(DRAIN_RESPONSE_SCHEMA, instance, await peers.request(instance, request));
}
