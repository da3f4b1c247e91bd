/**
 * A source whose accounts, stored objects and variables use every feature that a migration has to carry over or
 * report, and the logins and statements that show whether it did.
 */
export type SourceFamily = "5.7" | "mysql" | "mariadb";
const only = (family: SourceFamily, families: string, ...statements: string[]): string[] =>
  families.includes(family) ? statements : [];

export const FIXTURE_PASSWORD = "Fixture-1";

export const FIXTURE_SERVER_OPTIONS = [
  "--binlog-format=ROW",
  "--skip-name-resolve",
  "--event-scheduler=OFF",
  "--group-concat-max-len=6400",
  "--transaction-isolation=READ-COMMITTED",
  "--character-set-server=latin1",
  "--explicit-defaults-for-timestamp=OFF",
  "--div-precision-increment=7",
  "--default-week-format=3",
  "--lc-time-names=de_DE",
  "--max-sp-recursion-depth=5",
  "--log-bin-trust-function-creators=ON",
];

const LOGINS = "api admin certified specified limited expired aged locked granter partial nearby".split(" ");
const ROLE_LOGINS = ["member", "deputy"];
const ROLES = ["reader", "writer", "operator"];

/** The accounts that have a password, without their hosts. */
export const listFixtureLogins = (family: SourceFamily): string[] => [
  ...LOGINS,
  ...only(family, "mysql mariadb", ...ROLE_LOGINS),
];

export const listFixtureAccounts = (family: SourceFamily): string[] =>
  [...listFixtureLogins(family), ...only(family, "mysql mariadb", ...ROLES)].map((user) =>
    user === "nearby" ? "nearby@127.0.0.1" : `${user}@%`,
  );

const SCHEMA = [
  "CREATE DATABASE other",
  "CREATE TABLE other.notes (id INT)",
  "CREATE DATABASE shop CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
  "USE shop",
  "CREATE FUNCTION same(a VARCHAR(9), b VARCHAR(9)) RETURNS INT DETERMINISTIC COMMENT 'Binary' RETURN a = b",
  "ALTER DATABASE shop COLLATE utf8mb4_general_ci",
  "CREATE TABLE orders (id INT PRIMARY KEY, total INT, code CHAR(32))",
  "CREATE TABLE history (id INT PRIMARY KEY)",
  "INSERT INTO history VALUES (1), (2), (3)",
  "CREATE TABLE coupons (id INT PRIMARY KEY, code CHAR(32))",
  "CREATE TRIGGER coded BEFORE INSERT ON coupons FOR EACH ROW SET NEW.code = MD5(RAND())",
  "CREATE DEFINER=api TRIGGER doubled BEFORE INSERT ON orders FOR EACH ROW SET NEW.total = 2 * NEW.total",
  "CREATE DEFINER=api TRIGGER added BEFORE INSERT ON orders FOR EACH ROW PRECEDES doubled SET NEW.total = 1 + NEW.total",
  "CREATE ALGORITHM=MERGE SQL SECURITY INVOKER VIEW small AS SELECT id FROM history WHERE id < 9 WITH CHECK OPTION",
  "CREATE PROCEDURE work() MODIFIES SQL DATA BEGIN CREATE TEMPORARY TABLE t (i INT) ENGINE=MEMORY; SELECT COUNT(*) FROM t; END",
  "CREATE PROCEDURE countdown(n INT) SQL SECURITY INVOKER IF n > 0 THEN CALL countdown(n - 1); END IF",
  "CREATE PROCEDURE unlogged() SET sql_log_bin = 0",
  "CREATE PROCEDURE outside() SELECT COUNT(*) FROM other.notes",
  "CREATE FUNCTION price() RETURNS DECIMAL(5, 2) NO SQL RETURN 1.5",
  "CREATE FUNCTION moment() RETURNS DATETIME NO SQL RETURN TIMESTAMP'2020-01-01 00:00:00.9'",
  "CREATE FUNCTION instant() RETURNS DATETIME(3) NO SQL RETURN NULL",
  "CREATE EVENT forgotten ON SCHEDULE EVERY 1 SECOND ENDS '2037-01-01' COMMENT 'Old' DO DELETE FROM history",
  "CREATE EVENT once ON SCHEDULE AT '2037-01-01' ON COMPLETION PRESERVE DISABLE DO DO 0",
  "SET sql_mode = 'ANSI_QUOTES,TRADITIONAL', NAMES latin1",
  `CREATE FUNCTION "quoted"() RETURNS CHAR(9) READS SQL DATA RETURN (SELECT MAX("id") FROM history)`,
  "SET sql_mode = DEFAULT",
];

