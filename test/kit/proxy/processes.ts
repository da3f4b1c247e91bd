/** Runs the processes of a proxy pod on loopback: HAProxy, the sidecar and, if requested, MySQL Router. */
import { execFile, type ChildProcess } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ProxySidecarConfig } from "../../../api/wire/proxy";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import {
  buildHaproxyCheckOptions,
  buildHaproxyConfig,
} from "../../../capabilities/network/proxy/haproxy/config";
import type { ProxySpec } from "../../../capabilities/network/proxy/kind";
import { DEFAULT_TLS_RULES, type TlsRules } from "../../../capabilities/network/proxy/tlsRules";
import type { TestProcessGroup } from "../monitoring/processes";
import type { LoopbackCluster } from "../process/cluster";
import { POD_NODE_BINARY, LOOPBACK_PORTS } from "../process/instance";
import { waitUntil } from "../waits";
import { HAPROXY_PACKAGES } from "./packages";
import { encodeRouterMetadata } from "../../../api/wire/proxy";
import { buildRouterListenerAddresses, prepareMysqlRouter } from "./router";

export const PROXY_SIDECAR_BUNDLE = join(__dirname, "../../../dist/agent/guide.js");
const HAPROXY_PROGRAM = HAPROXY_PACKAGES.buildCommand("usr/sbin/haproxy");

export interface LoopbackProxyPod {
  /** The pod's address. */
  readonly host: string;
  readonly folder: string;
  haproxy: ChildProcess;
  sidecar: ChildProcess;
  /** Set only if the proxy type is `router`. */
  router?: ChildProcess;
  /** Returns whether the pod would pass its readiness probes. */
  isReady(): Promise<boolean>;
  startHaproxy(): void;
  startSidecar(): void;
  startRouter(): void;
}

/** Starts the processes without waiting for them. `options.hosts` lists the agents' addresses. */
export async function startProxyPod(
  processes: TestProcessGroup,
  cluster: Pick<LoopbackCluster, "hosts" | "intent"> & Partial<Pick<LoopbackCluster, "directory">>,
  options: ProxyPodOptions,
): Promise<LoopbackProxyPod> {
  const { host, proxy = {}, hosts = Object.values(cluster.hosts) } = options;
  const {
    ports = LOOPBACK_PORTS,
    sidecarBundle = PROXY_SIDECAR_BUNDLE,
    tlsRules = DEFAULT_TLS_RULES,
  } = options;
  const folder = join(processes.directory, `proxy-${host}`);
  await mkdir(folder, { recursive: true });
  const [file, sidecarConfigFile] = [join(folder, "haproxy.cfg"), join(folder, "guide.json")];
  const check = buildHaproxyCheckOptions(proxy).replace(/port \d+/, `port ${ports.health}`);
  const config: ProxySidecarConfig = {
    proxy: "haproxy",
    clusterId: cluster.intent.clusterId,
    hosts,
    run: folder,
    check,
    healthPort: ports.health,
    mysqlPort: ports.mysql,
    listen: { host, port: PROXY_PORTS.sidecar },
    ...(proxy.type === "router" && { router: encodeRouterMetadata(buildRouterListenerAddresses(host)) }),
  };
  await writeFile(file, buildHaproxyConfig(proxy, { listen: [host], loopback: host, runDirectory: folder }));
  await writeFile(sidecarConfigFile, JSON.stringify(config));
  const tls = join(cluster.directory ?? "", "tls");
  const router =
    proxy.type === "router"
      ? await prepareMysqlRouter(processes, { host, folder, tls, proxy, tlsRules })
      : undefined;
  const run = {
    haproxy: () => processes.run(`haproxy-${host}`, [...HAPROXY_PROGRAM, "-db", "-f", file]),
    sidecar: () => processes.run(`guide-${host}`, [POD_NODE_BINARY, sidecarBundle, sidecarConfigFile]),
  };
  const isHealthy = async (port: number): Promise<boolean> => {
    const response = await fetch(`http://${host}:${port}/healthz`).catch(() => undefined);
    return response?.status === 200;
  };
  const pod: LoopbackProxyPod = {
    host,
    folder,
    haproxy: run.haproxy(),
    sidecar: run.sidecar(),
    ...(router && { router: router() }),
    isReady: async () =>
      (await isHealthy(PROXY_PORTS.metrics)) &&
      (await isHealthy(PROXY_PORTS.sidecar)) &&
      (router === undefined || (await acceptsTcpConnections(host, PROXY_PORTS.split))),
    startHaproxy: () => void (pod.haproxy = run.haproxy()),
    startSidecar: () => void (pod.sidecar = run.sidecar()),
    startRouter: () => void (router && (pod.router = router())),
  };
  return pod;
}

/** Equivalent to the kubelet's TCP probe. */
export const acceptsTcpConnections = (host: string, port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, host, () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(false));
  });

export interface ProxyPodOptions {
  readonly host: string;
  readonly proxy?: ProxySpec;
  readonly tlsRules?: TlsRules;
  readonly hosts?: readonly string[];
  /** The members' ports. Defaults to those of a loopback cluster. */
  readonly ports?: Pick<typeof LOOPBACK_PORTS, "health" | "mysql">;
  /** The sidecar's bundle. Defaults to that of this checkout. */
  readonly sidecarBundle?: string;
}

export const waitForProxyReady = (pod: LoopbackProxyPod): Promise<unknown> =>
  waitUntil("the proxy to accept connections", () => pod.isReady());

/** Returns HAProxy's errors for the generated configuration, or an empty string if it is valid. */
export async function validateHaproxyConfig(folder: string, proxy: ProxySpec): Promise<string> {
  const file = join(folder, "validate.cfg");
  await writeFile(file, buildHaproxyConfig(proxy, { listen: ["127.0.0.1"], runDirectory: folder }));
  const [program, ...args] = [...HAPROXY_PROGRAM, "-c", "-f", file];
  return promisify(execFile)(program ?? "", args).then(
    () => "",
    (error: { readonly stderr?: string }) => error.stderr ?? String(error),
  );
}
