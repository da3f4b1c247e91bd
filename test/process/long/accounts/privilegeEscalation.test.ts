/**
 * Operator-managed accounts must be safe from users who can create accounts, write one Secret or read all
 * tables.
 */
import { createHash } from "node:crypto";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { deriveLinkLogin } from "../../../../api/mysql/linkAccount";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";
import { startFirstTerm, type LabFollowAction } from "../../../kit/lab/firstTerm";

let lab: MysqldLab;
let leader: LabMember;
let follower: LabMember;
let followAction: LabFollowAction;
let term = 1;

/** Options that a cluster may still have from release 0.1.0. */
const FORMER_OPTIONS = "init_slave=SET sql_mode=''\nreplica_exec_mode=IDEMPOTENT\nslave_net_timeout=60\n";
const SELECT_APPLIER_SETTINGS =
  "SELECT @@global.init_replica init, @@global.replica_exec_mode mode, @@global.replica_net_timeout s";
const MANAGED_SETTINGS = [{ init: "", mode: "STRICT", s: 4 }];

beforeAll(async () => {
  lab = await MysqldLab.open();
  // Use a long timeout, because fencing kills mysqld if it takes too long on a busy machine.
  const limits = { secretPollMs: 200, secretPropagationMs: 0, fenceTimeoutMs: 10_000 };
  leader = await lab.memberWithData(1, { limits });
  follower = await lab.memberWithData(2, { limits, userConfig: FORMER_OPTIONS });
  followAction = await startFirstTerm(leader, [follower]);
}, 300_000);
afterAll(() => lab.close());

/** Runs a statement through the local socket. Returns "done" or the MySQL error number. */
async function runAs(account: { username: string; password: string }, statement: string): Promise<unknown> {
  const connection = await leader.connect(account, true);
  const done = connection.query(statement).then(
    () => "done",
    (error: { errno: number }) => error.errno,
  );
  return done.finally(() => connection.destroy());
}
const DENIED = 1227;

const REPLICATION = { username: "porpoise_repl", password: LAB_SECRETS.system.password };
const logs = (pattern: RegExp): string[] => leader.logLines.filter((line) => pattern.test(line));

/** Promotes the same member in a new term, as after a failover. */
async function startNextTerm(): Promise<void> {
  term += 1;
  await waitUntil("no commit waits", () => leader.mysql.snapshot().waitingCommits === 0);
  expect(await leader.run(term, { name: "fence" })).toMatchObject({ killed: false });
  await leader.run(term, { name: "drain" });
  await leader.run(term, { name: "arm", requiredAcks: 1 });
  followAction = { ...followAction, electedSet: await leader.executedGtids() };
  await follower.run(term, followAction);
  await leader.run(term, { name: "barrier", clusterId: followAction.clusterId });
  await leader.run(term, { name: "open" });
}

describe("the replication account", () => {
  const takeOver = "ALTER USER porpoise_repl@'%' IDENTIFIED BY 'mine'";
  test("cannot be altered or dropped by a user with CREATE USER", async () => {
    const administrator = { username: "boss", password: "b" };
    expect(await runAs(LAB_SECRETS.root, "CREATE USER boss@localhost IDENTIFIED BY 'b'")).toBe("done");
    expect(await runAs(LAB_SECRETS.root, "GRANT CREATE USER ON *.* TO boss@localhost")).toBe("done");
    for (const account of [administrator, LAB_SECRETS.root]) {
      expect(await runAs(account, takeOver)).toBe(DENIED);
      expect(await runAs(account, "DROP USER porpoise_repl@'%'")).toBe(DENIED);
    }
    expect(await leader.canLogIn(REPLICATION)).toBe(true);
  });

  test("gains SYSTEM_USER on every member at the next promotion if an earlier release created it", async () => {
    const revoke = "REVOKE SYSTEM_USER ON *.* FROM porpoise_repl@'%'";
    await leader.sql(revoke);
    expect(await runAs(LAB_SECRETS.root, "ALTER USER porpoise_repl@'%' COMMENT 'x'")).toBe("done");
    await startNextTerm();
    const selectGrant =
      "SELECT 1 FROM mysql.global_grants WHERE user = 'porpoise_repl' AND priv = 'SYSTEM_USER'";
    for (const member of [leader, follower])
      await waitUntil(member.id, async () => (await member.sql(selectGrant)).length === 1);
    expect(await runAs(LAB_SECRETS.root, takeOver)).toBe(DENIED);
  });
});

