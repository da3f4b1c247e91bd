/**
 * Without TLS, current drivers can log in only if mysqld has cached the password. Every member must cache
 * each known password before it becomes primary, and again whenever mysqld clears the cache.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { hashMysqlPassword } from "../../../../api/mysql/passwordHash";
import { buildAccountsDocument } from "../../../../capabilities/accounts/users/desiredAccounts";
import {
  TEST_MYSQL_ACCOUNTS,
  LoopbackCluster,
  LOOPBACK_PORTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { requestSwitchover } from "../../../kit/process/switchover";
import { waitUntil } from "../../../kit/waits";
import { findReplica, startRelaxedCluster } from "../../../kit/loopback/steps";
import { buildTestUser } from "../../../kit/desiredUser";
import { runAsAgent } from "../../../kit/loopback/sessions";

const [FIRST_PASSWORD, SECOND_PASSWORD] = ["a first password of é", "the second one"];
const HASHES = {
  [FIRST_PASSWORD]: hashMysqlPassword(FIRST_PASSWORD),
  [SECOND_PASSWORD]: hashMysqlPassword(SECOND_PASSWORD),
};
const LIMIT_MS = 120_000;

let cluster: LoopbackCluster;
beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 181 });
  await cluster.waitForPrimary({ limitMs: 300_000 });
}, 400_000);
afterAll(() => cluster?.close());

const USER = buildTestUser("api", { hashes: [HASHES[FIRST_PASSWORD] ?? ""] });

/** Returns "in" or the error code. */
async function logInWithoutTls({ host }: LoopbackInstance, user: string, password: string): Promise<string> {
  const login = { host, port: LOOPBACK_PORTS.mysql, user, password };
  const connection = await createConnection(login).catch((error: { code?: string }) => String(error.code));
  if (typeof connection === "string") return connection;
  connection.on("error", () => undefined);
  connection.destroy();
  return "in";
}

const waitForLoginOnAll = (description: string, user: string, password: string): Promise<void> =>
  waitUntil(
    description,
    async () => {
      const all = await Promise.all(cluster.instances.map((one) => logInWithoutTls(one, user, password)));
      return all.every((each) => each === "in");
    },
    LIMIT_MS,
  );

/** Sends the account and its passwords as the controller would. */
async function declare(...passwords: readonly string[]): Promise<void> {
  const { clusterId } = cluster.intent;
  const hashes = passwords.map((password) => HASHES[password] ?? "");
  const leader = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  const desired = buildAccountsDocument(clusterId, { users: [{ ...USER, hashes }] });
  expect((await leader.requestAgent("PUT", "/v1/accounts", desired)).status).toBe(200);
  const request = { clusterId, passwords: Object.fromEntries(passwords.map((one) => [HASHES[one], one])) };
  for (const member of cluster.instances)
    expect((await member.requestAgent("POST", "/v1/passwords", request)).status).toBe(200);
}

test("the application logs in to every member without TLS", async () => {
  const { username, password } = TEST_MYSQL_ACCOUNTS.app;
  await waitForLoginOnAll("the application to log in to every member", username, password);
});

test("a declared user logs in without TLS with both passwords, also after FLUSH PRIVILEGES", async () => {
  await declare(FIRST_PASSWORD);
  await waitForLoginOnAll("logins with the first password", USER.name, FIRST_PASSWORD);
  await declare(SECOND_PASSWORD, FIRST_PASSWORD);
  await waitForLoginOnAll("logins with the new password", USER.name, SECOND_PASSWORD);
  await waitForLoginOnAll("logins with the previous password", USER.name, FIRST_PASSWORD);
  await runAsAgent(await cluster.waitForPrimary({ limitMs: LIMIT_MS }), "FLUSH PRIVILEGES");
  await waitForLoginOnAll("logins after FLUSH PRIVILEGES", USER.name, SECOND_PASSWORD);
});

test("a new primary accepts logins without TLS immediately", async () => {
  const before = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  const { term } = await before.status();
  await requestSwitchover(before);
  const after = await cluster.waitForPrimary({ above: term, limitMs: LIMIT_MS });
  expect(await logInWithoutTls(after, USER.name, SECOND_PASSWORD)).toBe("in");
});

test("a restarted mysqld accepts logins without TLS", async () => {
  const leader = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  const replica = findReplica(cluster, leader);
  const pid = (await replica.status()).pid?.mysqld;
  process.kill(Number(pid), "SIGKILL");
  await waitUntil(
    "another mysqld",
    async () => ![pid, undefined].includes((await replica.status()).pid?.mysqld),
    LIMIT_MS,
  );
  await waitForLoginOnAll("every member", USER.name, SECOND_PASSWORD);
});

test("rejects invalid password requests and logs no password", async () => {
  const { clusterId } = cluster.intent;
  const leader = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  const other = { clusterId: "another", passwords: { [HASHES[FIRST_PASSWORD] ?? ""]: FIRST_PASSWORD } };
  expect((await leader.requestAgent("POST", "/v1/passwords", other)).status).toBe(409);
  const wrong = { clusterId, passwords: { nonsense: FIRST_PASSWORD } };
  const { status, body } = await leader.requestAgent("POST", "/v1/passwords", wrong);
  expect([status, body.includes(FIRST_PASSWORD)]).toEqual([400, false]);
  for (const { logFile, directory } of cluster.instances) {
    const files = [logFile, join(directory, "run/my.cnf")];
    const text = (await Promise.all(files.map((file) => readFile(file, "utf8").catch(() => "")))).join("\n");
    expect([FIRST_PASSWORD, SECOND_PASSWORD].filter((one) => text.includes(one))).toEqual([]);
  }
});
