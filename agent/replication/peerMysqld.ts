/** Queries another member's mysqld. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { GtidText } from "../../api/mysql/gtid";
import type { MemberId } from "../raft/types";
import { connectToMysqld } from "../mysqld/connect";
import type { MysqlCredentials, ManagedMysqldOptions } from "../mysqld/options";
import { ER_ACCESS_DENIED, getMysqlErrorNumber } from "../mysqld/session";
import { getReplicationAccount } from "../mysqld/sql";
import { withTimeout } from "../timeout";
import { parseOwnedGtids } from "./gtidSets";

const QUERY_TIMEOUT_MS = 5_000;
const GTIDS_QUERY = "SELECT @@GLOBAL.gtid_owned owned, @@GLOBAL.gtid_executed executed, @@version version";

interface PeerGtids {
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
  const { previousPassword, ...account } = getReplicationAccount(await options.secrets());
  return queryWithAccount(options, { member, first }, account).catch((error: unknown) => {
    if (previousPassword === undefined || getMysqlErrorNumber(error) !== ER_ACCESS_DENIED) throw error;
    return queryWithAccount(options, { member, first }, { ...account, password: previousPassword });
  });
}

async function queryWithAccount(
  options: ManagedMysqldOptions,
  { member, first }: { readonly member: MemberId; readonly first: string | undefined },
  account: MysqlCredentials,
): Promise<PeerGtids> {
  const { username: user, password } = account;
  const { agentTls } = options.paths;
  const file = (name: string): Promise<Buffer> => readFile(join(agentTls ?? "", name));
  const ssl =
    agentTls === undefined
      ? { rejectUnauthorized: false } // The account requires TLS even without certificates.
      : { ca: await file("ca.crt"), cert: await file("tls.crt"), key: await file("tls.key") };
  const connection = await connectToMysqld({ ...options.locate(member), user, password, ssl });
  try {
    const result = Promise.resolve(first && connection.query(first)).then(() =>
      connection.query(GTIDS_QUERY),
    );
    const [rows] = await withTimeout(
      result,
      QUERY_TIMEOUT_MS,
      () => new Error(`the member's mysqld did not respond within ${QUERY_TIMEOUT_MS} ms`),
    );
    const [{ executed = "", owned = "", version = "" } = {}] = rows as Partial<Record<string, string>>[];
    return { executed, owned: parseOwnedGtids(owned), version, password };
  } finally {
    connection.destroy();
  }
}