export function buildBehaviourFixture(family: SourceFamily): string[] {
  const create = (account: string, options = ""): string =>
    `CREATE USER ${account} IDENTIFIED BY '${FIXTURE_PASSWORD}' ${options}`;
  const aged =
    family === "mariadb"
      ? "UPDATE mysql.global_priv SET priv = JSON_SET(priv, '$.password_last_changed', 1600000000) WHERE user = 'aged'"
      : "UPDATE mysql.user SET password_last_changed = '2020-09-13' WHERE user = 'aged'";
  return [
    ...["api", "admin", "granter", "partial", "nearby@127.0.0.1"].map((account) => create(account)),
    create("certified", "REQUIRE X509"),
    create("specified", "REQUIRE CIPHER 'AES128-SHA' AND ISSUER '/CN=ca' AND SUBJECT '/CN=it''s'"),
    create(
      "limited",
      "REQUIRE SSL WITH MAX_QUERIES_PER_HOUR 99 MAX_UPDATES_PER_HOUR 1 MAX_CONNECTIONS_PER_HOUR 50 MAX_USER_CONNECTIONS 9",
    ),
    create("expired", "PASSWORD EXPIRE"),
    create("aged", "PASSWORD EXPIRE INTERVAL 30 DAY"),
    create("locked", "ACCOUNT LOCK"),
    create("partial@'127.%'", "ACCOUNT LOCK"),
    aged,
    "FLUSH PRIVILEGES",
    ...SCHEMA,
    "GRANT ALL ON *.* TO admin WITH GRANT OPTION",
    "GRANT ALL ON shop.* TO api, certified, specified, limited, expired, aged, locked, nearby@127.0.0.1",
    "GRANT SELECT ON shop.* TO granter WITH GRANT OPTION",
    "GRANT SELECT (id), UPDATE (total) ON shop.orders TO granter WITH GRANT OPTION",
    "GRANT INSERT ON shop.history TO granter",
    "GRANT EXECUTE, ALTER ROUTINE ON FUNCTION shop.price TO granter WITH GRANT OPTION",
    "INSERT INTO mysql.proxies_priv (host, user, proxied_host, proxied_user, with_grant) VALUES ('%', 'admin', '%', 'api', 1)",
    ...only(
      family,
      "mysql mariadb",
      ...ROLE_LOGINS.map((account) => create(account)),
      ...ROLES.map((role) => `CREATE ROLE ${role}`),
      "GRANT SELECT ON shop.* TO reader",
      "GRANT PROCESS ON *.* TO reader",
      "GRANT INSERT ON shop.history TO writer",
      "GRANT reader TO member",
      "GRANT writer TO member WITH ADMIN OPTION",
      "GRANT operator TO deputy",
    ),
    ...only(
      family,
      "mysql",
      "SET DEFAULT ROLE reader TO member",
      "GRANT CONNECTION_ADMIN ON *.* TO operator",
      "ALTER USER limited PASSWORD HISTORY 3 PASSWORD REUSE INTERVAL 9 DAY PASSWORD REQUIRE CURRENT",
      "ALTER USER limited FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME UNBOUNDED COMMENT 'it''s \"mine\"'",
      "ALTER USER granter PASSWORD HISTORY 1",
      "ALTER USER granter IDENTIFIED BY 'Second-1'",
      `ALTER USER granter IDENTIFIED BY '${FIXTURE_PASSWORD}' RETAIN CURRENT PASSWORD`,
      "CREATE DATABASE archive",
      "CREATE TABLE archive.years (id INT PRIMARY KEY)",
      "ALTER DATABASE archive READ ONLY = 1",
      "SET GLOBAL block_encryption_mode = 'aes-256-ecb'",
    ),
    ...only(
      family,
      "mariadb",
      "SET DEFAULT ROLE reader FOR member",
      "GRANT READ_ONLY ADMIN ON *.* TO operator",
      "ALTER USER limited WITH MAX_STATEMENT_TIME 60",
      "GRANT SELECT ON shop.coupons TO PUBLIC",
      "SET GLOBAL default_regex_flags = 'DOTALL'",
    ),
    "SET GLOBAL max_allowed_packet = 100 * 1024 * 1024",
  ];
}

