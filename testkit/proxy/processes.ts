/** Runs the processes of a proxy pod on loopback: HAProxy, the sidecar and, if requested, MySQL Router. */
import { execFile, type ChildProcess } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import type { GuideConfig } from "../../api/wire/proxy";
import { PROXY_PORTS } from "../../api/wire/proxy";
import { checkOf, haproxyConfig } from "../../capabilities/proxy/haproxy/config";
import type { Proxy } from "../../capabilities/proxy/kind";
import { DEFAULT_TLS_RULES, type TlsRules } from "../../capabilities/proxy/tlsRules";
import type { Started } from "../monitoring/processes";
import type { Cluster } from "../process/cluster";
import { NODE, PORTS } from "../process/instance";
import { waitUntil } from "../waits";
import { HAPROXY } from "./packages";
import { routerDoors, routerIn } from "./router";

export const GUIDE_PROGRAM = join(__dirname, "../../dist/agent/guide.js");
const HAPROXY_PROGRAM = HAPROXY.program("usr/sbin/haproxy");

export interface ProxyPod {
  /** The pod's address. */
  readonly host: string;
  readonly folder: string;
  haproxy: ChildProcess;
  guide: ChildProcess;
  /** Set only if the proxy type is `router`. */
  router?: ChildProcess;
  /** Returns whether the pod would pass its readiness probes. */
  isReady(): Promise<boolean>;
  startHaproxy(): void;
  startGuide(): void;
  startRouter(): void;
}

/** Starts the processes without waiting for them. `options.hosts` lists the agents' addresses. */
export async function startProxy(
  started: Started,
  cluster: Pick<Cluster, "hosts" | "intent"> & Partial<Pick<Cluster, "directory">>,
  place: ProxyPlace,
): Promise<ProxyPod> {
  const { host, proxy = {}, hosts = Object.values(cluster.hosts) } = place;
  const { ports = PORTS, program = GUIDE_PROGRAM, tlsRules = DEFAULT_TLS_RULES } = place;
  const folder = join(started.directory, `proxy-${host}`);
  await mkdir(folder, { recursive: true });
  const [file, guideFile] = [join(folder, "haproxy.cfg"), join(folder, "guide.json")];
  const check = checkOf(proxy).replace(/port \d+/, `port ${ports.health}`);
  const config: GuideConfig = {
    proxy: "haproxy",
    clusterId: cluster.intent.clusterId,
    hosts,
    run: folder,
    check,
    healthPort: ports.health,
    mysqlPort: ports.mysql,
    listen: { host, port: PROXY_PORTS.guide },
    ...(proxy.type === "router" && { router: routerDoors(host) }),
  };
  await writeFile(file, haproxyConfig(proxy, { listen: [host], run: folder }));
  await writeFile(guideFile, JSON.stringify(config));
  const tls = join(cluster.directory ?? "", "tls");
  const router =
    proxy.type === "router" ? await routerIn(started, { host, folder, tls, proxy, tlsRules }) : undefined;
  const run = {
    haproxy: () => started.run(`haproxy-${host}`, [...HAPROXY_PROGRAM, "-db", "-f", file]),
    guide: () => started.run(`guide-${host}`, [NODE, program, guideFile]),
  };
  const asks = async (port: number): Promise<boolean> => {
    const answer = await fetch(`http://${host}:${port}/healthz`).catch(() => undefined);
    return answer?.status === 200;
  };
  const pod: ProxyPod = {
    host,
    folder,
    haproxy: run.haproxy(),
    guide: run.guide(),
    ...(router && { router: router() }),
    isReady: async () =>
      (await asks(PROXY_PORTS.metrics)) &&
      (await asks(PROXY_PORTS.guide)) &&
      (router === undefined || (await listens(host, PROXY_PORTS.split))),
    startHaproxy: () => void (pod.haproxy = run.haproxy()),
    startGuide: () => void (pod.guide = run.guide()),
    startRouter: () => void (router && (pod.router = router())),
  };
  return pod;
}

/** Equivalent to the kubelet's TCP probe. */
export const listens = (host: string, port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, host, () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(false));
  });

export interface ProxyPlace {
  readonly host: string;
  readonly proxy?: Proxy;
  readonly tlsRules?: TlsRules;
  readonly hosts?: readonly string[];
  /** The members' ports. Defaults to those of a loopback cluster. */
  readonly ports?: Pick<typeof PORTS, "health" | "mysql">;
  /** The sidecar's bundle. Defaults to that of this checkout. */
  readonly program?: string;
}

export const ready = (pod: ProxyPod): Promise<unknown> =>
  waitUntil("the proxy to accept connections", () => pod.isReady());

/** Returns HAProxy's errors for the generated configuration, or an empty string if it is valid. */
export async function judged(folder: string, proxy: Proxy): Promise<string> {
  const file = join(folder, "validate.cfg");
  await writeFile(file, haproxyConfig(proxy, { listen: ["127.0.0.1"], run: folder }));
  const [program, ...words] = [...HAPROXY_PROGRAM, "-c", "-f", file];
  return promisify(execFile)(program ?? "", words).then(
    () => "",
    (error: { readonly stderr?: string }) => error.stderr ?? String(error),
  );
}
