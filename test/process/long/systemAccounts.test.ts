/**
 * When the system accounts' Secret changes, members see it at different times, and stopped members miss it.
 * Throughout, every agent must reach its mysqld and the other members.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Secrets } from "../../../agent/mysqld/options";
import { replicationAccount } from "../../../agent/mysqld/sql";
import type { Event, Verb } from "../../../agent/raft/types";
import { BOOT_MS, Lab, SECRETS, type Member } from "../mysqld";
import { waitUntil } from "../../../testkit/waits";
import { firstTerm } from "../firstTerm";

let lab: Lab;
let leader: Member;
let follower: Member;
let away: Member;
let toFollow: Verb;

const secretsOf = (password: string): Secrets => ({
  ...SECRETS,
  system: { ...SECRETS.system, password },
  replication: { username: "porpoise_repl", password: `${password} of the replicas` },
});
/** A test account that keeps working while the system passwords change. */
const WATCHER = { username: "watcher", password: "w" };

beforeAll(async () => {
  lab = await Lab.open();
  const limits = { filesMs: 200 };
  leader = await (await lab.member(1, { limits })).fromTemplate();
  follower = await (await lab.member(2, { limits })).fromTemplate();
  toFollow = await firstTerm(leader, [follower]);
  await leader.sql("CREATE USER watcher@localhost IDENTIFIED BY 'w'");
  await leader.sql("GRANT ALL ON *.* TO watcher@localhost");
  await waitUntil("the replica", async () => (await sql(follower, "SELECT 1")).length === 1);
}, 300_000);
afterAll(() => lab.close());

async function sql(member: Member, statement: string): Promise<Record<string, unknown>[]> {
  const connection = await member.connect(WATCHER, true);
  const [rows] = await connection.query(statement).finally(() => connection.destroy());
  return Array.isArray(rows) ? (rows as Record<string, unknown>[]) : [];
}

/** Checks the system account through the socket and the replication account over the network. */
async function takes(member: Member, secrets: Secrets): Promise<boolean> {
  for (const [account, viaSocket] of [
    [secrets.system, true],
    [replicationAccount(secrets), false],
  ] as const) {
    const connection = await member.connect(account, viaSocket).catch(() => undefined);
    if (connection === undefined) return false;
    connection.destroy();
  }
  return true;
}

/** Kills the matching sessions, which forces their owners to log in again. */
async function end(member: Member, whose: string): Promise<void> {
  const rows = await sql(member, `SELECT id FROM information_schema.processlist WHERE ${whose}`);
  for (const { id } of rows) await sql(member, `KILL ${String(id)}`).catch(() => undefined);
}

test("a replica that sees the new system password before the primary still reaches both servers", async () => {
  follower.has(secretsOf("second"));
  await end(follower, "user = 'porpoise'");
  expect(await follower.run(1, toFollow)).toEqual({ type: "followed", term: 1 });
  expect(await takes(leader, secretsOf("second"))).toBe(false);
});

test("all members accept the new and previous system passwords once the primary sees the Secret", async () => {
  leader.has(secretsOf("second"));
  await waitUntil("the leader", () => takes(leader, secretsOf("second")));
  await waitUntil("the replica", () => takes(follower, secretsOf("second")));
  expect([await takes(leader, SECRETS), await takes(follower, SECRETS)]).toEqual([true, true]);
});

test("a receiver with an outdated password is reported as lost and reconnects", async () => {
  const from = follower.events.length;
  for (const member of [leader, follower]) member.has(secretsOf("third"));
  await waitUntil("the leader", () => takes(leader, secretsOf("third")));
  expect(await takes(leader, SECRETS)).toBe(false);
  await end(leader, "user = 'porpoise_repl'");
  const isLoss = (event: Event): event is Extract<Event, { type: "receiverLost" }> =>
    event.type === "receiverLost";
  await follower.event("the loss", isLoss, { from });
  expect(await follower.run(1, toFollow)).toEqual({ type: "followed", term: 1 });
});

test("a member that missed the password changes starts fenced with the current Secret and no errant transaction", async () => {
  away = await (await lab.member(3)).fromTemplate();
  await away.has(secretsOf("third")).run(0, { verb: "startMysqld" }, BOOT_MS);
  expect([await takes(away, secretsOf("third")), await takes(away, SECRETS)]).toEqual([true, true]);
  const row = (
    await away.sql("SELECT @@gtid_executed gtids, @@super_read_only closed, @@offline_mode offline")
  )[0];
  expect(row).toEqual({ gtids: "", closed: 1, offline: 1 });
  expect(await away.run(1, toFollow)).toEqual({ type: "followed", term: 1 });
});

test("a replica that knows only the new password can connect even while commits wait for it", async () => {
  for (const member of [follower, away]) await member.run(1, { verb: "stopReceiver" });
  await follower.mysql.stop({ clean: false, limitMs: 0 });
  await follower.has(secretsOf("fourth")).attach(); // The new agent has never seen the third password.
  await follower.run(1, { verb: "startMysqld" }, BOOT_MS);
  expect(await follower.tryRun(1, toFollow)).toMatchObject({ type: "failed" });
  leader.has(secretsOf("fourth"));
  await waitUntil(
    "the replica to connect",
    async () => (await follower.tryRun(1, toFollow)).type === "followed",
    BOOT_MS,
  );
  await waitUntil("the leader's accounts", () => takes(leader, secretsOf("fourth")));
  expect(await takes(leader, secretsOf("third"))).toBe(true); // Some pods may still have the previous Secret.
});
