/** Computes the commands that bring HAProxy's servers from their current state to the desired one. Pure. */
import { isIPv6 } from "node:net";
import { PROXY_BACKENDS, type ProxyBackendName, type HaproxySidecarConfig } from "../../../api/wire/proxy";
import type { BackendAddress } from "../../../api/wire/route";
import type { DesiredBackends } from "../routingState";

export interface HaproxyServer {
  readonly backend: ProxyBackendName;
  readonly name: string;
  readonly ip: string;
  readonly state: "ready" | "drain" | "maint";
}

/** The bits of srv_admin_state that keep clients away from an otherwise usable server. */
const MAINTENANCE = 0x01 | 0x02 | 0x04 | 0x20 | 0x40;
const DRAINED = 0x08 | 0x10;

/** Parses the output of `show servers state`, omitting the statically configured placeholder. */
export function parseHaproxyServers(text: string): readonly HaproxyServer[] {
  const lines = text.split("\n").map((line) => line.trim());
  const columns = (lines.find((line) => line.startsWith("# ")) ?? "").slice(2).split(" ");
  const at = (name: string): number => columns.indexOf(name);
  return lines.flatMap((line) => {
    const values = line.split(" ");
    const backend = PROXY_BACKENDS.find((one) => one === values[at("be_name")]);
    const name = values[at("srv_name")] ?? "";
    if (line.startsWith("#") || backend === undefined || name === PLACEHOLDER_SERVER_NAME) return [];
    const admin = Number(values[at("srv_admin_state")]);
    const state = admin & MAINTENANCE ? "maint" : admin & DRAINED ? "drain" : "ready";
    return [{ backend, name, ip: values[at("srv_addr")] ?? "", state }];
  });
}

/** The only server in the static configuration. See waitingRoom.ts. */
export const PLACEHOLDER_SERVER_NAME = "waiting";

export interface HaproxySyncInput {
  readonly observed: readonly HaproxyServer[];
  readonly desired: DesiredBackends;
  readonly config: Pick<HaproxySidecarConfig, "mysqlPort" | "check">;
}

/**
 * The write backend comes first. The order ensures that no client writes to the former primary once the new
 * one is enabled.
 */
export function planHaproxyCommands(input: HaproxySyncInput): readonly string[] {
  return PROXY_BACKENDS.flatMap((group) => [...planDisabling(input, group), ...planEnabling(input, group)]);
}

const isDesired = ({ backend, name }: HaproxyServer, desired: DesiredBackends): boolean =>
  desired[backend].some(({ instance }) => instance === name);

function planDisabling({ observed, desired }: HaproxySyncInput, group: ProxyBackendName): readonly string[] {
  const servers = observed.filter((server) => server.backend === group);
  const open = servers.filter((server) => server.state === "ready" && !isDesired(server, desired));
  return open.map(({ name }) =>
    // Existing read sessions continue. On the write backend, running commits finish and the agent closes the
    // other sessions.
    group === "read" ? `set server read/${name} state drain` : `set server write/${name} state maint`,
  );
}

function planEnabling(
  { observed, desired, config }: HaproxySyncInput,
  group: ProxyBackendName,
): readonly string[] {
  const known = new Map(observed.filter((one) => one.backend === group).map((one) => [one.name, one]));
  return desired[group].flatMap((backend) => {
    const { instance, ip } = backend;
    const server = known.get(instance);
    const path = `${group}/${instance}`;
    const moved = server !== undefined && server.ip !== ip;
    if (server?.state === "ready" && !moved) return [];
    return [
      ...(group === "write" ? disconnectOtherWriters(known, instance) : []),
      ...(server === undefined ? planAddition(backend, group, config) : []),
      // The pod was recreated, so sessions to its former address would hang.
      ...(moved ? [`shutdown sessions server ${path}`, `set server ${path} addr ${ip}`] : []),
      `set server ${path} state ready`,
    ];
  });
}

/** A former primary whose node is lost would keep its clients waiting for hours. */
const disconnectOtherWriters = (
  known: ReadonlyMap<string, HaproxyServer>,
  instance: string,
): readonly string[] =>
  [...known.keys()]
    .filter((name) => name !== instance)
    .map((name) => `shutdown sessions server write/${name}`);

/**
 * HAProxy dispatches queued clients only to a server with a connection limit. This limit is never reached.
 */
const QUEUE_LIMIT_OPTION = "maxconn 1000000";

function planAddition(
  { instance, ip }: BackendAddress,
  group: ProxyBackendName,
  { mysqlPort, check }: HaproxySyncInput["config"],
): string[] {
  const address = `${isIPv6(ip) ? "ipv6" : "ipv4"}@${ip}:${mysqlPort}`;
  if (group === "write") return [`add server write/${instance} ${address} ${QUEUE_LIMIT_OPTION}`];
  return [`add server read/${instance} ${address} ${check}`, `enable health read/${instance}`];
}
