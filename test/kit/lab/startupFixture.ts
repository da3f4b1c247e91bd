/** Restored data that give every startup step something to do, and the check that all steps have run. */
import { expect } from "vitest";

export const PLAIN_TEXT_MARKER = "known-text-0123456789";

/** Statements for one session. Release 0.3.0 cannot encrypt the tables with the foreign key. */
export const STARTUP_FIXTURE_STATEMENTS = [
  "SET sql_mode='' /*!80400 , restrict_fk_on_non_standard_key=OFF */",
  "CREATE DATABASE shop",
  "CREATE TABLE shop.parent (id INT PRIMARY KEY, code INT, note TEXT, KEY (code))",
  "CREATE TABLE shop.child (id INT PRIMARY KEY, code INT, FOREIGN KEY (code) REFERENCES shop.parent (code))",
  `INSERT INTO shop.parent VALUES (1, 1, '${PLAIN_TEXT_MARKER}')`,
  "CREATE TABLE shop.words (id INT PRIMARY KEY, note TEXT, FULLTEXT (note))",
  "CREATE TABLE shop.parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2",
  "CREATE TABLE shop.`in-system` (id INT PRIMARY KEY) TABLESPACE innodb_system",
  "CREATE TABLESPACE shared",
  "CREATE TABLE shop.in_shared (id INT PRIMARY KEY) TABLESPACE shared",
  "CREATE TABLE mysql.of_a_tool (id INT PRIMARY KEY)",
  "CREATE DATABASE frozen",
  "CREATE TABLE frozen.t (id INT PRIMARY KEY)",
  "ALTER DATABASE frozen READ ONLY=1",
  "CREATE USER former_admin@localhost",
  "INSERT INTO porpoise.account (name, salt, digest) VALUES ('root:former_admin', '', '')",
  "ALTER USER porpoise_repl PASSWORD EXPIRE DEFAULT",
];

export const SELECT_STARTUP_RESULTS = `SELECT @@global.time_zone zone,
  (SELECT COUNT(*) FROM information_schema.innodb_tablespaces WHERE encryption = 'N' AND space_type <> 'System') plain,
  (SELECT options FROM information_schema.schemata_extensions WHERE schema_name = 'frozen') frozen,
  (SELECT account_locked FROM mysql.user WHERE user = 'former_admin') locked,
  (SELECT password_lifetime FROM mysql.user WHERE user = 'porpoise_repl' AND host = '%') lifetime`;

/** The instance must have been started with default_time_zone=+02:00. */
export async function expectStartupComplete(instance: {
  sql(statement: string): Promise<unknown>;
}): Promise<void> {
  expect(await instance.sql(SELECT_STARTUP_RESULTS)).toEqual([
    { zone: "+02:00", plain: 0, frozen: "READ ONLY=1", locked: "Y", lifetime: 0 },
  ]);
}