describe("reserved names in the application Secret", () => {
  const { app } = LAB_SECRETS;
  const withApp = (change: object) => leader.setSecrets({ ...LAB_SECRETS, app: { ...app, ...change } });
  let from = 0;
  const hasLogged = (pattern: string) => () =>
    leader.logLines.slice(from).some((line) => line.includes(pattern));
  const names = (): unknown => leader.mysql.snapshot().reservedNames;
  beforeEach(() => {
    from = leader.logLines.length;
  });

  test("grant no privileges on the mysql database", async () => {
    withApp({ database: "mysql", password: "s3cret" });
    await waitUntil("the rejection to be logged", hasLogged("app: the database mysql is reserved"));
    expect(names()).toEqual(["app/database"]);
    expect(JSON.stringify(await leader.sql("SHOW GRANTS FOR app"))).not.toMatch(/`mysql`/);
    expect(logs(/s3cret/)).toEqual([]);
  });

  test("cannot change the replication account's password", async () => {
    withApp({ username: "porpoise_repl", password: "mine" });
    await waitUntil("the rejection to be logged", hasLogged("app: the username porpoise_repl is reserved"));
    expect(names()).toEqual(["app/username"]);
    expect(await leader.canLogIn(REPLICATION)).toBe(true);
    expect(await leader.canLogIn({ ...REPLICATION, password: "mine" })).toBe(false);
  });

  test("are rejected for a new porpoise_ account but allowed for an existing one", async () => {
    const web = { username: "porpoise_web", password: "w" };
    withApp(web);
    await waitUntil("the rejection to be logged", hasLogged("app: the username porpoise_web is reserved"));
    expect(await leader.canLogIn(web)).toBe(false);
    // Record the account as an earlier release would have.
    await leader.sql("INSERT INTO porpoise.account VALUES ('app:porpoise_web', '', '')");
    withApp({ ...web, password: "another" });
    await waitUntil("the account to be created", () => leader.canLogIn({ ...web, password: "another" }));
    expect(names()).toBeUndefined();
  });

  test("no longer block the account once they are corrected", async () => {
    withApp({ password: "put right" });
    await waitUntil("the application to log in", () => leader.canLogIn({ ...app, password: "put right" }));
    expect(names()).toBeUndefined();
  });
});

describe("stored account digests", () => {
  /**
   * The account that a primary checks last. If its row is missing, the primary recreates it and logs that.
   */
  const LAST_ACCOUNT = "system:porpoise";
  const digests = async () =>
    leader.sql(
      `SELECT name, salt, digest FROM porpoise.account WHERE name LIKE '%:%' AND name <> '${LAST_ACCOUNT}' ORDER BY name`,
    );
  const allUseScrypt = async (): Promise<boolean> =>
    (await digests()).every(({ digest }) => /^(scrypt:.{43})?$/.test(String(digest)));
  const hashes = () =>
    leader.sql(
      "SELECT user, host, authentication_string, user_attributes FROM mysql.user WHERE user <> 'porpoise' ORDER BY user, host",
    );

  /** Writes the rows in the format of release 0.1.0. */
  async function writeLegacyDigests(): Promise<void> {
    const { root, system } = LAB_SECRETS;
    const { app = LAB_SECRETS.app } = leader.secrets;
    const contents = {
      "root:root": JSON.stringify([root.password, ["localhost"]]),
      "app:app": JSON.stringify([app.password, app.database]),
      "system:porpoise_link": deriveLinkLogin(system.password).password,
      "system:porpoise_repl": system.password,
    };
    await leader.sql("DELETE FROM porpoise.account");
    for (const [name, content] of Object.entries(contents)) {
      const digest = createHash("sha256").update("salt").update(content).digest("hex");
      await leader.sql(`INSERT INTO porpoise.account VALUES ('${name}', 'salt', '${digest}')`);
    }
  }

  /** Starts a new term and returns the accounts that the primary recreated. */
  async function listRecreatedAccounts(): Promise<string[]> {
    await leader.sql(`DELETE FROM porpoise.account WHERE name = '${LAST_ACCOUNT}'`);
    const from = leader.logLines.length;
    const listProvisioned = (): string[] =>
      leader.logLines
        .slice(from)
        .flatMap((line) => /^provisioned the account .*"account":"(.*)"/.exec(line)?.[1] ?? []);
    await startNextTerm();
    await waitUntil("all accounts to be checked", () => listProvisioned().includes(LAST_ACCOUNT));
    return listProvisioned();
  }

  test("contain no fast password hash", async () => {
    await waitUntil("all digests to use scrypt", allUseScrypt);
    expect((await digests()).length).toBeGreaterThan(3);
  });

  test("of release 0.1.0 are upgraded without changing passwords", async () => {
    await listRecreatedAccounts(); // Waits for changes from earlier tests to finish.
    await writeLegacyDigests();
    const accounts = await hashes();
    expect(await listRecreatedAccounts()).toEqual([LAST_ACCOUNT]);
    await waitUntil("all digests to use scrypt", allUseScrypt);
    expect(await listRecreatedAccounts()).toEqual([LAST_ACCOUNT]);
    expect(await hashes()).toEqual(accounts);
  });
});

test("a replica uses operator-managed applier settings despite options left by an earlier release", async () => {
  expect(await follower.sql(SELECT_APPLIER_SETTINGS)).toEqual(MANAGED_SETTINGS);
  await follower.sql("SET GLOBAL init_replica='SET sql_mode=1', GLOBAL replica_exec_mode=IDEMPOTENT");
  await follower.run(term, followAction);
  expect(await follower.sql(SELECT_APPLIER_SETTINGS)).toEqual(MANAGED_SETTINGS);
});
