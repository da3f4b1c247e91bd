/** A cluster that is created from another cluster's data admits no account that its source may have withdrawn. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import type { MySQLUserSpec } from "../../../../api/kinds/mysqluser";
import { deriveLinkLogin } from "../../../../api/mysql/linkAccount";
import { SITE_PHASE, WRITER_ACTION } from "../../../../api/wire/site";
import { startClusterArchiver } from "../../../kit/backup/archiveJob";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { readLockedAccounts, unlockSqlAccounts } from "../../../kit/backup/copiedAccounts";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { runAndClose, runAsAgent } from "../../../kit/loopback/sessions";
import { crashPrimary, initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import {
  LOOPBACK_PORTS,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { getAgentLogin } from "../../../kit/process/podSetup";
import { openConnection } from "../../../kit/process/query";
import { SITE_CLUSTER_IDS, TwoSiteHarness } from "../../../kit/process/twoSites";
import { sleep, waitUntil } from "../../../kit/waits";

const LIMIT_MS = 200_000;
const COPY_SUBNET = 189;
const READ_APP = [{ scope: "app.*", preset: "readOnly" as const }];

let source: LoopbackCluster;
let primary: LoopbackInstance;
let sourceController: LoopbackAccountsController;
let copy: LoopbackCluster | undefined;
let copyController: LoopbackAccountsController | undefined;
const paths = { backup: "", dump: "" };
let snapshot: string;
/** Every login that has ever worked at the source, as user:password. */
const logins = ["report:Report-1", "dropped:Dropped-1", "legacy:Legacy-1"];

async function runJob(command: string, config: object): Promise<void> {
  const clients = await resolveMysqlClientCommands();
  const { result } = await startBackupJobProcess(source.directory, command, { ...config, clients }).exit;
  expect(result).not.toHaveProperty("error");
}

const prepareBackup = () =>
  prepareBackupJobConfig(source, primary, { store: getDirectoryStore(source), uid: randomUUID() });

/** Returns the first value of the result, or the error's code. */
async function query(host: string, login: string, sql = "SELECT 'admitted'"): Promise<unknown> {
  const [user, password] = login.split(":");
  try {
    const ssl = { rejectUnauthorized: false };
    const connection = await openConnection({ host, port: LOOPBACK_PORTS.mysql, user, password, ssl });
    const [rows] = await connection.query({ sql, rowsAsArray: true }).finally(() => connection.destroy());
    return (rows as unknown[][])[0]?.[0];
  } catch (error) {
    return (error as { code?: string }).code;
  }
}

async function listAdmitted(host: string): Promise<string[]> {
  const outcomes = await Promise.all(logins.map((login) => query(host, login)));
  return logins.filter((_, at) => outcomes[at] === "admitted");
}

async function declare(
  controller: LoopbackAccountsController,
  name: string,
  spec: Omit<MySQLUserSpec, "cluster">,
): Promise<string> {
  controller.applyUser(name, spec);
  await controller.waitUntilReady("MySQLUser", name);
  const { username, password } = controller.readSecret(`${name}-mysql`) ?? {};
  return `${username}:${password}`;
}

/** Starts a cluster on the result of the Job. Also returns the logins that its first member admitted meanwhile. */
async function startCopy(command: string, request: object, members = 1) {
  const data = mkdtempSync(join(source.directory, "volume-"));
  if (command === "adopt") execFileSync("cp", ["-a", join(snapshot, "mysql"), data]);
  await runJob(
    command,
    prepareRestoreJobConfig(source, { store: getDirectoryStore(source), data, ...request }),
  );
  const admitted = new Set<string>();
  let isStarting = true;
  const probing = (async () => {
    for (; isStarting; await sleep(50))
      for (const login of await listAdmitted(`127.0.${COPY_SUBNET}.1`)) admitted.add(login);
  })();
  try {
    const clusterId = "7d3c1a52-0000-4000-8000-000000000189";
    copy = await startRelaxedCluster({ subnet: COPY_SUBNET, members, restoredVolume: data, clusterId });
    const first = await initialiseCluster(copy, LIMIT_MS);
    await first.waitForApplicationLogin();
    for (const { host } of copy.instances) for (const login of await listAdmitted(host)) admitted.add(login);
    return { cluster: copy, first, admitted: [...admitted] };
  } finally {
    isStarting = false;
    await probing;
  }
}

