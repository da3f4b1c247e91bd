/** Continuously opens connections to the proxy's write ports, and checks that none reaches a replica. */
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { sleep } from "../../kit/waits";
import {
  queryBackendIdentity,
  connectToProxyPort,
  type BackendIdentity,
  type ProxyPortName,
} from "../../kit/proxy/clients";
import type { RestartableProxyPod } from "./pod";

const PAUSE_MS = 500;

/** Returns the server that a new connection reaches. Throws if the connection fails. */
export async function probeProxyBackend(host: string, listener: ProxyPortName): Promise<BackendIdentity> {
  const connection = await connectToProxyPort(host, listener);
  return queryBackendIdentity(connection, listener).finally(() => connection.destroy());
}

export class NewConnectionProbe {
  checkedConnections = 0;
  readonly problems: string[] = [];
  private isStopped = false;

  constructor(
    private readonly pod: RestartableProxyPod,
    listeners: readonly ProxyPortName[],
  ) {
    for (const listener of listeners) if (listener !== "read") void this.probeUntilStopped(listener);
  }

  stop(): void {
    this.isStopped = true;
  }

  private async probeUntilStopped(listener: ProxyPortName): Promise<void> {
    for (; !this.isStopped; await sleep(PAUSE_MS)) {
      const startedAt = performance.now();
      const found = await probeProxyBackend(this.pod.host, listener).catch(() => undefined);
      // A Service would not route connections to a pod that is not ready.
      if (found === undefined || startedAt < this.pod.readySince) continue;
      this.checkedConnections += 1;
      if (found.isReplica)
        this.problems.push(
          `a new connection to port ${PROXY_PORTS[listener]} was routed to replica ${found.uuid}`,
        );
    }
  }
}
