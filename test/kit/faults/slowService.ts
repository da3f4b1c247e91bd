/** A Service of a loopback cluster on a node whose kube-proxy can be slow. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { readEndpointSliceFile } from "../../../agent/routing/publish";
import { ReconnectingWriters } from "../clients/reconnectingWriters";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "../process/cluster";
import { requestSwitchover } from "../process/switchover";
import { waitUntil } from "../waits";

const SYNC_PERIOD_MS = 10_000;

export class SlowService {
  private readonly server = createServer({ pauseOnConnect: true }, (client) => void this.route(client));
  private readonly sockets = new Set<Socket>();
  private frozen: { readonly addresses: readonly string[]; readonly until: number } | undefined;
  private connections = 0;

  private constructor(
    private readonly cluster: LoopbackCluster,
    private readonly service: "primary" | "replicas",
    readonly host: string,
  ) {}

  /** Listens on the address that the cluster's `serviceHosts` give for the Service. */
  static async start(cluster: LoopbackCluster, service: "primary" | "replicas"): Promise<SlowService> {
    const host = cluster.options.serviceHosts?.[`${cluster.name}-${service}`];
    if (host === undefined) throw new Error(`the cluster has no address for its ${service} Service`);
    const started = new SlowService(cluster, service, host);
    await once(started.server.listen(LOOPBACK_PORTS.mysql, started.host), "listening");
    return started;
  }

  /** Applies the next change a whole period late, like a kube-proxy that has synced just before it. */
  async freezeRoutes(): Promise<void> {
    const frozen = { addresses: await this.readAddresses(), until: Infinity };
    this.frozen = frozen;
    const hasChanged = async () => (await this.readAddresses()).join() !== frozen.addresses.join();
    void waitUntil("the Service to change", hasChanged, 60_000)
      .catch(() => undefined)
      .then(() => (frozen.until = performance.now() + SYNC_PERIOD_MS));
  }

  get isFrozen(): boolean {
    return performance.now() < (this.frozen?.until ?? 0);
  }

  startWriters(): ReconnectingWriters {
    return new ReconnectingWriters(async () => ({ host: this.host, port: LOOPBACK_PORTS.mysql }));
  }

  close(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private async readAddresses(): Promise<readonly string[]> {
    const slice = await readEndpointSliceFile(this.cluster.publishDirectory, this.service);
    return slice?.endpoints.map(({ ip }) => ip) ?? [];
  }

  private async route(client: Socket): Promise<void> {
    client.on("error", () => undefined);
    const addresses = (this.isFrozen && this.frozen?.addresses) || (await this.readAddresses());
    const host = addresses[this.connections++ % addresses.length];
    if (host === undefined) return void client.destroy();
    const server = connect({ host, port: LOOPBACK_PORTS.mysql });
    server.on("error", () => client.destroy());
    client.on("close", () => server.destroy());
    this.sockets.add(client);
    client.pipe(server).pipe(client);
  }
}

/** Expects commits before the primary Service has changed, no read-only session and no lost row. Returns the former primary. */
export async function expectWritesThroughSlowSwitchover(
  cluster: LoopbackCluster,
  service: SlowService,
): Promise<LoopbackInstance> {
  const former = await cluster.waitForPrimary();
  const { pid, term } = await former.status();
  const writers = service.startWriters();
  await writers.waitForFirstCommits();
  await service.freezeRoutes();
  await requestSwitchover(former);
  await cluster.waitForPrimary({ above: term, ready: 1 });
  await writers.waitForCommits(20);
  const wasFrozen = service.isFrozen;
  const primary = await cluster.waitForPrimary();
  await writers.waitForCommits(20);
  const report = await writers.stop();
  console.log(report);
  assert(wasFrozen, "the writers continued only after the Service had changed");
  assert.doesNotMatch(Object.keys(report.errors).join(), /READ_ONLY|OPTION_PREVENTS/);
  const stored = new Set((await primary.sql("SELECT id FROM app.knocks")).map(({ id }) => Number(id)));
  // A lost row's ID could have been given out again, so each stored row accounts for only one write.
  assert.deepEqual(
    writers.listAcknowledgedIds().filter((id) => !stored.delete(id)),
    [],
  );
  assert.deepEqual((await former.status()).pid, pid);
  return former;
}
