/** Queries another member's mysqld. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { GtidText } from "../../api/mysql/gtid";
import type { MemberId } from "../raft/types";
import { connect } from "../mysqld/connect";
import type { Account, MysqlOptions } from "../mysqld/options";
import { ACCESS_DENIED, errorNumber } from "../mysqld/session";
import { replicationAccount } from "../mysqld/sql";
import { withTimeout } from "../timeout";
import { ownedIn } from "./gtidSets";

const ANSWER_MS = 5_000;
const READ_HELD = "SELECT @@GLOBAL.gtid_owned owned, @@GLOBAL.gtid_executed executed";

interface Answer {
  readonly executed: GtidText;
  /** The transactions in progress. A commit that is waiting for an acknowledgement appears only here. */
  readonly owned: GtidText;
  /** The replication password that the peer accepted. Members see a changed Secret at different times. */
  readonly password: string;
}

/**
 * Logs in with the replication account, runs the optional statement `first`, and reads the peer's GTIDs.
 * @throws the connection's or the server's error; Error on a timeout
 */
export async function askPeerMysqld(
  options: MysqlOptions,
  member: MemberId,
  first?: string,
): Promise<Answer> {
  const { previousPassword, ...account } = replicationAccount(await options.secrets());
  return ask(options, { member, first }, account).catch((error: unknown) => {
    if (previousPassword === undefined || errorNumber(error) !== ACCESS_DENIED) throw error;
    return ask(options, { member, first }, { ...account, password: previousPassword });
  });
}

async function ask(
  options: MysqlOptions,
  { member, first }: { readonly member: MemberId; readonly first: string | undefined },
  account: Account,
): Promise<Answer> {
  const { username: user, password } = account;
  const { agentTls } = options.paths;
  const file = (name: string): Promise<Buffer> => readFile(join(agentTls ?? "", name));
  const ssl =
    agentTls === undefined
      ? { rejectUnauthorized: false } // The account requires TLS even without certificates.
      : { ca: await file("ca.crt"), cert: await file("tls.crt"), key: await file("tls.key") };
  const connection = await connect({ ...options.locate(member), user, password, ssl });
  try {
    const asked = Promise.resolve(first && connection.query(first)).then(() => connection.query(READ_HELD));
    const [rows] = await withTimeout(
      asked,
      ANSWER_MS,
      () => new Error(`the member's mysqld did not respond within ${ANSWER_MS} ms`),
    );
    const [{ executed = "", owned = "" } = {}] = rows as { executed?: string; owned?: string }[];
    return { executed, owned: ownedIn(owned), password };
  } finally {
    connection.destroy();
  }
}
