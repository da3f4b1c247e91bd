/**
 * Accepts connections on loopback and passes each to the instance that currently has the wanted role. The client
 * Services have no selector, so `kubectl port-forward` can reach only pods.
 */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { setTimeout as wait } from "node:timers/promises";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getErrorMessage } from "../../../utils/errorMessage";

export const LOOPBACK = "127.0.0.1";

/** A local port that leads to one instance. */
export interface Tunnel {
  readonly port: number;
  /** Resolves when the tunnel has closed, for whatever reason. */
  readonly closed: Promise<void>;
  close(): void;
}

export interface ForwarderOptions {
  readonly toReplicas: boolean;
  readonly openTunnel: (instance: string) => Promise<Tunnel>;
  readonly report: (line: string) => void;
  /** How long a new connection waits for an instance, as during a failover. */
  readonly waitMs: number;
}

const RETRY_MS = 250;
const GREETING_TIMEOUT_MS = 10_000;

/** Returns the instances that may receive new connections. Read replicas serve only if no other replica does. */
export function selectInstances({ status }: MySQLCluster, toReplicas: boolean): string[] {
  const { primary, members = [] } = status ?? {};
  if (!toReplicas) return primary === undefined ? [] : [primary];
  const withRole = (wanted: string): string[] =>
    members
      .filter(({ name, role, ready }) => ready && role === wanted && name !== primary)
      .map(({ name }) => name);
  return withRole("replica").length > 0 ? withRole("replica") : withRole("learner");
}

export class PortForwarder {
  private instances: readonly string[] = [];
  private readonly tunnels = new Map<string, Promise<Tunnel>>();
  /** The clients, each with its instance once it has one. */
  private readonly clients = new Map<Socket, string | undefined>();
  private roundRobinIndex = 0;
  private readonly server = createServer({ noDelay: true }, (client) => void this.serve(client));

  constructor(private readonly options: ForwarderOptions) {}

  /** Returns the port. @throws Error with the code EADDRINUSE if it is taken */
  async listen(port: number): Promise<number> {
    await once(this.server.listen(port, LOOPBACK), "listening");
    return (this.server.address() as AddressInfo).port;
  }

  /** Closes the connections to an instance that has taken the other role, so that their clients reconnect. */
  follow(cluster: MySQLCluster): void {
    const { toReplicas, report } = this.options;
    const instances = selectInstances(cluster, toReplicas);
    const role = toReplicas ? "ready replica" : "primary";
    if (instances.join() !== this.instances.join())
      report(
        instances.length === 0
          ? `The cluster has no ${role}. New connections wait for one.`
          : `Forwarding to ${instances.join(", ")} (${role})`,
      );
    this.instances = instances;
    const primary = cluster.status?.primary;
    for (const instance of this.tunnels.keys())
      if (primary !== undefined && (instance === primary) === toReplicas) this.closeTunnel(instance);
  }

  /** Opens the tunnel to an instance unless it is open. */
  ensureTunnel(instance: string): Promise<Tunnel> {
    const existing = this.tunnels.get(instance);
    if (existing) return existing;
    const opening = this.options.openTunnel(instance);
    this.tunnels.set(instance, opening);
    const forget = (): void => void (this.tunnels.get(instance) === opening && this.tunnels.delete(instance));
    void opening.then(({ closed }) => closed).then(forget, forget);
    return opening;
  }

  close(): void {
    this.server.close();
    for (const client of this.clients.keys()) client.destroy();
    for (const instance of this.tunnels.keys()) this.closeTunnel(instance);
  }

  private closeTunnel(instance: string): void {
    this.tunnels.get(instance)?.then(
      (tunnel) => tunnel.close(),
      () => undefined,
    );
    this.tunnels.delete(instance);
    for (const [client, target] of this.clients) if (target === instance) client.destroy();
  }

  private async serve(client: Socket): Promise<void> {
    this.clients.set(client, undefined);
    client.on("error", () => undefined).on("close", () => this.clients.delete(client));
    const deadlineMs = Date.now() + this.options.waitMs;
    let problem = "no instance has the role";
    do {
      const instance = this.instances[this.roundRobinIndex++ % this.instances.length];
      try {
        if (instance !== undefined) return this.join(client, instance, await this.connectTo(instance));
      } catch (error) {
        problem = `${instance}: ${getErrorMessage(error)}`;
      }
      await wait(RETRY_MS);
    } while (!client.destroyed && Date.now() < deadlineMs);
    if (!client.destroyed) this.options.report(`Could not forward a connection: ${problem}`);
    client.destroy();
  }

  /** MySQL speaks first, so its greeting shows that the tunnel works before the client has sent anything. */
  private async connectTo(instance: string): Promise<Socket> {
    const { port } = await this.ensureTunnel(instance);
    const server = connect({ port, host: LOOPBACK, noDelay: true });
    server
      .on("error", () => undefined)
      .setTimeout(GREETING_TIMEOUT_MS, () => {
        this.closeTunnel(instance);
        server.destroy();
      });
    await new Promise<void>((resolve) => server.once("readable", resolve).once("close", resolve));
    if (server.readableLength > 0 && this.instances.includes(instance)) return server.setTimeout(0);
    server.destroy();
    throw new Error("MySQL did not answer");
  }

  private join(client: Socket, instance: string, server: Socket): void {
    if (client.destroyed) return void server.destroy();
    this.clients.set(client, instance);
    client.pipe(server).pipe(client);
    client.on("close", () => server.end().resume());
    server.on("close", () => client.end());
  }
}
