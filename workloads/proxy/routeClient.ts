/**
 * Requests the route from one agent. For an older agent without /route, it derives the route from other
 * endpoints.
 */
import { Agent, get, type IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { MemberStatus } from "../../api/wire/memberStatus";
import {
  AGENT_ROUTE_SCHEMA,
  ROUTE_LONG_POLL_MS,
  ROUTE_PATH,
  type BackendAddress,
  type AgentRoute,
} from "../../api/wire/route";
import { parseWireMessageJson } from "../../api/wire/schema";

/** Extra time for an agent on an overloaded node. */
const RESPONSE_GRACE_MS = 1_500;
const POLL_MS = 200;

const connections = new Agent({ keepAlive: true });

interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

function httpGet(address: string, port: number, path: string): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const readResponse = (response: IncomingMessage): void => {
      const parts: Buffer[] = [];
      response.on("data", (part: Buffer) => parts.push(part));
      response.on("error", reject);
      response.on("end", () =>
        resolve({ status: response.statusCode ?? 0, text: Buffer.concat(parts).toString() }),
      );
    };
    const signal = AbortSignal.timeout(ROUTE_LONG_POLL_MS + RESPONSE_GRACE_MS);
    get({ host: address, port, path, agent: connections, signal }, readResponse).on("error", reject);
  });
}

export interface RouteRequest {
  readonly address: string;
  readonly port: number;
  /** The last route from each agent, by address. */
  readonly lastRoutes: ReadonlyMap<string, AgentRoute>;
  /** The proxy's ID, if it can pause its clients. A switchover then waits until it has done so. */
  readonly proxyId?: string;
  /** Asks the leader to delay its planned switchover. */
  readonly isPreparingSwitchover?: boolean;
}

/**
 * Resolves as soon as the agent's route differs from the last one. @throws Error if there is no valid
 * response.
 */
export async function pollAgentRoute(request: RouteRequest): Promise<AgentRoute> {
  const route = await fetchRoute(request);
  if (!hasValidMembers(route)) throw new Error("the route has an invalid instance name or IP address");
  return route;
}

const INSTANCE_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;
const isAddress = (ip: string): boolean => isIP(ip) !== 0 && !ip.includes("%");

/** Names and addresses arrive over plain HTTP and become part of the proxy's admin commands. */
function hasValidMembers({ instance, ip, leads, readers = [], draining = [], others }: AgentRoute): boolean {
  return (
    INSTANCE_NAME.test(instance) &&
    // A fenced member reports no address.
    (isAddress(ip) || (ip === "" && !leads)) &&
    [...readers, ...draining].every((one) => INSTANCE_NAME.test(one.instance) && isAddress(one.ip)) &&
    others.every(isAddress)
  );
}

async function fetchRoute(request: RouteRequest): Promise<AgentRoute> {
  const { address, port, lastRoutes, proxyId, isPreparingSwitchover } = request;
  const { tag = "" } = lastRoutes.get(address) ?? {};
  if (tag !== LEGACY_TAG) {
    const holds =
      proxyId === undefined ? "" : `&holds=${proxyId}${isPreparingSwitchover ? "&preparing=1" : ""}`;
    const { status, text } = await httpGet(address, port, `${ROUTE_PATH}?after=${tag}${holds}`);
    if (status === 200) {
      const route = parseWireMessageJson(AGENT_ROUTE_SCHEMA, text);
      if (typeof route === "string") throw new Error(route);
      return route;
    }
    if (status !== 404) throw new Error(`HTTP ${status}`);
  } else await sleep(POLL_MS);
  const [status, primary, replica] = await Promise.all(
    ["/status", "/primary", "/replica"].map((path) => httpGet(address, port, path)),
  );
  if (status?.status !== 200) throw new Error("the agent did not return its status");
  const memberStatus = JSON.parse(status.text) as MemberStatus;
  const [isPrimary, servesReads] = [primary?.status === 200, replica?.status === 200];
  const probes = { address, isPrimary, servesReads, lastRoutes: [...lastRoutes.values()] };
  return deriveLegacyRoute(memberStatus, probes);
}

const LEGACY_TAG = "older";

interface LegacyProbes {
  readonly address: string;
  readonly isPrimary: boolean;
  readonly servesReads: boolean;
  readonly lastRoutes: readonly AgentRoute[];
}

/** Builds a route for an older agent. The readers are the members that report themselves as serving. Pure. */
export function deriveLegacyRoute(
  status: MemberStatus,
  { address: ip, isPrimary, servesReads, lastRoutes }: LegacyProbes,
): AgentRoute {
  const { name: instance, clusterId = "", formerClusterIds = [], term } = status;
  const replicas = lastRoutes.filter((one) => one.serves && !one.leads && one.instance !== instance);
  const readers: readonly BackendAddress[] = replicas.map((one) => ({ instance: one.instance, ip: one.ip }));
  return {
    tag: LEGACY_TAG,
    instance,
    clusterId,
    formerClusterIds,
    term,
    leads: isPrimary,
    serves: servesReads,
    ip,
    others: [],
    ...(isPrimary && { readers: readers.length > 0 ? readers : [{ instance, ip }] }),
  };
}
