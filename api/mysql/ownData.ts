/**
 * What every cluster's data begin with. The agents make them so in a new data directory, and a Job in one
 * that it fills from SQL. Pure.
 */

/** Where the agents note terms, accounts and that the binary log moves. */
export const OWN_TABLES: readonly string[] = [
  "CREATE DATABASE porpoise",
  "CREATE TABLE porpoise.term (id TINYINT UNSIGNED NOT NULL PRIMARY KEY, term BIGINT UNSIGNED NOT NULL, member VARCHAR(80) NOT NULL, at TIMESTAMP(3) NOT NULL) ENGINE=InnoDB",
  "CREATE TABLE porpoise.nudge (slot TINYINT UNSIGNED NOT NULL PRIMARY KEY, n BIGINT UNSIGNED NOT NULL) ENGINE=InnoDB",
  "CREATE TABLE porpoise.account (name VARCHAR(96) NOT NULL PRIMARY KEY, salt CHAR(32) NOT NULL, digest CHAR(64) NOT NULL) ENGINE=InnoDB",
];

/**
 * Made when there is a first event to note: not by `firstBoot`, whose tables must be equal on all members.
 */
export const EVENT_TABLE =
  "CREATE TABLE IF NOT EXISTS porpoise.event (`schema` VARCHAR(64) NOT NULL, name VARCHAR(64) NOT NULL, enabled TINYINT UNSIGNED NOT NULL, altered BIGINT UNSIGNED NOT NULL, PRIMARY KEY (`schema`, name)) ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin";

/**
 * MD5(), SHA1() and SHA() need a component since MySQL 9.6, and applications still call them. It is there
 * from the first start on, on every member: replication stops at a view that calls a missing function. mysqld
 * loads the components in this table, and starts without one whose library the image lacks.
 */
export const HASHING =
  "INSERT INTO mysql.component (component_group_id, component_urn) VALUES (1, 'file://component_classic_hashing')";

/**
 * An administrator's privileges, without those that pass the fence or can switch off semi-sync (protocol.md,
 * Acknowledgements). SERVICE_CONNECTION_ADMIN gives root the one connection that is left when all others are
 * in use; it does not pass the fence.
 */
export const ROOT_PRIVILEGES =
  "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, RELOAD, PROCESS, REFERENCES, INDEX, ALTER, SHOW DATABASES, CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, REPLICATION SLAVE, REPLICATION CLIENT, CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, CREATE USER, EVENT, TRIGGER, CREATE TABLESPACE, CREATE ROLE, DROP ROLE";
export const ROOT_DYNAMIC =
  "APPLICATION_PASSWORD_ADMIN, BACKUP_ADMIN, FLUSH_OPTIMIZER_COSTS, FLUSH_STATUS, FLUSH_TABLES, FLUSH_USER_RESOURCES, PASSWORDLESS_USER_ADMIN, RESOURCE_GROUP_ADMIN, RESOURCE_GROUP_USER, ROLE_ADMIN, SERVICE_CONNECTION_ADMIN, SHOW_ROUTINE, TABLE_ENCRYPTION_ADMIN, XA_RECOVER_ADMIN";

/** Attribute `porpoise` of the account with which root comes from the network (`spec.rootAccess`). */
export const REMOTE_ROOT = "rootAccess";
/** Whether a row of mysql.user is that account. */
export const IS_REMOTE_ROOT = `User_attributes->>'$.metadata.porpoise' <=> '${REMOTE_ROOT}'`;

/**
 * MySQL's default without NO_ENGINE_SUBSTITUTION: a table that names a disabled engine becomes an InnoDB
 * table, with a warning.
 */
export const SQL_MODE =
  "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO";
export const DISABLED_ENGINES = "MyISAM,MRG_MYISAM,ARCHIVE,CSV,BLACKHOLE,FEDERATED,MEMORY";
