/** Runs the processes of a ProxySQL pod on loopback. `PROXYSQL=<path>` must name the ProxySQL binary. */
import type { ChildProcess } from "node:child_process";
import { mkdir, rename, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  PROXY_ACCOUNTS_FILE,
  PROXY_PORTS,
  type ProxyAccount,
  type ProxysqlSidecarConfig,
} from "../../../api/wire/proxy";
import { DEFAULT_MAX_PROXY_CONNECTIONS } from "../../../capabilities/network/proxy/kind";
import {
  buildProxysqlConfig,
  buildProxysqlStartScript,
  listCustomProxysqlVariables,
} from "../../../capabilities/network/proxy/proxysql/config";
import { DEFAULT_TLS_RULES } from "../../../capabilities/network/proxy/tlsRules";
import type { TestProcessGroup } from "../monitoring/processes";
import type { LoopbackCluster } from "../process/cluster";
import { POD_NODE_BINARY, LOOPBACK_PORTS } from "../process/instance";
import { waitUntil } from "../waits";
import { PROXY_SIDECAR_BUNDLE, acceptsTcpConnections, type ProxyPodOptions } from "./processes";

export const PROXYSQL_BINARY_PATH = process.env["PROXYSQL"];

export interface ProxysqlPod {
  readonly host: string;
  /** The shared volume, which contains the admin socket. */
  readonly runDirectory: string;
  proxysql: ChildProcess;
  sidecar: ChildProcess;
  startProxysql(): void;
  startSidecar(): void;
  /** Updates the mounted accounts file, as the controller and the kubelet would. */
  writeAccounts(accounts: readonly ProxyAccount[]): Promise<void>;
  isReady(): Promise<boolean>;
}

export async function startProxysqlPod(
  processes: TestProcessGroup,
  cluster: Pick<LoopbackCluster, "hosts" | "intent" | "directory">,
  {
    host,
    proxy = {},
    ports = LOOPBACK_PORTS,
    sidecarBundle = PROXY_SIDECAR_BUNDLE,
    tlsRules = DEFAULT_TLS_RULES,
    isDualStack = false,
  }: Omit<ProxyPodOptions, "hosts"> & { readonly isDualStack?: boolean },
): Promise<ProxysqlPod> {
  const runDirectory = join(processes.directory, `proxysql-${host}`);
  const pathTo = (name: string): string => join(runDirectory, name);
  for (const name of ["bin", "accounts"]) await mkdir(pathTo(name), { recursive: true });
  await symlink(PROXYSQL_BINARY_PATH ?? "", pathTo("bin/proxysql"));
  const directories = {
    runDirectory,
    dataDirectory: pathTo("data"),
    tls: join(cluster.directory, "tls"),
    accounts: pathTo("accounts"),
  };
  const config: ProxysqlSidecarConfig = {
    proxy: "proxysql",
    clusterId: cluster.intent.clusterId,
    hosts: Object.values(cluster.hosts),
    healthPort: ports.health,
    mysqlPort: ports.mysql,
    listen: { host, port: PROXY_PORTS.sidecar },
    run: runDirectory,
    tls: directories.tls,
    accounts: directories.accounts,
    variables: listCustomProxysqlVariables(proxy),
    maxConnections: DEFAULT_MAX_PROXY_CONNECTIONS,
    requiresTls: tlsRules.required,
  };
  const text = buildProxysqlConfig(proxy, { ...directories, version: "9.7.4" });
  // The metrics endpoint is disabled because it would listen on all of the host's addresses.
  await writeFile(pathTo("proxysql.cnf"), text.replace("restapi_enabled=true", "restapi_enabled=false"));
  await writeFile(pathTo("guide.json"), JSON.stringify(config));
  const listen = { ipv4: host, ipv6: "[::1]" };
  const command = [
    "sh",
    "-c",
    buildProxysqlStartScript(
      pathTo("proxysql.cnf"),
      { run: directories.runDirectory, data: directories.dataDirectory, tls: directories.tls },
      tlsRules,
      listen,
    ),
  ];
  const env = {
    PATH: `${pathTo("bin")}:${process.env["PATH"] ?? ""}`,
    POD_IPS: isDualStack ? `${host},::1` : host,
  };
  const proxysql = (): ChildProcess => processes.run(`proxysql-${host}`, command, env);
  const spawnSidecar = (): ChildProcess =>
    processes.run(`guide-${host}`, [POD_NODE_BINARY, sidecarBundle, pathTo("guide.json")]);
  const pod: ProxysqlPod = {
    host,
    runDirectory,
    proxysql: proxysql(),
    sidecar: spawnSidecar(),
    startProxysql: () => void (pod.proxysql = proxysql()),
    startSidecar: () => void (pod.sidecar = spawnSidecar()),
    async writeAccounts(accounts) {
      await writeFile(pathTo("accounts/new"), JSON.stringify(accounts));
      await rename(pathTo("accounts/new"), pathTo(`accounts/${PROXY_ACCOUNTS_FILE}`));
    },
    async isReady() {
      const response = await fetch(`http://${host}:${PROXY_PORTS.sidecar}/healthz`).catch(() => undefined);
      return response?.status === 200 && (await acceptsTcpConnections(host, PROXY_PORTS.write));
    },
  };
  return pod;
}

export const waitForProxysqlReady = (pod: ProxysqlPod): Promise<unknown> =>
  waitUntil("ProxySQL to accept connections", () => pod.isReady());