/** Root runs these statements on the source after the copy. */
export const LATER_SOURCE_CHANGES = [
  "CREATE DATABASE later_on",
  "USE later_on",
  "CREATE TABLE items (id INT PRIMARY KEY, n INT)",
  "CREATE TRIGGER counted BEFORE INSERT ON items FOR EACH ROW SET NEW.n = 7",
  "CREATE VIEW counts AS SELECT n FROM items",
  "CREATE PROCEDURE work() BEGIN CREATE TEMPORARY TABLE t (i INT) ENGINE=MEMORY; SELECT COUNT(*) FROM t; END",
  "CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO 0",
  "ALTER USER nearby@127.0.0.1 REQUIRE SSL",
];

export interface BehaviourProbe {
  /** The user name. Defaults to `api`. */
  readonly user?: string;
  readonly password?: string;
  readonly sql: readonly string[];
  /** The families of the sources that can run the statements. Defaults to all. */
  readonly sourceFamilies?: string;
  /** The login or the last statement fails on the source. */
  readonly failsOnSource?: true;
  /** The warning that excuses a different outcome. Without it, the outcome must be the same. */
  readonly expectedWarning?: RegExp;
  /** The entry of the recommended `spec.config` that excuses a different outcome, and then removes the difference. */
  readonly remedyOption?: string;
}

const COUNT = "SELECT COUNT(*) FROM shop.history";

