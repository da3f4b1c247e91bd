/**
 * Loads the schemas of real applications as the application account, with `mysql DATABASE < FILE` as their
 * documentation specifies. The files come from downloaded Debian packages and are not in this repository.
 */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { prepareDebianChroot, fetchSingleDebianPackage } from "../../../kit/applications/packages";
import type { DebianPackage } from "../../../../scripts/images/debianPackage";
import {
  TEST_MYSQL_ACCOUNTS,
  LoopbackCluster,
  LOOPBACK_PORTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { queryAsRoot } from "../../../kit/loopback/sessions";

interface Schema extends DebianPackage {
  /** The SQL files, in load order. */
  readonly files: readonly string[];
  readonly tables: number;
  /** Matches lines that need a privilege which application accounts do not have (docs/drivers.md). */
  readonly skipPattern?: RegExp;
}

const RADIUS = [
  "main/mysql/schema",
  "main/mysql/process-radacct",
  "ippool/mysql/schema",
  "ippool/mysql/procedure",
].map((file) => `etc/freeradius/3.0/mods-config/sql/${file}.sql`);

const SCHEMAS: readonly Schema[] = [
  {
    name: "bacula-director-mysql",
    version: "15.0.3-3",
    tables: 37,
    files: ["usr/share/dbconfig-common/data/bacula-director-mysql/install/mysql"],
  },
  {
    name: "cacti",
    version: "1.2.30+ds1-1",
    tables: 113,
    files: ["usr/share/cacti/conf_templates/cacti.sql"],
  },
  { name: "freeradius-config", version: "3.2.7+dfsg-1+deb13u2", tables: 12, files: RADIUS },
  {
    name: "icinga2-ido-mysql",
    version: "2.14.6-1",
    tables: 61,
    files: ["usr/share/icinga2-ido-mysql/schema/mysql.sql"],
  },
  {
    name: "icingadb",
    version: "1.3.0-1+b2",
    tables: 61,
    files: ["usr/share/icingadb/schema/mysql/schema.sql"],
    skipPattern: /innodb_strict_mode/,
  },
  {
    name: "kea-admin",
    version: "2.6.3-1+deb13u1",
    tables: 59,
    files: ["usr/share/kea/scripts/mysql/dhcpdb_create.mysql"],
  },
  {
    name: "mediawiki",
    version: "1:1.43.9+dfsg-1~deb13u1",
    tables: 58,
    files: ["tables.sql", "tables-generated.sql"].map((file) => `usr/share/mediawiki/maintenance/${file}`),
  },
  {
    name: "pdns-backend-mysql",
    version: "4.9.18-0+deb13u1",
    tables: 7,
    files: ["schema.mysql.sql", "enable-foreign-keys.mysql.sql"].map(
      (file) => `usr/share/pdns-backend-mysql/schema/${file}`,
    ),
  },
  {
    name: "phpmyadmin",
    version: "4:5.2.2-really+dfsg-1+deb13u1",
    tables: 19,
    files: ["usr/share/phpmyadmin/sql/create_tables.sql"],
  },
  {
    name: "request-tracker5",
    version: "5.0.7+dfsg-4+deb13u3",
    tables: 34,
    files: ["usr/share/request-tracker5/etc/schema.mysql"],
  },
  {
    name: "roundcube-core",
    version: "1.6.20+dfsg-0+deb13u1",
    tables: 17,
    files: ["usr/share/roundcube/SQL/mysql.initial.sql"],
  },
  {
    name: "zabbix-server-mysql",
    version: "1:7.0.22+dfsg-1~deb13u1",
    tables: 203,
    files: ["schema", "images", "data"].map((file) => `usr/share/zabbix-server-mysql/${file}.sql.gz`),
  },
];

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let client: string;

beforeAll(async () => {
  client = await prepareDebianChroot("client", ["mysql-client-core"], "sid");
  cluster = await startRelaxedCluster({ subnet: 62 });
  primary = await initialiseCluster(cluster, 180_000);
  await waitUntil("the accounts of root and the application", async () => {
    await queryAsRoot(primary, "SELECT 1");
    return (await load("app", "SELECT 1")) === "";
  });
});
afterAll(() => cluster.close());

/** Creates the database as root, as described in docs/connect.md. */
async function createDatabase(name: string): Promise<void> {
  await queryAsRoot(primary, `CREATE DATABASE ${name}`);
  await queryAsRoot(primary, `GRANT ALL ON ${name}.* TO app`);
}

/** Returns the client's error output, or "" on success. */
function load(database: string, text: string): Promise<string> {
  const { username, password } = TEST_MYSQL_ACCOUNTS.app;
  writeFileSync(
    join(client, "tmp/client.cnf"),
    `[client]\nhost=${primary.host}\nport=${LOOPBACK_PORTS.mysql}\nuser=${username}\npassword=${password}\nssl-mode=REQUIRED\n`,
  );
  return new Promise((done) => {
    // Without --skip-comments, the 9.7.4 client misses a DELIMITER that follows a comment.
    const command = [
      client,
      "mysql",
      "--defaults-file=/tmp/client.cnf",
      "--default-character-set=utf8mb4",
      "--skip-comments",
      database,
    ];
    const child = execFile("chroot", command, (error, _, stderr) =>
      done(error === null ? "" : stderr.trim()),
    );
    child.stdin?.on("error", () => undefined); // The client exits at the first error.
    child.stdin?.end(text);
  });
}

function read(file: string, leaveOut = /(?!)/): string {
  const content = readFileSync(file);
  const text = (file.endsWith(".gz") ? gunzipSync(content) : content).toString("utf8");
  return text
    .split("\n")
    .filter((line) => !leaveOut.test(line))
    .join("\n");
}

test.each(SCHEMAS)(
  "the schema of $name loads and replicates",
  async ({ name, version, files, tables, skipPattern }) => {
    const { dir, version: found } = await fetchSingleDebianPackage({ name, version });
    if (found !== version)
      console.log(`${name}: using version ${found}, because Debian no longer has ${version}`);
    const database = name.replaceAll("-", "_");
    await createDatabase(database);
    for (const file of files) expect(await load(database, read(join(dir, file), skipPattern)), file).toBe("");
    const count = `SELECT COUNT(*) tables, SUM(engine <> 'InnoDB') others FROM information_schema.tables WHERE table_schema = '${database}'`;
    const [made] = await primary.sql(count);
    expect(made).toEqual({ tables: found === version ? tables : expect.any(Number), others: "0" });
    for (const instance of cluster.instances)
      await waitUntil(
        `${database} on ${instance.name}`,
        async () => JSON.stringify(await instance.sql(count)) === JSON.stringify([made]),
      );
  },
);
