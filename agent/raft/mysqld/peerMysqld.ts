/** Queries another member's mysqld. */
import { connectWithAdminFallback } from "../../../api/wire/fullServer";
import type { GtidText } from "../../../api/mysql/gtid";
import type { MemberId } from "../core/types";
import {
  connectAsReplicationAccount,
  type ReplicationLogin,
} from "../../mysqld/connections/replicationLogin";
import type { ManagedMysqldOptions } from "../../mysqld/options";
import type { MysqldServer } from "../../mysqld/server";
import type { SqlRow } from "../../mysqld/connections/session";
import { getReplicationAccount } from "../../mysqld/sql";
import { withTimeout } from "../../runtime/timeout";
import { getConnectionSocket, streamRows } from "../../../lib/mysqlProtocol/mysql2Client";
import { parseOwnedGtids } from "./gtidSets";

const QUERY_TIMEOUT_MS = 5_000;
const GTIDS_QUERY =
  "SELECT @@GLOBAL.gtid_owned owned, @@GLOBAL.gtid_executed executed, @@version version, @@offline_mode offline";
const STREAM_STALL_MS = 15_000;

interface PeerGtids {
  readonly isOffline: boolean;
  readonly executed: GtidText;
  /** The transactions in progress. A commit that is waiting for an acknowledgement appears only here. */
  readonly owned: GtidText;
  readonly version: string;
  /** The replication password that the peer accepted. Members see a changed Secret at different times. */
  readonly password: string;
}

/**
 * Logs in with the replication account, runs the optional statement `first`, and reads the peer's GTIDs.
 * @throws the connection's or the server's error; Error on a timeout
 */
export async function queryPeerGtids(
  options: ManagedMysqldOptions,
  member: MemberId,
  first?: string,
): Promise<PeerGtids> {
  const { connection, password } = await connectToPeer(options, member);
  try {
    const result = Promise.resolve(first && connection.query(first)).then(() =>
      connection.query(GTIDS_QUERY),
    );
    const [rows] = await withTimeout(
      result,
      QUERY_TIMEOUT_MS,
      () => new Error(`the member's mysqld did not respond within ${QUERY_TIMEOUT_MS} ms`),
    );
    const [{ executed = "", owned = "", version = "", offline } = {}] = rows as Partial<
      Record<string, string>
    >[];
    return { executed, owned: parseOwnedGtids(owned), version, isOffline: Number(offline) !== 0, password };
  } finally {
    connection.destroy();
  }
}

/**
 * Lets `work` read results of any size row by row.
 * @throws the connection's or the server's error; Error if the peer stops sending
 */
export async function withPeerRowStream<T>(
  options: ManagedMysqldOptions,
  member: MemberId,
  work: (query: (sql: string) => AsyncIterable<SqlRow>) => Promise<T>,
): Promise<T> {
  const { connection } = await connectToPeer(options, member);
  const socket = getConnectionSocket(connection);
  let timer: NodeJS.Timeout | undefined;
  const lost = new Promise<never>((_, reject) => {
    const stalled = new Error(`the member's mysqld sent nothing for ${STREAM_STALL_MS} ms`);
    timer = setTimeout(() => reject(stalled), STREAM_STALL_MS);
    socket.on("data", () => timer?.refresh());
    connection.on("error", reject);
  });
  try {
    return await Promise.race([work((sql) => streamRows(connection, sql)), lost]);
  } finally {
    clearTimeout(timer);
    connection.destroy();
    socket.destroy(); // mysql2 only half-closes the socket, so the server would keep sending.
  }
}

export async function connectToPeer(
  options: ManagedMysqldOptions,
  member: MemberId,
): Promise<ReplicationLogin> {
  const account = getReplicationAccount(await options.secrets());
  return connectWithAdminFallback(
    () => connectAsReplicationAccount(options, options.resolveAddress(member), account),
    () => connectToAdminPort(options, member),
  );
}

async function connectToAdminPort(
  options: ManagedMysqldOptions,
  member: MemberId,
): Promise<ReplicationLogin> {
  const { host, port } = options.resolveAddress(member);
  const account = getReplicationAccount(await options.secrets());
  return connectAsReplicationAccount(options, { host, port: options.adminPort ?? port }, account);
}

/** Returns the port if a login on it succeeds. A handshake would prove nothing in a service mesh. Never rejects. */
export const probeAdminPort = (
  options: ManagedMysqldOptions,
  member: MemberId,
): Promise<number | undefined> =>
  connectToAdminPort(options, member).then(
    ({ connection }) => {
      connection.destroy();
      return options.adminPort;
    },
    () => undefined,
  );

/** Returns the address for the replication receiver. */
export function resolveSourceAddress(
  { options, fullSource }: Pick<MysqldServer, "options" | "fullSource">,
  source: MemberId,
): ReturnType<ManagedMysqldOptions["resolveAddress"]> {
  const { host, port } = options.resolveAddress(source);
  return { host, port: fullSource === source ? (options.adminPort ?? port) : port };
}
