/** Handlers for the console's read-only API requests. */
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { Statements } from "../../../api/wire/statements";
import { isRefusal } from "../../../kube/errors";
import { EXIT, Failure } from "../../plugin/frame/failure";
import type { Connection } from "../../plugin/frame/verb";
import { factsOf, type Seen } from "../../plugin/status/facts";
import { ordered } from "../../plugin/top/figures";
import type { ClusterFacts, Dearest, Live, Overview } from "../model/wire";
import { liveOf } from "./live";
import type { Warnings } from "./warnings";

const SHOWN_STATEMENTS = 10;

const KIND = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND } as const;

export interface Room {
  readonly connection: Connection;
  /** Collects the admission warnings that `connection` receives. */
  readonly warnings: Warnings;
  /** The namespace given with -n. If set, other namespaces are not listed. */
  readonly only: string | undefined;
  nowMs(): number;
  /**
   * Reads the query statistics of a cluster's primary.
   * @throws CliError
   */
  statements(cluster: MySQLCluster): Promise<Statements>;
}

export async function overview({ connection, only, nowMs }: Room): Promise<Overview> {
  const { api, namespace: home } = connection;
  const common = { nowMs: nowMs(), home };
  const list = (namespace: string | undefined) =>
    api.list<MySQLCluster>({ ...KIND, ...(namespace !== undefined && { namespace }) });
  const told = (clusters: readonly MySQLCluster[]): Seen<MySQLCluster> => ({ all: clusters.map(shown) });
  if (only !== undefined) return { ...common, namespace: only, clusters: told(await list(only)) };
  try {
    return { ...common, clusters: told(await list(undefined)) };
  } catch (error) {
    if (!isRefusal(error)) throw error;
  }
  const narrowed = `You do not have permission to list clusters in all namespaces, so only namespace ${home} is shown. Start the console with -n to select another.`;
  return { ...common, namespace: home, narrowed, clusters: told(await list(home)) };
}

export async function cluster(room: Room, query: URLSearchParams): Promise<ClusterFacts> {
  const found = await clusterIn(room, query);
  const facts = await factsOf(room.connection.api, found, room.nowMs());
  return { ...facts, cluster: shown(found) };
}

export const live = async (room: Room, query: URLSearchParams): Promise<Live> =>
  liveOf(room.connection.api, await clusterIn(room, query), room.nowMs());

export async function statements(room: Room, query: URLSearchParams): Promise<Dearest> {
  const told = await room.statements(await clusterIn(room, query));
  return {
    ...told,
    nowMs: room.nowMs(),
    statements: ordered(told.statements, "time").slice(0, SHOWN_STATEMENTS),
  };
}

export async function clusterIn({ connection }: Room, query: URLSearchParams): Promise<MySQLCluster> {
  const [namespace, name] = [query.get("namespace") ?? "", query.get("name") ?? ""];
  const found = await connection.api.get<MySQLCluster>({ ...KIND, namespace, name });
  if (found) return found;
  throw new Failure(`MySQLCluster ${name} not found in namespace ${namespace}.`, EXIT.absent);
}

/** The page does not need managedFields, which can be larger than the rest of the object. */
function shown(found: MySQLCluster): MySQLCluster {
  const { managedFields: _, ...metadata } = found.metadata as MySQLCluster["metadata"] & {
    readonly managedFields?: unknown;
  };
  return { ...found, metadata };
}
