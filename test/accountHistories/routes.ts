/** Runs the gateway and the proxies through which the histories' clients also reach the shared cluster. */
import { PROXY_PASSWORD_PROPAGATION_MS } from "../../capabilities/accounts/users/proxyAccounts";
import { PROXY_ACCOUNTS_FILE, PROXY_PORTS, type ProxyAccount } from "../../api/wire/proxy";
import type { Secret } from "../../lib/kube/objects";
import { TestProcessGroup } from "../kit/monitoring/processes";
import type { LoopbackAccountsController } from "../kit/process/accountsController";
import { startBinlogGateway } from "../kit/process/binlogGateway";
import type { LoopbackCluster } from "../kit/process/cluster";
import { startProxyPod, waitForProxyReady } from "../kit/proxy/processes";
import {
  PROXYSQL_BINARY_PATH,
  startProxysqlPod,
  waitForProxysqlReady,
  type ProxysqlPod,
} from "../kit/proxy/proxysql";
import type { Address } from "./client";
import type { RouteName } from "./model/routes";

export interface Route extends Address {
  readonly name: RouteName;
}

const GATEWAY_PORT = 3306;
/** All of a session's statements must reach one member, so that they see the same privileges. */
const USE_PRIMARY = "ROUTER SET access_mode = 'read_write'";
const KUBELET_INTERVAL_MS = 250;

export class ClientRoutes {
  readonly all: Route[] = [];
  private readonly processes: TestProcessGroup;
  private readonly cleanUps = new DisposableStack();

  constructor(
    private readonly cluster: LoopbackCluster,
    private readonly controller: LoopbackAccountsController,
  ) {
    this.processes = new TestProcessGroup(cluster.directory);
  }

  /** The cluster needs a primary. */
  async start({ withProxies }: { readonly withProxies: boolean }): Promise<void> {
    const { cluster, processes } = this;
    const gateway = this.cleanUps.adopt(await startBinlogGateway(cluster), (one) => one.close());
    this.all.push({ name: "gateway", host: gateway.host, port: GATEWAY_PORT });
    if (!withProxies) return;
    const network = `127.0.${cluster.options.subnet}`;
    // The pod of a MySQL Router also runs HAProxy.
    const pod = await startProxyPod(processes, cluster, {
      host: `${network}.110`,
      proxy: { type: "router" },
    });
    await waitForProxyReady(pod);
    this.all.push(
      { name: "haproxy", host: pod.host, port: PROXY_PORTS.write },
      { name: "router", host: pod.host, port: PROXY_PORTS.split, firstStatement: USE_PRIMARY },
    );
    if (PROXYSQL_BINARY_PATH === undefined) return;
    const proxysql = await startProxysqlPod(processes, cluster, { host: `${network}.111` });
    await this.mountAccounts(proxysql);
    await waitForProxysqlReady(proxysql);
    this.all.push({ name: "proxysql", host: proxysql.host, port: PROXY_PORTS.write });
  }

  /** Acts as the kubelet, and spares the histories the time for which a rotation waits for it. */
  private async mountAccounts(pod: ProxysqlPod): Promise<void> {
    const { controller } = this;
    let mounted = "[]";
    let writing = pod.writeAccounts([]);
    await writing;
    const timer = setInterval(() => {
      const text = controller.readSecret("shop-proxy")?.[PROXY_ACCOUNTS_FILE] ?? mounted;
      if (text !== mounted)
        writing = writing.then(() => pod.writeAccounts(JSON.parse(text) as ProxyAccount[]));
      else if (controller.kube.all<Secret>("Secret").some(({ data }) => data?.["next-password"]))
        controller.clockSkewMs += PROXY_PASSWORD_PROPAGATION_MS / 10;
      mounted = text;
    }, KUBELET_INTERVAL_MS);
    this.cleanUps.defer(() => clearInterval(timer));
  }

  /** Each user keeps one route, because the gateway serves only 100 connections. */
  select(number: number): Route {
    return this.all[number % this.all.length]!;
  }

  async close(): Promise<void> {
    this.cleanUps.dispose();
    await this.processes.close();
  }
}
