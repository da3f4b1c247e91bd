/**
 * The initial tables, privileges and settings of every cluster. The agents apply them to a new data
 * directory, as does the Job that bootstraps one from SQL. Pure.
 */

/** The tables in which the agents record terms and accounts, and write rows that advance the binary log. */
export const CREATE_INTERNAL_TABLES: readonly string[] = [
  "CREATE DATABASE porpoise",
  "CREATE TABLE porpoise.term (id TINYINT UNSIGNED NOT NULL PRIMARY KEY, term BIGINT UNSIGNED NOT NULL, member VARCHAR(80) NOT NULL, at TIMESTAMP(3) NOT NULL) ENGINE=InnoDB",
  "CREATE TABLE porpoise.nudge (slot TINYINT UNSIGNED NOT NULL PRIMARY KEY, n BIGINT UNSIGNED NOT NULL) ENGINE=InnoDB",
  "CREATE TABLE porpoise.account (name VARCHAR(96) NOT NULL PRIMARY KEY, salt CHAR(32) NOT NULL, digest CHAR(64) NOT NULL) ENGINE=InnoDB",
];

/**
 * This table is created when the first event is recorded. The first boot cannot create it, because the tables
 * created then must be identical on all members.
 */
export const CREATE_EVENT_TABLE =
  "CREATE TABLE IF NOT EXISTS porpoise.event (`schema` VARCHAR(64) NOT NULL, name VARCHAR(64) NOT NULL, enabled TINYINT UNSIGNED NOT NULL, altered BIGINT UNSIGNED NOT NULL, PRIMARY KEY (`schema`, name)) ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin";

/** The table is created when the first database is declared, so older clusters do not have it. */
export const CREATE_DATABASE_OWNER_TABLE_SQL =
  "CREATE TABLE IF NOT EXISTS porpoise.declared_database (name VARCHAR(64) COLLATE utf8mb4_bin NOT NULL PRIMARY KEY, owner VARCHAR(320) NOT NULL) ENGINE=InnoDB";

/** The table is created when the first account loses access (agent/mysqld/withdrawal/table.ts). */
export const CREATE_WITHDRAWAL_TABLE_SQL =
  "CREATE TABLE IF NOT EXISTS porpoise.withdrawal (user VARCHAR(32) NOT NULL, host VARCHAR(255) NOT NULL, serial BIGINT UNSIGNED NOT NULL, pending TINYINT UNSIGNED NOT NULL, PRIMARY KEY (user, host), KEY (serial)) ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin";

/**
 * Since MySQL 9.6, MD5(), SHA1() and SHA() need a component, and applications still call them. Every member
 * has it from its first start, because replication stops at a view that calls a missing function. mysqld
 * loads the components in this table, and still starts if the image does not contain the library.
 */
export const REGISTER_HASHING_COMPONENT =
  "INSERT INTO mysql.component (component_group_id, component_urn) VALUES (1, 'file://component_classic_hashing')";

/**
 * An administrator's privileges, except those that bypass fencing or can disable semi-sync or acknowledge
 * commits (protocol.md, Acknowledgements). SERVICE_CONNECTION_ADMIN gives root the reserved connection when all others are in use,
 * and does not bypass fencing.
 */
export const ROOT_PRIVILEGES =
  "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, RELOAD, PROCESS, REFERENCES, INDEX, ALTER, SHOW DATABASES, CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, REPLICATION CLIENT, CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, CREATE USER, EVENT, TRIGGER, CREATE TABLESPACE, CREATE ROLE, DROP ROLE";
export const ROOT_DYNAMIC_PRIVILEGES =
  "APPLICATION_PASSWORD_ADMIN, BACKUP_ADMIN, FLUSH_OPTIMIZER_COSTS, FLUSH_STATUS, FLUSH_TABLES, FLUSH_USER_RESOURCES, PASSWORDLESS_USER_ADMIN, RESOURCE_GROUP_ADMIN, RESOURCE_GROUP_USER, ROLE_ADMIN, SERVICE_CONNECTION_ADMIN, SHOW_ROUTINE, XA_RECOVER_ADMIN";

/** The attribute of an account that is kept only as the definer of stored objects (docs/adr/0117). */
export const CLOSED_ATTRIBUTE = "porpoise_closed";

/** The attribute of an account that was locked because it came with restored or cloned data (docs/adr/0117). */
export const COPIED_ATTRIBUTE = "porpoise_copied";

/** The value of the `porpoise` attribute on the root account for network access (`spec.rootAccess`). */
export const REMOTE_ROOT_ATTRIBUTE = "rootAccess";
/** An SQL condition that selects that account in mysql.user. */
export const IS_REMOTE_ROOT_SQL = `User_attributes->>'$.metadata.porpoise' <=> '${REMOTE_ROOT_ATTRIBUTE}'`;

/**
 * MySQL's default without NO_ENGINE_SUBSTITUTION: a table that names a disabled engine becomes an InnoDB
 * table, with a warning.
 */
export const DEFAULT_SQL_MODE =
  "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO";
export const DISABLED_STORAGE_ENGINES = "MyISAM,MRG_MYISAM,ARCHIVE,CSV,BLACKHOLE,FEDERATED,MEMORY";
