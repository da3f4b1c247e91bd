/** Requests the route from one agent. */
import { Agent, get, type IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { AGENT_ROUTE_SCHEMA, ROUTE_LONG_POLL_MS, ROUTE_PATH, type AgentRoute } from "../../api/wire/route";
import { parseWireMessageJson } from "../../api/wire/schema";

/** Extra time for an agent on an overloaded node. */
const RESPONSE_GRACE_MS = 1_500;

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
  const holds =
    proxyId === undefined ? "" : `&holds=${proxyId}${isPreparingSwitchover ? "&preparing=1" : ""}`;
  const { status, text } = await httpGet(address, port, `${ROUTE_PATH}?after=${tag}${holds}`);
  if (status !== 200) throw new Error(`HTTP ${status}`);
  const route = parseWireMessageJson(AGENT_ROUTE_SCHEMA, text);
  if (typeof route === "string") throw new Error(route);
  return route;
}