export const BEHAVIOUR_PROBES: readonly BehaviourProbe[] = [
  { sql: [COUNT] },
  { sql: [COUNT], password: "wrong", failsOnSource: true },
  ...["certified", "specified", "expired", "aged", "locked"].map((user): BehaviourProbe => ({
    user,
    sql: [COUNT],
    failsOnSource: true,
  })),
  { user: "partial", sql: ["DO 0"], failsOnSource: true, expectedWarning: /partial@127.% is not migrated/ },
  { user: "limited", sql: ["DELETE FROM shop.coupons", "DELETE FROM shop.coupons"], failsOnSource: true },
  { user: "granter", sql: ["GRANT SELECT ON shop.* TO api", "GRANT EXECUTE ON FUNCTION shop.price TO api"] },
  { sql: ["GRANT INSERT ON shop.orders TO granter"], failsOnSource: true },
  {
    user: "granter",
    sql: [COUNT],
    password: "Second-1",
    sourceFamilies: "mysql",
    expectedWarning: /granter@% .+ its secondary password/,
  },
  { user: "member", sql: [COUNT], sourceFamilies: "mysql mariadb" },
  {
    user: "member",
    sql: ["INSERT INTO shop.history VALUES (4)"],
    sourceFamilies: "mysql mariadb",
    failsOnSource: true,
  },
  {
    user: "member",
    sql: ["SET ROLE writer", "BEGIN", "INSERT INTO shop.history VALUES (4)"],
    sourceFamilies: "mysql mariadb",
  },
  { user: "member", sql: ["GRANT writer TO locked"], sourceFamilies: "mysql mariadb" },
  {
    user: "deputy",
    sql: ["SELECT * FROM shop.coupons"],
    sourceFamilies: "mariadb",
    expectedWarning: /every account privileges on shop.coupons/,
  },
  {
    user: "admin",
    sql: ["SET GLOBAL long_query_time = 10"],
    expectedWarning: /admin@% is migrated without .*SUPER/,
  },
  {
    user: "admin",
    sql: ["DELETE FROM archive.years"],
    sourceFamilies: "mysql",
    failsOnSource: true,
    expectedWarning: /archive is read-only/,
  },
  {
    sql: [
      "BEGIN",
      "INSERT INTO shop.orders (id, total) VALUES (9, 1)",
      "SELECT total FROM shop.orders WHERE id = 9",
    ],
  },
  {
    sql: ["BEGIN", "INSERT INTO shop.coupons (id) VALUES (1)"],
    expectedWarning: /trigger shop.coded calls MD5/,
  },
  { sql: ["INSERT INTO shop.small VALUES (9)"], failsOnSource: true },
  { sql: ["CALL shop.work()"] },
  { sql: ["SELECT shop.same('a', 'A'), shop.price(), shop.quoted(), shop.moment()"] },
  { sql: ["CALL shop.unlogged()"], expectedWarning: /shop.unlogged sets a global variable or sql_log_bin/ },
  { sql: ["CALL shop.outside()"], expectedWarning: /shop.outside refers to the database other/ },
  {
    user: "admin",
    sql: ["BEGIN", "INSERT INTO later_on.items (id) VALUES (1)", "SELECT * FROM later_on.counts"],
  },
  { user: "admin", sql: ["CALL later_on.work()"] },
  {
    sql: ["SELECT LENGTH(GROUP_CONCAT(REPEAT('x', 2000))) FROM shop.history"],
    remedyOption: "group_concat_max_len",
  },
  { sql: ["SELECT LENGTH(REPEAT('x', 70e6))"], remedyOption: "max_allowed_packet" },
  { sql: ["SELECT 1 / 3"], remedyOption: "div_precision_increment" },
  { sql: ["SELECT WEEK('2021-01-01')"], remedyOption: "default_week_format" },
  { sql: ["SELECT MONTHNAME('2021-01-01')"], remedyOption: "lc_time_names" },
  { sql: ["CALL shop.countdown(3)"], remedyOption: "max_sp_recursion_depth" },
  {
    sql: ["SELECT HEX(AES_ENCRYPT('a', 'key'))"],
    sourceFamilies: "mysql",
    remedyOption: "block_encryption_mode",
  },
  {
    sql: ["SELECT @@transaction_isolation"],
    sourceFamilies: "5.7 mysql",
    remedyOption: "transaction_isolation",
  },
  { sql: ["SELECT CAST('2020-01-01 00:00:00.9' AS DATETIME)"], remedyOption: "sql_mode" },
  {
    sql: [
      "CREATE TEMPORARY TABLE shop.t (at TIMESTAMP)",
      "INSERT INTO shop.t VALUES ()",
      "SELECT at IS NULL FROM shop.t",
    ],
    remedyOption: "explicit_defaults_for_timestamp",
  },
  {
    user: "admin",
    sql: [
      "CREATE DATABASE fresh",
      "USE fresh",
      "SET @name = @@collation_database",
      "DROP DATABASE fresh",
      "SELECT @name",
    ],
    remedyOption: "collation_server",
  },
  { sql: ["SET NAMES utf8mb4", "SELECT 'a' = 'a '"], expectedWarning: /default_collation_for_utf8mb4 is/ },
  {
    sql: ["SELECT 'a\\nb' REGEXP 'a.b'"],
    sourceFamilies: "mariadb",
    expectedWarning: /default_regex_flags is "DOTALL"/,
  },
];
