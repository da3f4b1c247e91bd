/** Questions to another member's mysqld. */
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
  /** What it is executing; a commit that waits for an acknowledgement is here alone. */
  readonly owned: GtidText;
  /** The replicas' password that it accepts: a changed Secret reaches the members one after the other. */
  readonly password: string;
}

/**
 * What it has executed, asked by the account that replicates; `first` runs before. @throws what kept it from
 * answering; Error when that took too long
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
      ? { rejectUnauthorized: false } // The account insists on TLS all the same.
      : { ca: await file("ca.crt"), cert: await file("tls.crt"), key: await file("tls.key") };
  const connection = await connect({ ...options.locate(member), user, password, ssl });
  try {
    const asked = Promise.resolve(first && connection.query(first)).then(() => connection.query(READ_HELD));
    const [rows] = await withTimeout(asked, ANSWER_MS, () => new Error(`no answer within ${ANSWER_MS} ms`));
    const [{ executed = "", owned = "" } = {}] = rows as { executed?: string; owned?: string }[];
    return { executed, owned: ownedIn(owned), password };
  } finally {
    connection.destroy();
  }
}
