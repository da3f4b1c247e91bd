/** Emulates a proxy pod of any type. The harness acts as the kubelet. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { Started } from "../../testkit/monitoring/processes";
import { ACCOUNTS } from "../../testkit/process/cluster";
import { startProxy } from "../../testkit/proxy/processes";
import { startProxysqlPod } from "../../testkit/proxy/proxysql";
import { sleep, waitUntil } from "../../testkit/waits";
import type { Cluster } from "../faults/cluster";
import { PORTS } from "../faults/member";
import { PROXIES, type Program, type ProxyType } from "./plan";

interface Container {
  readonly process: () => ChildProcess | undefined;
  readonly start: () => void;
}

export class Pod {
  /**
   * The monotonic time in milliseconds at which the pod became ready. A Service routes to it only after that.
   */
  readySince = Infinity;

  private constructor(
    readonly host: string,
    private readonly containers: Readonly<Partial<Record<Program, Container>>>,
    private readonly isReady: () => Promise<boolean>,
  ) {}

  /** `program` is the path of the proxy sidecar's bundle. */
  static async start(started: Started, cluster: Cluster, type: ProxyType, program: string): Promise<Pod> {
    const hosts = Object.fromEntries(cluster.members.map(({ name, host }) => [name, host]));
    const members = { hosts, intent: cluster.intent, directory: cluster.directory };
    const host = `127.0.1.${1 + Object.keys(PROXIES).indexOf(type)}`;
    const place = { host, proxy: { type }, ports: PORTS, program };
    if (type === "proxysql") {
      const pod = await startProxysqlPod(started, members, place);
      await pod.tell([{ name: ACCOUNTS.app.username, passwords: [ACCOUNTS.app.password] }]);
      const containers = {
        proxysql: { process: () => pod.proxysql, start: () => pod.startProxysql() },
        guide: { process: () => pod.guide, start: () => pod.startGuide() },
      };
      return new Pod(host, containers, () => pod.isReady()).ready();
    }
    const pod = await startProxy(started, members, place);
    const containers = {
      haproxy: { process: () => pod.haproxy, start: () => pod.startHaproxy() },
      router: { process: () => pod.router, start: () => pod.startRouter() },
      guide: { process: () => pod.guide, start: () => pod.startGuide() },
    };
    return new Pod(host, containers, () => pod.isReady()).ready();
  }

  /** Kills a container and restarts it after `awayMs`. Resolves when the pod is ready. */
  async restart(program: Program, awayMs: number): Promise<void> {
    const container = this.containers[program];
    const process = container?.process();
    if (!container || !process?.kill("SIGKILL")) throw new Error(`${program} is not running`);
    this.readySince = Infinity;
    await Promise.all([once(process, "exit"), sleep(awayMs)]);
    container.start();
    await this.ready();
  }

  private async ready(): Promise<this> {
    await waitUntil("the proxy to accept connections", this.isReady);
    this.readySince = performance.now();
    return this;
  }
}
