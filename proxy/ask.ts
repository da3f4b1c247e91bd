/**
 * Requests the route from one agent. For an older agent without /route, it derives the route from other
 * endpoints.
 */
import { Agent, get, type IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { MemberStatus } from "../api/wire/memberStatus";
import { ROUTE, ROUTE_HOLD_MS, ROUTE_PATH, type Place, type Route } from "../api/wire/route";
import { messageInText } from "../api/wire/schema";

/** Extra time for an agent on an overloaded node. */
const LATE_MS = 1_500;
const POLL_MS = 200;

const connections = new Agent({ keepAlive: true });

interface Answer {
  readonly status: number;
  readonly text: string;
}

function ask(address: string, port: number, path: string): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const take = (response: IncomingMessage): void => {
      const parts: Buffer[] = [];
      response.on("data", (part: Buffer) => parts.push(part));
      response.on("error", reject);
      response.on("end", () =>
        resolve({ status: response.statusCode ?? 0, text: Buffer.concat(parts).toString() }),
      );
    };
    const signal = AbortSignal.timeout(ROUTE_HOLD_MS + LATE_MS);
    get({ host: address, port, path, agent: connections, signal }, take).on("error", reject);
  });
}

export interface Question {
  readonly address: string;
  readonly port: number;
  /** The last route from each agent, by address. */
  readonly last: ReadonlyMap<string, Route>;
  /** The proxy's ID, if it can pause its clients. A switchover then waits until it has done so. */
  readonly holder?: string;
}

/**
 * Resolves as soon as the agent's route differs from the last one. @throws Error if there is no valid
 * response.
 */
export async function askRoute(question: Question): Promise<Route> {
  const route = await fetchRoute(question);
  if (!hasValidMembers(route)) throw new Error("the route has an invalid instance name or IP address");
  return route;
}

const INSTANCE_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;
const isAddress = (ip: string): boolean => isIP(ip) !== 0 && !ip.includes("%");

/** Names and addresses arrive over plain HTTP and become part of the proxy's admin commands. */
function hasValidMembers({ instance, ip, leads, readers = [], others }: Route): boolean {
  return (
    INSTANCE_NAME.test(instance) &&
    // A fenced member reports no address.
    (isAddress(ip) || (ip === "" && !leads)) &&
    readers.every((reader) => INSTANCE_NAME.test(reader.instance) && isAddress(reader.ip)) &&
    others.every(isAddress)
  );
}

async function fetchRoute({ address, port, last, holder }: Question): Promise<Route> {
  const { tag = "" } = last.get(address) ?? {};
  if (tag !== OLDER) {
    const holds = holder === undefined ? "" : `&holds=${holder}`;
    const { status, text } = await ask(address, port, `${ROUTE_PATH}?after=${tag}${holds}`);
    if (status === 200) {
      const route = messageInText(ROUTE, text);
      if (typeof route === "string") throw new Error(route);
      return route;
    }
    if (status !== 404) throw new Error(`HTTP ${status}`);
  } else await sleep(POLL_MS);
  const [status, primary, replica] = await Promise.all(
    ["/status", "/primary", "/replica"].map((path) => ask(address, port, path)),
  );
  if (status?.status !== 200) throw new Error("the agent did not return its status");
  const told = JSON.parse(status.text) as MemberStatus;
  const [leads, serves] = [primary?.status === 200, replica?.status === 200];
  return olderRoute(told, { address, leads, serves, last: [...last.values()] });
}

const OLDER = "older";

interface Older {
  readonly address: string;
  readonly leads: boolean;
  readonly serves: boolean;
  readonly last: readonly Route[];
}

/** Builds a route for an older agent. The readers are the members that report themselves as serving. Pure. */
export function olderRoute(status: MemberStatus, { address: ip, leads, serves, last }: Older): Route {
  const { name: instance, clusterId = "", formerClusterIds = [], term } = status;
  const replicas = last.filter((one) => one.serves && !one.leads && one.instance !== instance);
  const places: readonly Place[] = replicas.map((one) => ({ instance: one.instance, ip: one.ip }));
  return {
    tag: OLDER,
    instance,
    clusterId,
    formerClusterIds,
    term,
    leads,
    serves,
    ip,
    others: [],
    ...(leads && { readers: places.length > 0 ? places : [{ instance, ip }] }),
  };
}
