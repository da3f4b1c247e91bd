/**
 * MySQL Router always encrypts its own connection to MySQL, which satisfies REQUIRE SSL whatever the client
 * does. Router checks the account attribute `router_require` instead, so the attribute is kept in step with
 * each account's REQUIRE clause (docs/adr/0045). Pure.
 */
import { quoteAccount, quoteString } from "../../../api/mysql/quote";
import type { SqlRow } from "../../mysqld/connections/session";
import type { DeclaredStateChange } from "./change";

/** Marks a `router_require` that Porpoise has set. One that a user has set is never changed. */
const MARK = "porpoise_router";

export const READ_OUTDATED_ROUTER_REQUIRE = `SELECT user user, host host, ssl_type <> '' required FROM mysql.user
  WHERE IF(ssl_type = '', User_attributes->'$.metadata.${MARK}' IS NOT NULL, User_attributes->'$.metadata.router_require' IS NULL)`;

export function planRouterRequireChanges(
  outdated: readonly SqlRow[],
  ownUsers: readonly string[],
): DeclaredStateChange[] {
  return outdated
    .filter((row) => !ownUsers.includes(String(row["user"])))
    .map((row) => {
      const account = quoteAccount(String(row["user"]), String(row["host"]));
      const attributes =
        Number(row["required"]) === 1
          ? { router_require: { ssl: true }, [MARK]: true }
          : { router_require: null, [MARK]: null };
      return {
        sql: `ALTER USER ${account} ATTRIBUTE ${quoteString(JSON.stringify(attributes))}`,
        description: `attribute router_require of ${account} updated`,
      };
    });
}