const listLocked = async (member: LoopbackInstance): Promise<string[]> =>
  (await readLockedAccounts(member)).map(({ user }) => user);

async function setApplicationLogin(username: string, password: string): Promise<void> {
  const folder = join(source.directory, "secrets", "app");
  writeFileSync(join(folder, "password"), password);
  writeFileSync(join(folder, "username"), username);
  const isAdmitted = async () => (await query(primary.host, `${username}:${password}`)) === "admitted";
  await waitUntil(`the account ${username}`, isAdmitted, LIMIT_MS);
}

beforeAll(async () => {
  source = await startRelaxedCluster({ subnet: 188, members: 1 });
  primary = await initialiseCluster(source, LIMIT_MS);
  await primary.waitForApplicationLogin();
  await setApplicationLogin("legacy", "Legacy-1");
  sourceController = new LoopbackAccountsController(source);
  await primary.sql("CREATE TABLE app.orders (id INT PRIMARY KEY) SELECT 7 id");
  logins.push(
    await declare(sourceController, "api", { grants: [{ scope: "app.*", preset: "readWrite" }] }),
    await declare(sourceController, "gone", { grants: READ_APP }),
    await declare(sourceController, "cdc", { grants: [{ scope: "*.*", preset: "cdc" }] }),
  );
  await runAsAgent(
    primary,
    "ALTER USER api IDENTIFIED BY 'Second-2' RETAIN CURRENT PASSWORD",
    "CREATE USER report IDENTIFIED BY 'Report-1' DEFAULT ROLE gone",
    "CREATE USER dropped IDENTIFIED BY 'Dropped-1'",
    "CREATE USER barred ACCOUNT LOCK",
    // These privileges let an account past `offline_mode` and `init_connect`.
    "GRANT CONNECTION_ADMIN ON *.* TO dropped",
    "CREATE ROLE administrators",
    "GRANT SUPER, CONNECTION_ADMIN ON *.* TO administrators",
    "GRANT administrators TO report",
    "SET DEFAULT ROLE ALL TO report",
    "CREATE DEFINER = gone VIEW app.totals AS SELECT SUM(id) total FROM app.orders",
  );
  await sourceController.close();
  logins.push("api:Second-2");
  expect(await listAdmitted(primary.host)).toEqual(logins);

  const archiver = startClusterArchiver(source, primary);
  try {
    for (const command of ["backup", "dump"] as const) {
      const config = prepareBackup();
      await runJob(command, config);
      paths[command] = config.path;
    }
    snapshot = mkdtempSync(join(source.directory, "snapshot-"));
    await runJob(
      "restore",
      prepareRestoreJobConfig(source, {
        store: getDirectoryStore(source),
        path: paths.backup,
        data: snapshot,
      }),
    );
    await runAsAgent(
      primary,
      "DROP USER dropped",
      `CREATE USER late IDENTIFIED BY 'Late-1' ATTRIBUTE '{"porpoise": "retail/late"}'`,
    );
    logins.push("late:Late-1");
    await archiver.waitForTransactionsOf(primary);
  } finally {
    await archiver.stop();
  }
}, 600_000);

afterEach(async () => {
  await copyController?.close();
  await copy?.close();
  [copy, copyController] = [undefined, undefined];
});

afterAll(async () => {
  await sourceController?.close();
  await source?.close();
});

