/** Decides whether forwarding a client could change the account that MySQL selects for it (docs/adr/0167). */
import { quoteStringList } from "../../../api/mysql/quote";
import { selectsSameAccount } from "../../../api/mysql/relayedLogins";
import type { AccountHosts } from "../../../api/wire/drain";
import type { ClientSessionPort } from "../../mysqld/clients/idleSessions";
import { EVENTUAL_CONSISTENCY_SQL } from "../../mysqld/sql";

/** Omits Porpoise's own accounts, some of which name a member's address. @throws the server's error */
export async function readAccountHosts({ batch, ownUsers }: ClientSessionPort): Promise<AccountHosts> {
  const [, rows = [], [options] = []] = await batch([
    EVENTUAL_CONSISTENCY_SQL,
    `SELECT DISTINCT host host FROM mysql.user WHERE user NOT IN (${quoteStringList(ownUsers)})`,
    "SELECT @@global.skip_name_resolve skipsNames",
  ]);
  return {
    hosts: rows.map(({ host }) => String(host)),
    resolvesNames: Number(options?.["skipsNames"]) !== 1,
  };
}

/** MySQL ignores a resolved name that begins with digits and a dot, and no name has a colon. */
const NEVER_A_REMOTE_NAME = /^(%*|localhost|\d+\.[\d.%_/]*|.*:.*)$/i;

/** TLS hides the client's user name, so every account counts. Only MySQL knows the names of addresses. Pure. */
export const mayForwardClient = (
  { hosts, resolvesNames }: AccountHosts,
  client: string,
  forwarder: string,
): boolean =>
  selectsSameAccount(hosts, client, forwarder) &&
  (!resolvesNames || hosts.every((host) => NEVER_A_REMOTE_NAME.test(host)));
