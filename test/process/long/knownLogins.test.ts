/**
 * Without TLS, current drivers can log in only if mysqld has cached the password. Every member must cache
 * each known password before it becomes primary, and again whenever mysqld clears the cache.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { WantedUser } from "../../../api/wire/users";
import { passwordHash } from "../../../api/mysql/passwordHash";
import { documentOf } from "../../../capabilities/users/document";
import { ACCOUNTS, Cluster, PORTS, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";

const [FIRST, SECOND] = ["a first password of é", "the second one"];
const HASHES = { [FIRST]: passwordHash(FIRST), [SECOND]: passwordHash(SECOND) };
const LIMIT_MS = 120_000;

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start({ net: 181, template: true, ...PATIENT });
  await cluster.settled({ limitMs: 300_000 });
}, 400_000);
afterAll(() => cluster?.close());

const USER: WantedUser = {
  owner: "retail/api",
  name: "api",
  present: true,
  adopt: false,
  hosts: ["%"],
  require: "none",
  roles: [],
  locked: false,
  hashes: [HASHES[FIRST] ?? ""],
  grants: [],
  limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
};

/** Returns "in" or the error code. */
async function plain({ host }: Instance, user: string, password: string): Promise<string> {
  const login = { host, port: PORTS.mysql, user, password };
  const connection = await createConnection(login).catch((error: { code?: string }) => String(error.code));
  if (typeof connection === "string") return connection;
  connection.on("error", () => undefined);
  connection.destroy();
  return "in";
}

async function admin({ directory }: Instance, statement: string): Promise<void> {
  const { username: user, password } = ACCOUNTS.system;
  const socketPath = join(directory, "run/mysqld.sock");
  const connection = await createConnection({ socketPath, user, password });
  await connection.query(statement).finally(() => connection.destroy());
}

const everywhere = (what: string, user: string, password: string): Promise<void> =>
  waitUntil(
    what,
    async () => {
      const all = await Promise.all(cluster.instances.map((one) => plain(one, user, password)));
      return all.every((each) => each === "in");
    },
    LIMIT_MS,
  );

/** Sends the account and its passwords as the controller would. */
async function declare(...passwords: readonly string[]): Promise<void> {
  const { clusterId } = cluster.intent;
  const hashes = passwords.map((password) => HASHES[password] ?? "");
  const leader = await cluster.settled({ limitMs: LIMIT_MS });
  const wanted = documentOf(clusterId, { users: [{ ...USER, hashes }] });
  expect((await leader.ask("PUT", "/v1/accounts", wanted)).status).toBe(200);
  const told = { clusterId, passwords: Object.fromEntries(passwords.map((one) => [HASHES[one], one])) };
  for (const member of cluster.instances)
    expect((await member.ask("POST", "/v1/passwords", told)).status).toBe(200);
}

test("the application logs in to every member without TLS", async () => {
  const { username, password } = ACCOUNTS.app;
  await everywhere("the application to log in to every member", username, password);
});

test("a declared user logs in without TLS with both passwords, also after FLUSH PRIVILEGES", async () => {
  await declare(FIRST);
  await everywhere("logins with the first password", USER.name, FIRST);
  await declare(SECOND, FIRST);
  await everywhere("logins with the new password", USER.name, SECOND);
  await everywhere("logins with the previous password", USER.name, FIRST);
  await admin(await cluster.settled({ limitMs: LIMIT_MS }), "FLUSH PRIVILEGES");
  await everywhere("logins after FLUSH PRIVILEGES", USER.name, SECOND);
});

test("a new primary accepts logins without TLS immediately", async () => {
  const before = await cluster.settled({ limitMs: LIMIT_MS });
  const { term } = await before.status();
  expect((await before.ask("POST", "/v1/transfer", { reason: "a test" })).status).toBe(200);
  const after = await cluster.settled({ above: term, limitMs: LIMIT_MS });
  expect(await plain(after, USER.name, SECOND)).toBe("in");
});

test("a restarted mysqld accepts logins without TLS", async () => {
  const leader = await cluster.settled({ limitMs: LIMIT_MS });
  const replica = cluster.instances.find((one) => one !== leader)!;
  const pid = (await replica.status()).pid?.mysqld;
  process.kill(Number(pid), "SIGKILL");
  await waitUntil(
    "another mysqld",
    async () => ![pid, undefined].includes((await replica.status()).pid?.mysqld),
    LIMIT_MS,
  );
  await everywhere("every member", USER.name, SECOND);
});

test("rejects invalid password requests and logs no password", async () => {
  const { clusterId } = cluster.intent;
  const leader = await cluster.settled({ limitMs: LIMIT_MS });
  const other = { clusterId: "another", passwords: { [HASHES[FIRST] ?? ""]: FIRST } };
  expect((await leader.ask("POST", "/v1/passwords", other)).status).toBe(409);
  const wrong = { clusterId, passwords: { nonsense: FIRST } };
  const { status, body } = await leader.ask("POST", "/v1/passwords", wrong);
  expect([status, body.includes(FIRST)]).toEqual([400, false]);
  for (const { logFile, directory } of cluster.instances) {
    const files = [logFile, join(directory, "run/my.cnf")];
    const text = (await Promise.all(files.map((file) => readFile(file, "utf8").catch(() => "")))).join("\n");
    expect([FIRST, SECOND].filter((one) => text.includes(one))).toEqual([]);
  }
});