test("a restored backup admits no copied login on any member, until MySQLUsers take the accounts over", async () => {
  const { cluster, first, admitted } = await startCopy("restore", { path: paths.backup }, 2);
  expect(admitted).toEqual([]);
  expect(await listLocked(first)).toEqual(["api", "cdc", "dropped", "gone", "legacy", "report"]);
  const { username, password } = TEST_MYSQL_ACCOUNTS.app;
  expect(await query(first.host, `${username}:${password}`, "SELECT total FROM app.totals")).toBe("7");

  copyController = new LoopbackAccountsController(cluster);
  const api = await declare(copyController, "api-copy", { name: "api", grants: READ_APP });
  await declare(copyController, "cdc", { grants: [{ scope: "*.*", preset: "cdc" }] });
  expect(await query(first.host, api, "SELECT id FROM app.orders")).toBe(7);
  expect(await query(first.host, api, "DELETE FROM app.orders")).toBe("ER_TABLEACCESS_DENIED_ERROR");
  expect(await first.sql("SELECT account_locked locked FROM mysql.user WHERE user = 'porpoise:cdc'")).toEqual(
    [{ locked: "N" }],
  );
  await first.sql("ALTER USER report ACCOUNT UNLOCK");
  expect(await query(first.host, "report:Report-1", "SELECT id FROM app.orders")).toBe(7);
  await expect.poll(() => listLocked(first), { timeout: LIMIT_MS }).toEqual(["dropped", "gone", "legacy"]);

  // A restart locks nothing again, and a later lock is not the restore's.
  await first.sql("ALTER USER report ACCOUNT LOCK");
  const next = await crashPrimary(cluster, first, LIMIT_MS);
  expect(await listLocked(next)).toEqual(["dropped", "gone", "legacy"]);
  for (const { host } of cluster.instances)
    expect([await query(host, api), await listAdmitted(host)]).toEqual(["admitted", []]);
}, 600_000);

test.each([
  ["dump", "restore", () => ({ path: paths.dump })],
  ["snapshot", "adopt", () => ({ snapshot: "taken", options: {} })],
])(
  "a restored %s admits no copied login, and only accounts made in SQL keep a password",
  async (_, command, request) => {
    const { first, admitted } = await startCopy(command, request());
    expect(admitted).toEqual([]);
    await unlockSqlAccounts(first);
    await first.sql("ALTER USER api, gone, cdc ACCOUNT UNLOCK");
    expect(await listAdmitted(first.host)).toEqual(["report:Report-1", "dropped:Dropped-1"]);
  },
  600_000,
);

test.each([
  ["recovery to the latest transaction", "restore", () => ({ path: paths.backup, to: { latest: true } })],
  ["clone", "clone", prepareBackup],
])(
  "a %s admits only the accounts that the source still has and that were made in SQL",
  async (_, command, request) => {
    const { first, admitted } = await startCopy(command, request());
    expect(admitted).toEqual(["report:Report-1"]);
    expect(await listLocked(first)).toEqual(["api", "cdc", "gone", "late", "legacy"]);
  },
  600_000,
);

/** Starts a replica cluster on the backup, without its link. */
async function startReplicaCluster(members: number, { isFar = false, delayMs = 0 } = {}) {
  const data = mkdtempSync(join(source.directory, "volume-"));
  const request = { store: getDirectoryStore(source), path: paths.backup, data, follows: true };
  await runJob("restore", prepareRestoreJobConfig(source, request));
  const sites = new TwoSiteHarness(COPY_SUBNET - 1);
  onTestFinished(() => sites.stopLink("b"));
  const site = {
    ...sites.getSourceSettings("b"),
    clusterId: source.intent.clusterId,
    begins: true,
    isFar,
    delayMs,
  };
  const clusterId = SITE_CLUSTER_IDS.b;
  const cluster = await startRelaxedCluster({
    subnet: COPY_SUBNET,
    members,
    restoredVolume: data,
    clusterId,
    site,
  });
  copy = cluster;
  Object.assign(sites.clusters, { a: source, b: cluster });
  await initialiseCluster(cluster, LIMIT_MS);
  const listAdmittedByMember = () => Promise.all(cluster.instances.map(({ host }) => listAdmitted(host)));
  return { sites, listAdmittedByMember };
}

