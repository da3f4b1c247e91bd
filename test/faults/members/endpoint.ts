/**
 * Finds the primary for the clients, and classifies their errors.
 *
 * Clients either query the agents (`/primary`, like a proxy's health check) or read the published endpoint
 * (like kube-proxy), and then connect directly to mysqld. A proxy would disconnect the clients of a deposed
 * primary, but the harness must observe how such a primary responds.
 */
import type { Connection } from "mysql2/promise";
import type { FaultTestCluster } from "./cluster";
import type { FaultTestMember } from "./member";
import { formatThrownValue } from "../../kit/errors";

export type PrimaryDiscoveryMethod = "agents" | "published";

/** Returns the member to which clients of the primary are routed. Throws if there is none. */
export async function discoverPrimary(
  cluster: FaultTestCluster,
  route: PrimaryDiscoveryMethod,
): Promise<FaultTestMember> {
  if (route === "published") {
    const endpoint = await cluster.endpoint();
    if (!endpoint) throw new StatementNotSentError("no primary endpoint is published");
    return cluster.member(endpoint.instance);
  }
  const probes = cluster.dataMembers.map(async (member) => {
    if (!(await member.servesPrimary())) throw new StatementNotSentError(`${member.name} is not the primary`);
    return member;
  });
  return Promise.any(probes).catch(() => {
    throw new StatementNotSentError("no agent reports that it is the primary");
  });
}

/** The statement was never sent, so it certainly had no effect. */
export class StatementNotSentError extends Error {}

/**
 * Errors which guarantee that the statement was rejected or rolled back: 1290 read-only, 3032 offline mode,
 * 1205 lock wait timeout, 1213 deadlock, 1040 too many connections, 1045 access denied, and 3101 Group
 * Replication certification conflict.
 */
const NO_EFFECT_ERRNOS = new Set([1290, 3032, 1205, 1213, 1040, 1045, 3101]);

/** Returns true if the statement certainly had no effect, and false if its outcome is unknown. */
export function statementHadNoEffect(error: unknown): boolean {
  if (error instanceof StatementNotSentError) return true;
  const errno = (error as { errno?: unknown }).errno;
  return typeof errno === "number" && NO_EFFECT_ERRNOS.has(errno);
}

/** Connects a client to the primary, or throws. */
export type PrimaryConnector = () => Promise<Connection>;

export const createPrimaryConnector =
  (cluster: FaultTestCluster, route: PrimaryDiscoveryMethod): PrimaryConnector =>
  async () =>
    (await discoverPrimary(cluster, route)).connect();

/** A client connection that is opened on first use. */
export class LazyClientConnection {
  private connection: Connection | undefined;

  constructor(private readonly connect: PrimaryConnector) {}

  /** @throws StatementNotSentError if the connection fails. */
  async open(): Promise<Connection> {
    try {
      this.connection ??= await this.connect();
    } catch (cause) {
      throw new StatementNotSentError(formatThrownValue(cause));
    }
    return this.connection;
  }

  drop(): void {
    this.connection?.destroy();
    this.connection = undefined;
  }
}
