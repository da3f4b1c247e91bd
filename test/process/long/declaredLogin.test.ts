/**
 * Tests declared users through real agents: a new primary needs the accounts document again, and the
 * connection strings in a user's Secret work unmodified in each language. Java is covered by the driver
 * failover test.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { WantedUser } from "../../../api/wire/users";
import { passwordHash } from "../../../api/mysql/passwordHash";
import { connectionValues } from "../../../capabilities/users/connection";
import { documentOf } from "../../../capabilities/users/document";
import { run } from "../../../sandbox/run";
import { rootOf } from "../../../testkit/applications/packages";
import { setUpPhp } from "../../../testkit/applications/php";
import { Cluster, PORTS, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";

const ROOT = join(__dirname, "../../..");
const PACKAGES = ["php-cli", "php-mysql", "python3-pymysql", "python3-sqlalchemy"];
/** Contains every kind of character that could break a connection string. */
const PASSWORD = "p@ss:w/o?r&d %41#'\"+é=";
const PLACE = { name: "shop", namespace: "retail", domain: "cluster.local" };
const HOST = "shop.retail.svc.cluster.local";

let cluster: Cluster;
let scratch: string;
let values: Record<string, string>;

const USER: WantedUser = {
  owner: "retail/api",
  name: "api.v2-$x",
  present: true,
  adopt: false,
  hosts: ["%"],
  require: "none",
  roles: [],
  locked: false,
  hashes: [passwordHash(PASSWORD)],
  grants: [{ scope: "app.*", preset: "readWrite" }],
  limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
};

/** Sends the accounts and passwords as the controller would. */
async function tell(primary: Instance): Promise<void> {
  const wanted = documentOf(cluster.intent.clusterId, { users: [USER] });
  await waitUntil("the primary takes the document", async () => {
    const { status, body } = await primary.ask("PUT", "/v1/accounts", wanted);
    if (status === 400) throw new Error(body);
    return status === 200;
  });
  await waitUntil(
    "the account",
    async () => (await reportOf(primary)).users[0]?.state === "applied",
    120_000,
  );
  const told = { clusterId: cluster.intent.clusterId, passwords: { [USER.hashes[0] ?? ""]: PASSWORD } };
  for (const member of cluster.instances)
    expect((await member.ask("POST", "/v1/passwords", told)).status).toBe(200);
}

const reportOf = async (primary: Instance): Promise<AccountsReport> =>
  JSON.parse((await primary.ask("GET", "/v1/accounts")).body) as AccountsReport;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "porpoise-login-"));
  cluster = await Cluster.start({ net: 143, template: true, ...PATIENT });
  await tell(await cluster.settled({ limitMs: 300_000 }));
  const connection = { username: USER.name, password: PASSWORD, database: "app", cluster: PLACE };
  values = connectionValues({ ...connection, host: HOST, authority: "", port: PORTS.mysql });
}, 600_000);
afterAll(async () => {
  await cluster?.close();
  rmSync(scratch, { recursive: true, force: true });
});

test("a new primary keeps the account but needs the accounts document to be sent again", async () => {
  const before = await cluster.settled();
  const { term } = await before.status();
  expect((await before.ask("POST", "/v1/transfer", { reason: "a test" })).status).toBe(200);
  const after = await cluster.settled({ above: term });
  expect(await reportOf(after)).toEqual({ isComplete: false, users: [], databases: [] });
  expect((await before.ask("PUT", "/v1/accounts", documentOf(cluster.intent.clusterId, {}))).status).toBe(
    409,
  );
  const other = await after.ask("PUT", "/v1/accounts", documentOf("another-cluster", {}));
  expect([other.status, other.body]).toEqual([
    409,
    expect.stringContaining("this member does not belong to that cluster"),
  ]);
  await tell(after);
});

/** Selects the current account and database. */
const WHO = "SELECT CONCAT(CURRENT_USER(), ' ', DATABASE())";