test("a replica cluster admits no login of its backup on any member, until it has caught up", async () => {
  await runAsAgent(
    primary,
    "ALTER USER report IDENTIFIED BY 'Report-2'",
    // The replica cluster has already revoked these, which must not stop its replication.
    "REVOKE SUPER, CONNECTION_ADMIN ON *.* FROM administrators",
  );
  logins.push("report:Report-2");
  const { sites, listAdmittedByMember } = await startReplicaCluster(2);
  expect(await listAdmittedByMember()).toEqual([[], []]);
  await sites.link("b");
  const admitted = new Set<string>();
  const isOpen = async () => {
    const members = await listAdmittedByMember();
    for (const login of members.flat()) admitted.add(login);
    return members.every((one) => one.includes("report:Report-2"));
  };
  await waitUntil("both members to admit the current password", isOpen, LIMIT_MS);
  expect(admitted).not.toContain("report:Report-1");
}, 600_000);

test("a delayed replica cluster admits clients after its delay, although its source keeps writing", async () => {
  const delayMs = 8_000;
  const { sites, listAdmittedByMember } = await startReplicaCluster(1, { delayMs });
  const leader = await sites.leader("b");
  const write = () => primary.sql("INSERT INTO app.orders SELECT MAX(id) + 1 FROM app.orders");
  await write();
  const writtenAt = performance.now();
  await sites.link("b");
  expect((await leader.status()).hasCopiedAccounts).toBe(true);
  const isOpen = async () => {
    await write();
    return (await listAdmittedByMember()).flat().length > 0;
  };
  await waitUntil("the replica cluster to admit clients", isOpen, 60_000);
  // MySQL measures the delay in whole seconds.
  expect(performance.now() - writtenAt).toBeGreaterThan(delayMs - 2_000);
  await expect
    .poll(async () => (await leader.status()).hasCopiedAccounts, { timeout: 10_000 })
    .toBeUndefined();
}, 600_000);

test("a replica cluster that is promoted before it has caught up admits clients only when root allows it", async () => {
  const { sites, listAdmittedByMember } = await startReplicaCluster(1);
  const epoch = (await sites.waitForStatus("b", () => true)).epoch + 1;
  const promote = () => sites.createSiteClient("b").order({ do: WRITER_ACTION.forcePromotion, epoch });
  await sites.waitForStatus("b", ({ phase }) => phase === SITE_PHASE.writer, promote);
  expect(await listAdmittedByMember()).toEqual([[]]);
  const { username: user, password } = TEST_MYSQL_ACCOUNTS.root;
  const root = await openConnection({
    ...getAgentLogin((await sites.leader("b")).directory),
    user,
    password,
  });
  await runAndClose(root, ["DELETE FROM porpoise.account WHERE name = 'copied accounts'"]);
  await expect
    .poll(async () => (await listAdmittedByMember()).flat(), { timeout: 30_000 })
    .toContain("report:Report-1");
}, 600_000);

// This test comes last, because it leaves the source read-only.
test("a remote replica cluster admits its source's link at once, and clients after a planned promotion", async () => {
  const { sites, listAdmittedByMember } = await startReplicaCluster(1, { isFar: true });
  const { host } = await sites.leader("b");
  const { username, password } = deriveLinkLogin(TEST_MYSQL_ACCOUNTS.system.password);
  await expect
    .poll(() => query(host, `${username}:${password}`, "SELECT COUNT(*) FROM porpoise.site"), {
      timeout: 30_000,
    })
    .toBe(1);
  expect(await listAdmittedByMember()).toEqual([[]]);
  await sites.link("b");
  await sites.switchOverTo("b");
  expect((await listAdmittedByMember()).flat()).not.toEqual([]);
}, 600_000);
