/**
 * Builds the HAProxy configuration. It lists no members, because the sidecar (proxy/) adds them at run time.
 * HAProxy can therefore start before the members, and membership changes do not restart it.
 */
import { parseDurationMs } from "../../../api/kinds/duration";
import { HEALTH_PORT } from "../../../api/wire/agent";
import { ORDERS, PROXY_PATHS, PROXY_PORTS, WAITING_ROOM } from "../../../api/wire/proxy";
import { CONNECTIONS, hasBothFamilies, threadsOf, type Proxy } from "../kind";

/** Reserved for health checks and metrics. */
const FURTHER_CONNECTIONS = 50;

/** How long a client waits for a primary. */
const WAIT_MS = 10_000;
/**
 * The timeout for connecting to a member, which is also HAProxy's delay after a refused connection. A crashed
 * primary is retried until the new one is known. The timeout can be too short between regions.
 */
const TRY_MS = 250;

export interface Places {
  /** Listen addresses in HAProxy syntax, without ports. */
  readonly listen: readonly string[];
  /** The directory for Unix sockets. */
  readonly run: string;
}

/** Listens on the pod IP, and on the loopback address for `kubectl port-forward`. */
const IN_POD: Places = { listen: ['"${POD_IP}"', "127.0.0.1"], run: PROXY_PATHS.run };
const BOTH_FAMILIES = ["[::]"];

const binds = (listen: readonly string[], port: number, words = ""): string[] =>
  listen.map((address) => {
    const both = address === "[::]" ? " v4v6" : "";
    return `    bind ${address}:${port}${both}${words}`.replace(`":${port}`, `:${port}"`);
  });

/**
 * HAProxy's own check of read backends tests only reachability. It never decides which member is the primary.
 */
export function checkOf({ check = {} }: Proxy): string {
  const { interval = "1s", fall = 3, rise = 2 } = check;
  const every = `inter ${parseDurationMs(interval)}ms fall ${fall} rise ${rise}`;
  return `check port ${HEALTH_PORT} ${every} on-marked-down shutdown-sessions`;
}

/** Returns the lines that precede `proxy.config`. */
function head({ maxConnections = CONNECTIONS, resources = {} }: Proxy, run: string): string[] {
  return [
    "global",
    "    log stdout format raw local0 notice",
    `    stats socket ${run}/${ORDERS} mode 660 level admin`,
    `    maxconn ${maxConnections + FURTHER_CONNECTIONS}`,
    // By default, HAProxy would start a thread for every core of the node.
    `    nbthread ${threadsOf(resources)}`,
    "",
    "defaults porpoise",
    "    mode tcp",
    "    log global",
    "    option clitcpka",
    "    option srvtcpka",
    "    option redispatch 1",
    "    # Who has gone while waiting takes no place at the next primary.",
    "    option abortonclose",
    `    retries ${WAIT_MS / TRY_MS}`,
    `    timeout connect ${TRY_MS}ms`,
    `    timeout queue ${WAIT_MS}ms`,
    "    timeout check 1s",
    "    # MySQL ends silent connections by itself.",
    "    timeout client 24d",
    "    timeout server 24d",
    "    # spec.proxy.config",
  ];
}

function doors({ maxConnections = CONNECTIONS }: Proxy, listen: readonly string[]): string[] {
  const door = (name: string, to: string, lines: readonly string[]): string[] => [
    ...["", `frontend ${name} from porpoise`, "    mode tcp", `    maxconn ${maxConnections}`],
    ...[...lines, `    default_backend ${to}`],
  ];
  const { write, announced, read } = PROXY_PORTS;
  return [
    ...door("writes", "write", [...binds(listen, write), ...binds(listen, announced, " accept-proxy")]),
    ...door("reads", "read", binds(listen, read)),
  ];
}

/**
 * Without a primary, clients are routed to the `waiting` server, which is always full
 * (proxy/haproxy/waitingRoom.ts), so they queue until a primary is available.
 */
const servers = (run: string): string[] => [
  ...["", "frontend entrance from porpoise", "    mode tcp"],
  ...[`    bind ${run}/${WAITING_ROOM.entrance} mode 660`, "    default_backend write"],
  ...["", "backend write from porpoise", "    mode tcp", "    balance roundrobin", "    option allbackups"],
  "    use-server waiting if { fe_name entrance }",
  `    server waiting unix@${run}/${WAITING_ROOM.inside} backup maxconn 1`,
  ...["", "backend read from porpoise", "    mode tcp", "    balance leastconn"],
  "    option httpchk GET /livez",
];

const about = (listen: readonly string[]): string[] => [
  ...["", "frontend about from porpoise", "    mode http"],
  ...binds(listen, PROXY_PORTS.metrics),
  "    timeout client 10s",
  "    http-request return status 200 if { path /healthz }",
  "    http-request use-service prometheus-exporter if { path /metrics }",
  "    http-request return status 404",
];

export function haproxyConfig(proxy: Proxy, places: Places = IN_POD): string {
  const { config = "" } = proxy;
  const listen = hasBothFamilies(proxy) ? BOTH_FAMILIES : places.listen;
  const lines = [...head(proxy, places.run), ...ownLines(config), ...doors(proxy, listen)];
  return [...lines, ...servers(places.run), ...about(listen), ""].join("\n");
}

const ownLines = (config: string): string[] => (config === "" ? [] : config.replace(/\n$/, "").split("\n"));

/** Returns undefined if HAProxy exited for a reason other than its configuration. */
export function refusalIn(said: string, proxy: Proxy): string | undefined {
  const found = /\[ALERT\][^\n]*?\[[^\]\n]*:(\d+)\]\s*:\s*([^\n]*)/.exec(said);
  if (!found) return undefined;
  const [, at = "", why = ""] = found;
  const own = ownLines(proxy.config ?? "");
  const line = Number(at) - head(proxy, "").length;
  const isOwn = line >= 1 && line <= own.length;
  return isOwn ? `line ${line} of spec.proxy.config, "${own[line - 1]?.trim()}": ${why}` : why;
}
