/** The statements that maintain the account of replica clusters and clones. Pure. */
import { quoteString } from "../../../api/mysql/quote";
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { hashMysqlPassword } from "../../../api/mysql/passwordHash";
import {
  AGENT_ACCOUNT_POLICIES,
  PROTECTED_ACCOUNT_PRIVILEGE,
} from "../../mysqld/credentials/accountPolicies";
import { REPLICATION_PORT_PRIVILEGE } from "../../mysqld/connections/replicationPort";
import type { MysqlCredentials } from "../../mysqld/options";
import { buildAddPasswordSql, buildSetPasswordSql } from "../../mysqld/sql";

const ACCOUNT = `'${LINK_USERNAME}'@'%'`;

export const READ_ACTIVE_LINK_ACCOUNT = `SELECT 1 FROM mysql.user WHERE user = '${LINK_USERNAME}' AND host = '%' AND account_locked = 'N'`;

/**
 * An active account keeps its previous password, which links use until they receive the new one. A locked one
 * came with restored data, and the passwords of the original cluster must not open this one.
 *
 * BACKUP_ADMIN is what CLONE requires of a donor's account. Without CONNECTION_ADMIN, the account can neither
 * pass a fence nor end other users' sessions.
 */
export function buildLinkAccountStatements(login: MysqlCredentials, isActive: boolean): string[] {
  return [
    `CREATE USER IF NOT EXISTS ${ACCOUNT} IDENTIFIED WITH caching_sha2_password AS ${quoteString(hashMysqlPassword(login.password))} ACCOUNT LOCK`,
    ...(isActive
      ? [buildAddPasswordSql(login, "%")]
      : [buildSetPasswordSql(login, "%"), `ALTER USER ${ACCOUNT} DISCARD OLD PASSWORD`]),
    `GRANT REPLICATION SLAVE, BACKUP_ADMIN, ${REPLICATION_PORT_PRIVILEGE}, ${PROTECTED_ACCOUNT_PRIVILEGE} ON *.* TO ${ACCOUNT}`,
    `GRANT SELECT ON porpoise.* TO ${ACCOUNT}`,
    // The binlog gateway applies host restrictions to its clients, whose addresses MySQL cannot see.
    `GRANT SELECT (User, Host) ON mysql.user TO ${ACCOUNT}`,
    `ALTER USER ${ACCOUNT} REQUIRE SSL ${AGENT_ACCOUNT_POLICIES}`,
  ];
}
