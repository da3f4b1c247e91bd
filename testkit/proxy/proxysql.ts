/** Runs the processes of a ProxySQL pod on loopback. `PROXYSQL=<path>` must name the ProxySQL binary. */
import type { ChildProcess } from "node:child_process";
import { mkdir, rename, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ACCOUNTS, PROXY_PORTS, type ProxyAccount, type ProxysqlGuide } from "../../api/wire/proxy";
import { CONNECTIONS } from "../../capabilities/proxy/kind";
import { proxysqlConfig, proxysqlStart, variablesIn } from "../../capabilities/proxy/proxysql/config";
import { DEFAULT_TLS_RULES } from "../../capabilities/proxy/tlsRules";
import type { Started } from "../monitoring/processes";
import type { Cluster } from "../process/cluster";
import { NODE, PORTS } from "../process/instance";
import { waitUntil } from "../waits";
import { GUIDE_PROGRAM, listens, type ProxyPlace } from "./processes";

export const PROXYSQL = process.env["PROXYSQL"];

export interface ProxysqlPod {
  readonly host: string;
  proxysql: ChildProcess;
  guide: ChildProcess;
  startProxysql(): void;
  startGuide(): void;
  /** Updates the mounted accounts file, as the controller and the kubelet would. */
  tell(accounts: readonly ProxyAccount[]): Promise<void>;
  isReady(): Promise<boolean>;
}

export async function startProxysqlPod(
  started: Started,
  cluster: Pick<Cluster, "hosts" | "intent" | "directory">,
  {
    host,
    proxy = {},
    ports = PORTS,
    program = GUIDE_PROGRAM,
    tlsRules = DEFAULT_TLS_RULES,
  }: Omit<ProxyPlace, "hosts">,
): Promise<ProxysqlPod> {
  const run = join(started.directory, `proxysql-${host}`);
  const own = (name: string): string => join(run, name);
  for (const name of ["bin", "accounts"]) await mkdir(own(name), { recursive: true });
  await symlink(PROXYSQL ?? "", own("bin/proxysql"));
  const places = { run, data: own("data"), tls: join(cluster.directory, "tls"), accounts: own("accounts") };
  const config: ProxysqlGuide = {
    proxy: "proxysql",
    clusterId: cluster.intent.clusterId,
    hosts: Object.values(cluster.hosts),
    healthPort: ports.health,
    mysqlPort: ports.mysql,
    listen: { host, port: PROXY_PORTS.guide },
    run,
    tls: places.tls,
    accounts: places.accounts,
    variables: variablesIn(proxy),
    maxConnections: CONNECTIONS,
    requiresTls: tlsRules.required,
  };
  const text = proxysqlConfig(proxy, { ...places, listen: host, version: "9.7.4" });
  // The metrics endpoint is disabled because it would listen on all of the host's addresses.
  await writeFile(own("proxysql.cnf"), text.replace("restapi_enabled=true", "restapi_enabled=false"));
  await writeFile(own("guide.json"), JSON.stringify(config));
  const command = ["sh", "-c", proxysqlStart(own("proxysql.cnf"), places, tlsRules)];
  const env = { PATH: `${own("bin")}:${process.env["PATH"] ?? ""}` };
  const proxysql = (): ChildProcess => started.run(`proxysql-${host}`, command, env);
  const guide = (): ChildProcess => started.run(`guide-${host}`, [NODE, program, own("guide.json")]);
  const pod: ProxysqlPod = {
    host,
    proxysql: proxysql(),
    guide: guide(),
    startProxysql: () => void (pod.proxysql = proxysql()),
    startGuide: () => void (pod.guide = guide()),
    async tell(accounts) {
      await writeFile(own("accounts/new"), JSON.stringify(accounts));
      await rename(own("accounts/new"), own(`accounts/${ACCOUNTS}`));
    },
    async isReady() {
      const answer = await fetch(`http://${host}:${PROXY_PORTS.guide}/healthz`).catch(() => undefined);
      return answer?.status === 200 && (await listens(host, PROXY_PORTS.write));
    },
  };
  return pod;
}

export const proxysqlReady = (pod: ProxysqlPod): Promise<unknown> =>
  waitUntil("ProxySQL to accept connections", () => pod.isReady());
