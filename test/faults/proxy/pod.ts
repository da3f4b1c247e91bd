/** Emulates a proxy pod of any type. The harness acts as the kubelet. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { buildProxyPoolIntent } from "../../../api/plan/proxyPool";
import type { TestProcessGroup } from "../../kit/monitoring/processes";
import { TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import { startProxyPod } from "../../kit/proxy/processes";
import { startProxysqlPod } from "../../kit/proxy/proxysql";
import { sleep, waitUntil } from "../../kit/waits";
import type { FaultTestCluster } from "../members/cluster";
import { MEMBER_POD_PORTS } from "../members/member";
import { CONTAINERS_BY_PROXY_TYPE, type ProxyContainerName, type ProxyType } from "./plan";

interface Container {
  readonly process: () => ChildProcess | undefined;
  readonly start: () => void;
}

export class RestartableProxyPod {
  /**
   * The monotonic time in milliseconds at which the pod became ready. A Service routes to it only after that.
   */
  readySince = Infinity;

  private constructor(
    readonly host: string,
    private readonly containers: Readonly<Partial<Record<ProxyContainerName, Container>>>,
    private readonly isReady: () => Promise<boolean>,
  ) {}

  static async start(
    started: TestProcessGroup,
    cluster: FaultTestCluster,
    type: ProxyType,
    sidecarBundle: string,
  ): Promise<RestartableProxyPod> {
    const members = { hosts: cluster.hosts, intent: cluster.intent, directory: cluster.directory };
    const host = `127.0.1.${1 + Object.keys(CONTAINERS_BY_PROXY_TYPE).indexOf(type)}`;
    const options = { host, proxy: { type }, ports: MEMBER_POD_PORTS, sidecarBundle };
    if (type === "proxysql") {
      await cluster.putIntent(buildProxyPoolIntent(options));
      const pod = await startProxysqlPod(started, members, options);
      await pod.writeAccounts([
        { name: TEST_MYSQL_ACCOUNTS.app.username, passwords: [TEST_MYSQL_ACCOUNTS.app.password] },
      ]);
      const containers = {
        proxysql: { process: () => pod.proxysql, start: () => pod.startProxysql() },
        guide: { process: () => pod.sidecar, start: () => pod.startSidecar() },
      };
      return new RestartableProxyPod(host, containers, () => pod.isReady()).waitUntilReady();
    }
    const pod = await startProxyPod(started, members, options);
    const containers = {
      haproxy: { process: () => pod.haproxy, start: () => pod.startHaproxy() },
      router: { process: () => pod.router, start: () => pod.startRouter() },
      guide: { process: () => pod.sidecar, start: () => pod.startSidecar() },
    };
    return new RestartableProxyPod(host, containers, () => pod.isReady()).waitUntilReady();
  }

  /** Kills a container and restarts it after `delayMs`. Resolves when the pod is ready. */
  async restart(name: ProxyContainerName, delayMs: number): Promise<void> {
    const container = this.containers[name];
    const process = container?.process();
    if (!container || !process?.kill("SIGKILL")) throw new Error(`${name} is not running`);
    this.readySince = Infinity;
    await Promise.all([once(process, "exit"), sleep(delayMs)]);
    container.start();
    await this.waitUntilReady();
  }

  private async waitUntilReady(): Promise<this> {
    await waitUntil("the proxy to accept connections", this.isReady);
    this.readySince = performance.now();
    return this;
  }
}