/** Runs a command with a private hosts file that resolves the Service name. */
async function atHome(command: readonly string[], root?: string): Promise<string> {
  const { host } = await cluster.settled();
  const hosts = join(root === undefined ? scratch : join(root, "etc"), "hosts");
  writeFileSync(hosts, `127.0.0.1 localhost\n${host} ${values["host"]}\n`);
  // A shell drops variables with a hyphen in their names.
  const named = Object.entries(values).map(([key, value]) => [key.replaceAll("-", "_"), value]);
  const env = { ...Object.fromEntries(named), PATH: process.env["PATH"] ?? "" } as NodeJS.ProcessEnv;
  const known = 'mount --bind "$0" /etc/hosts && exec "$@"';
  const [program = "", ...args] =
    root === undefined
      ? ["unshare", "--mount", "sh", "-c", known, hosts, ...command]
      : ["chroot", root, ...command];
  const { stdout } = await promisify(execFile)(program, args, { env, cwd: ROOT, timeout: 300_000 });
  return stdout.trim();
}

const EXPECTED = `${USER.name}@% app`;

test.each(["uri", "node_url"])("Node.js connects with the Secret's %s", async (address) => {
  const file = join(ROOT, "out", "declared-login.cjs"); // Below the checkout, where mysql2 is found.
  mkdirSync(join(ROOT, "out"), { recursive: true });
  const code = `require("mysql2/promise").createConnection(process.env.${address}).then(async (c) => {
    const [rows] = await c.query({ sql: ${JSON.stringify(WHO)}, rowsAsArray: true });
    const [[{ Value: cipher }]] = await c.query("SHOW STATUS LIKE 'Ssl_cipher'");
    console.log(rows[0][0] + (cipher === "" ? "" : " encrypted"));
    c.destroy();
  }, (error) => console.log(error.code));`;
  writeFileSync(file, code);
  const expected = address === "uri" ? EXPECTED : `${EXPECTED} encrypted`;
  let said = "";
  const isIn = async (): Promise<boolean> => (said = await atHome([process.execPath, file])) === expected;
  // A login without TLS works once the agent has warmed the authentication cache.
  await waitUntil("a login", isIn, 240_000).catch(() => expect(said).toBe(expected));
});

test("Go connects with the Secret's go-dsn", async () => {
  const code = `package main
import ("database/sql"; "fmt"; "os"; _ "github.com/go-sql-driver/mysql")
func main() {
  db, err := sql.Open("mysql", os.Getenv("go_dsn"))
  if err != nil { panic(err) }
  var who string
  if err := db.QueryRow(${JSON.stringify(WHO)}).Scan(&who); err != nil { panic(err) }
  fmt.Println(who)
}`;
  writeFileSync(join(scratch, "main.go"), code);
  writeFileSync(join(scratch, "go.mod"), "module login\n\ngo 1.24\n");
  const options = { cwd: scratch, timeoutMs: 900_000 };
  await run("go", ["get", "github.com/go-sql-driver/mysql@v1.9.3"], options);
  await run("go", ["build", "-o", "login", "."], options);
  expect(await atHome([join(scratch, "login")])).toBe(EXPECTED);
});

test("SQLAlchemy and PDO connect with the Secret's python-url and php-dsn", async () => {
  const root = await rootOf("login", PACKAGES);
  setUpPhp(root);
  const python = `import os, sqlalchemy as s
with s.create_engine(os.environ["python_url"]).connect() as c:
    print(c.execute(s.text(${JSON.stringify(WHO)})).scalar())
`;
  writeFileSync(join(root, "tmp/login.py"), python);
  expect(await atHome(["/usr/bin/python3", "/tmp/login.py"], root)).toBe(EXPECTED);
  const php = `<?php
$db = new PDO(getenv("php_dsn"), getenv("username"), getenv("password"));
echo $db->query(${JSON.stringify(WHO)})->fetchColumn();
`;
  writeFileSync(join(root, "tmp/login.php"), php);
  expect(await atHome(["php", "/tmp/login.php"], root)).toBe(EXPECTED);
}, 600_000);
