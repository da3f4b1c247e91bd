/** A cluster that starts on copies of another's volumes and objects, as from Velero, locks their accounts once. */
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { formatCopyLine } from "../../../../api/plan/copiedAccounts";
import { readLockedAccounts } from "../../../kit/backup/copiedAccounts";
import { testInNamespace } from "../../../kit/faults/namespaces";
import { runAsAgent } from "../../../kit/loopback/sessions";
import { crashPrimary, initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import {
  LOOPBACK_PORTS,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { startGroupCluster } from "../../../kit/process/groupCluster";
import { openConnection } from "../../../kit/process/query";
import { TwoSiteHarness } from "../../../kit/process/twoSites";
import { sleep, waitUntil } from "../../../kit/waits";

const LIMIT_MS = 200_000;
const APP = `${TEST_MYSQL_ACCOUNTS.app.username}:${TEST_MYSQL_ACCOUNTS.app.password}`;

function logIn({ host }: LoopbackInstance, login: string) {
  const [user, password] = login.split(":");
  const ssl = { rejectUnauthorized: false };
  return openConnection({ host, port: LOOPBACK_PORTS.mysql, user, password, ssl });
}

async function isAdmitted(member: LoopbackInstance, login: string): Promise<boolean> {
  try {
    const connection = await logIn(member, login);
    await connection.query("SELECT 1").finally(() => connection.destroy());
    return true;
  } catch {
    return false;
  }
}

/** Returns the logins that any member admits. */
async function listAdmitted({ instances }: LoopbackCluster, logins: readonly string[]): Promise<string[]> {
  const admitted = new Set<string>();
  for (const login of logins)
    for (const member of instances) if (await isAdmitted(member, login)) admitted.add(login);
  return [...admitted];
}

const waitForLogin = async ({ instances }: LoopbackCluster, login: string): Promise<void> => {
  for (const member of instances)
    await waitUntil(`${member.name} to admit ${login}`, () => isAdmitted(member, login), LIMIT_MS);
};

/** To its members, a copy differs from the original only by this line. Returns the logins admitted until `opened`. */
async function restartAsCopy(
  cluster: LoopbackCluster,
  logins: readonly string[],
  opened: () => Promise<unknown>,
): Promise<string[]> {
  await Promise.all(cluster.instances.map((member) => member.kill()));
  appendFileSync(join(cluster.directory, "config", "my.cnf"), formatCopyLine("first-copy"));
  await Promise.all(cluster.instances.map((member) => member.start()));
  let isOpening = true;
  const opening = opened().finally(() => (isOpening = false));
  const admitted: string[] = [];
  for (; isOpening; await sleep(50)) admitted.push(...(await listAdmitted(cluster, logins)));
  await opening;
  return [...new Set([...admitted, ...(await listAdmitted(cluster, logins))])];
}

const listLocked = async (member: LoopbackInstance): Promise<string[]> =>
  (await readLockedAccounts(member)).map(({ user }) => user);

async function checkCopy(cluster: LoopbackCluster, original: LoopbackInstance): Promise<void> {
  await original.waitForApplicationLogin();
  const controller = new LoopbackAccountsController(cluster);
  onTestFinished(() => controller.close());
  const declare = async (name: string): Promise<string> => {
    controller.applyUser(name, { grants: [{ scope: "app.*", preset: "readOnly" }] });
    await controller.waitUntilReady("MySQLUser", name);
    return `${name}:${controller.readSecret(`${name}-mysql`)?.["password"]}`;
  };
  const api = await declare("api");
  await runAsAgent(
    original,
    `CREATE USER gone IDENTIFIED BY 'Gone-1' ATTRIBUTE '{"porpoise": "retail/gone"}'`,
    "CREATE USER admin IDENTIFIED BY 'Admin-1'",
    "GRANT CONNECTION_ADMIN ON *.* TO admin",
  );
  await waitForLogin(cluster, "admin:Admin-1");
  // This member's volume is older, so it learns of the last account only after it has started as a copy.
  await cluster.instances.find((member) => member !== original)?.terminate(LIMIT_MS);
  await runAsAgent(original, "CREATE USER late IDENTIFIED BY 'Late-1'");

  const copied = ["gone:Gone-1", "admin:Admin-1", "late:Late-1"];
  expect(await restartAsCopy(cluster, copied, () => waitForLogin(cluster, APP))).toEqual([]);
  await waitForLogin(cluster, api);
  const primary = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  await expect.poll(() => listLocked(primary), { timeout: 30_000 }).toEqual(["admin", "gone", "late"]);

  await primary.sql("ALTER USER late ACCOUNT UNLOCK");
  const next = await crashPrimary(cluster, primary, LIMIT_MS);
  for (const login of [APP, api, "late:Late-1"]) await waitForLogin(cluster, login);
  expect(await listLocked(next)).toEqual(["admin", "gone"]);
  expect(await listAdmitted(cluster, copied)).toEqual(["late:Late-1"]);
}

test("a copy locks its accounts once, on members with volumes of different ages", async () => {
  const cluster = await startRelaxedCluster({ subnet: 190 });
  onTestFinished(() => cluster.close());
  await checkCopy(cluster, await initialiseCluster(cluster, LIMIT_MS));
});

test("a copy that is recognised while it runs ends the sessions of the copied accounts", async () => {
  const cluster = await startRelaxedCluster({ subnet: 190 });
  onTestFinished(() => cluster.close());
  const primary = await initialiseCluster(cluster, LIMIT_MS);
  await primary.waitForApplicationLogin();
  await runAsAgent(primary, "CREATE USER gone IDENTIFIED BY 'Gone-1'");
  await waitForLogin(cluster, "gone:Gone-1");
  const sessions = await Promise.all(cluster.instances.map((member) => logIn(member, "gone:Gone-1")));
  for (const session of sessions) session.on("error", () => undefined);
  onTestFinished(() => sessions.forEach((session) => session.destroy()));

  appendFileSync(join(cluster.directory, "config", "my.cnf"), formatCopyLine("first-copy"));
  await expect.poll(() => listLocked(primary), { timeout: 30_000 }).toEqual(["gone"]);
  const countOpen = async (): Promise<number> =>
    (await Promise.allSettled(sessions.map((session) => session.query("SELECT 1")))).filter(
      ({ status }) => status === "fulfilled",
    ).length;
  await expect.poll(countOpen, { timeout: 15_000 }).toBe(0);
  await waitForLogin(cluster, APP);
});

testInNamespace("a copy of a group locks its accounts once", async () => {
  const { cluster, primary } = await startGroupCluster();
  await checkCopy(cluster, primary);
});

test("a copy of a replica cluster locks nothing, and admits no login until it has caught up", async () => {
  const sites = new TwoSiteHarness(192);
  onTestFinished(() => sites.close());
  await sites.start({ a: 1, b: 1 });
  const [source, copy] = [await sites.leader("a"), sites.clusters.b];
  await runAsAgent(source, "CREATE USER report IDENTIFIED BY 'Report-1'");
  await waitForLogin(copy, "report:Report-1");
  await sites.stopLink("b");
  await runAsAgent(source, "ALTER USER report IDENTIFIED BY 'Report-2'");
  const admitted = await restartAsCopy(copy, ["report:Report-1"], async () => {
    await copy.waitForPrimary({ limitMs: LIMIT_MS });
    await sites.link("b");
    await waitForLogin(copy, "report:Report-2");
  });
  expect(admitted).toEqual([]);

  // The locks of a copied source reach a replica cluster like any other change.
  await restartAsCopy(sites.clusters.a, [], () => waitForLogin(sites.clusters.a, APP));
  await runAsAgent(await sites.leader("a"), "CREATE USER later IDENTIFIED BY 'Later-1'");
  await waitForLogin(copy, "later:Later-1");
  expect(await listAdmitted(copy, [APP, "report:Report-2"])).toEqual([APP]);
});
