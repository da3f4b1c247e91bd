/**
 * When the system accounts' Secret changes, members see it at different times, and stopped members miss it.
 * Throughout, every agent must reach its mysqld and the other members.
 */
import { rmSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connectToPeer } from "../../../../agent/raft/mysqld/peerMysqld";
import {
  getPasswordHistoryPath,
  trackPreviousPasswords,
} from "../../../../agent/mysqld/credentials/passwordHistory";
import type { AccountSecrets } from "../../../../agent/mysqld/options";
import { getReplicationAccount } from "../../../../agent/mysqld/sql";
import type { RaftEvent, MysqldAction } from "../../../../agent/raft/core/types";
import { MYSQLD_BOOT_TIMEOUT_MS, MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";
import { startFirstTerm } from "../../../kit/lab/firstTerm";

let lab: MysqldLab;
let leader: LabMember;
let follower: LabMember;
let lateMember: LabMember;
let followAction: MysqldAction;

const buildSecrets = (password: string): AccountSecrets => ({
  ...LAB_SECRETS,
  system: { ...LAB_SECRETS.system, password },
  replication: { username: "porpoise_repl", password: `${password} of the replicas` },
});
/** A test account that keeps working while the system passwords change. */
const WATCHER = { username: "watcher", password: "w" };

beforeAll(async () => {
  lab = await MysqldLab.open();
  const limits = { secretPollMs: 200 };
  leader = await lab.memberWithData(1, { limits });
  follower = await lab.memberWithData(2, { limits });
  followAction = await startFirstTerm(leader, [follower]);
  await leader.sql("CREATE USER watcher@localhost IDENTIFIED BY 'w'");
  await leader.sql("GRANT ALL ON *.* TO watcher@localhost");
  await waitUntil("the replica", async () => (await sql(follower, "SELECT 1")).length === 1);
}, 300_000);
afterAll(() => lab.close());

async function sql(member: LabMember, statement: string): Promise<Record<string, unknown>[]> {
  const connection = await member.connect(WATCHER, true);
  const [rows] = await connection.query(statement).finally(() => connection.destroy());
  return Array.isArray(rows) ? (rows as Record<string, unknown>[]) : [];
}

/** Checks the system account through the socket and the replication account over the network. */
const acceptsPasswords = async (member: LabMember, secrets: AccountSecrets): Promise<boolean> =>
  (await member.canLogIn(secrets.system, true)) && (await member.canLogIn(getReplicationAccount(secrets)));

/** Kills the matching sessions, which forces their owners to log in again. */
async function killSessions(member: LabMember, condition: string): Promise<void> {
  const rows = await sql(member, `SELECT id FROM information_schema.processlist WHERE ${condition}`);
  for (const { id } of rows) await sql(member, `KILL ${String(id)}`).catch(() => undefined);
}

test("a replica that sees the new system password before the primary still reaches both servers", async () => {
  follower.setSecrets(buildSecrets("second"));
  await killSessions(follower, "user = 'porpoise'");
  expect(await follower.run(1, followAction)).toEqual({ type: "followed", term: 1 });
  expect(await acceptsPasswords(leader, buildSecrets("second"))).toBe(false);
});

test("all members accept the new and previous system passwords once the primary sees the Secret", async () => {
  leader.setSecrets(buildSecrets("second"));
  await waitUntil("the leader", () => acceptsPasswords(leader, buildSecrets("second")));
  await waitUntil("the replica", () => acceptsPasswords(follower, buildSecrets("second")));
  expect([
    await acceptsPasswords(leader, LAB_SECRETS),
    await acceptsPasswords(follower, LAB_SECRETS),
  ]).toEqual([true, true]);
});

test("a receiver with an outdated password is reported as lost and reconnects", async () => {
  const from = follower.events.length;
  for (const member of [leader, follower]) member.setSecrets(buildSecrets("third"));
  await waitUntil("the leader", () => acceptsPasswords(leader, buildSecrets("third")));
  expect(await acceptsPasswords(leader, LAB_SECRETS)).toBe(false);
  await killSessions(leader, "user = 'porpoise_repl'");
  const isLoss = (event: RaftEvent): event is Extract<RaftEvent, { type: "receiverLost" }> =>
    event.type === "receiverLost";
  await follower.waitForEvent("the loss", isLoss, { from });
  expect(await follower.run(1, followAction)).toEqual({ type: "followed", term: 1 });
});

test("a member that missed the password changes starts fenced with the current Secret and no errant transaction", async () => {
  lateMember = await lab.memberWithData(3, { limits: { secretPropagationMs: 500 } });
  await lateMember.setSecrets(buildSecrets("third")).startMysqld(0);
  expect([
    await acceptsPasswords(lateMember, buildSecrets("third")),
    await acceptsPasswords(lateMember, LAB_SECRETS),
  ]).toEqual([true, true]);
  const row = (
    await lateMember.sql("SELECT @@gtid_executed gtids, @@super_read_only closed, @@offline_mode offline")
  )[0];
  expect(row).toEqual({ gtids: "", closed: 1, offline: 1 });
  expect(await lateMember.run(1, followAction)).toEqual({ type: "followed", term: 1 });
});

test("a replica that knows only the new password can connect even while commits wait for it", async () => {
  for (const member of [follower, lateMember]) await member.run(1, { name: "stopReceiver" });
  await follower.mysql.stop({ clean: false, limitMs: 0 });
  rmSync(getPasswordHistoryPath(follower.options.paths.runDirectory)); // A new pod has never seen the third password.
  await follower.setSecrets(buildSecrets("fourth")).attach();
  await follower.startMysqld(1);
  expect(await follower.tryRun(1, followAction)).toMatchObject({ type: "failed" });
  leader.setSecrets(buildSecrets("fourth"));
  await waitUntil(
    "the replica to connect",
    async () => (await follower.tryRun(1, followAction)).type === "followed",
    MYSQLD_BOOT_TIMEOUT_MS,
  );
  await waitUntil("the leader's accounts", () => acceptsPasswords(leader, buildSecrets("fourth")));
  expect(await acceptsPasswords(leader, buildSecrets("third"))).toBe(true); // Some pods may still have the previous Secret.
});

const agentCanLogIn = (member: LabMember): Promise<boolean> =>
  killSessions(member, "user = 'porpoise'").then(() =>
    waitUntil(
      "the agent's login",
      () =>
        member.mysql.diagnosticsSession.runBatch(["SELECT 1"], 5_000).then(
          () => true,
          () => false,
        ),
      20_000,
    ).then(
      () => true,
      () => false,
    ),
  );

async function changePasswords(password: string, members: readonly LabMember[]): Promise<void> {
  for (const member of members) await member.setSecrets(buildSecrets(password)).mysql.listOwnUsers();
  await waitUntil("the leader", () => acceptsPasswords(leader, buildSecrets(password)));
}

test("the agent of a replica that has applied none of three changes still logs in, also after a restart", async () => {
  await waitUntil("the replica", () => acceptsPasswords(follower, buildSecrets("fourth")));
  await sql(follower, "STOP REPLICA SQL_THREAD");
  for (const password of ["fifth", "sixth", "seventh"]) await changePasswords(password, [leader, follower]);
  expect(await acceptsPasswords(follower, buildSecrets("fifth"))).toBe(false);
  expect(await agentCanLogIn(follower)).toBe(true);
  await follower.attach();
  expect(await agentCanLogIn(follower)).toBe(true);
  const peer = await connectToPeer(
    {
      ...leader.options,
      secrets: trackPreviousPasswords(leader.options.secrets, leader.options.paths.runDirectory),
    },
    follower.id,
  );
  peer.connection.destroy();
  expect(peer.password).toBe("fourth of the replicas");
});

test("a replica that applies passwords which its pod never saw is restarted, without an errant transaction", async () => {
  const from = lateMember.events.length;
  const { username, password } = getReplicationAccount(buildSecrets("seventh"));
  const run = (statement: string) => lateMember.mysql.diagnosticsSession.runBatch([statement], 20_000);
  await run(`START REPLICA USER='${username}' PASSWORD='${password}'`);
  await waitUntil(
    "the agent to stop mysqld",
    async () => {
      await killSessions(lateMember, "user = 'porpoise'").catch(() => undefined);
      await run("SELECT 1").catch(() => undefined);
      return lateMember.events.slice(from).some(({ type }) => type === "mysqldExited");
    },
    { limitMs: MYSQLD_BOOT_TIMEOUT_MS, intervalMs: 200 },
  );
  await lateMember.startMysqld(1);
  expect(await agentCanLogIn(lateMember)).toBe(true);
  const [own] = await sql(lateMember, "SELECT @@gtid_executed gtids");
  const errant = `SELECT GTID_SUBTRACT('${String(own?.["gtids"])}', @@gtid_executed) errant`;
  expect(await sql(leader, errant)).toEqual([{ errant: "" }]);
});
