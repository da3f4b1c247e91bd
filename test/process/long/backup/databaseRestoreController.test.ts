/**
 * Tests a single-database restore driven by the controller against a real member, including its account, Jobs
 * and conclusion. Only Kubernetes is simulated: it stores the objects and runs the Jobs.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { AccountsReport } from "../../../../api/wire/accountsReport";
import type { DesiredAccounts } from "../../../../api/wire/users";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { AccountController } from "../../../../capabilities/accounts/users/accountController";
import { createTestReconcilers } from "../../../kit/controller/reconcilers";
import type { KubeObject, Secret } from "../../../../lib/kube/objects";
import { buildSampleCluster } from "../../../kit/controller/fakes";
import { RestoreTestHarness } from "../../../kit/controller/restoreHarness";
import {
  getDirectoryStore,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, LOOPBACK_PORTS } from "../../../kit/process/cluster";
import { createLoopbackAgentClient } from "../../../kit/process/controllerAgents";
import { sleep, waitUntil } from "../../../kit/waits";
import { validateDatabase } from "../../../../webhooks/mysqldatabase/admission";
import { validateUser } from "../../../../webhooks/mysqluser/admission";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";
import { runAsApplication } from "../../../kit/loopback/sessions";
import { takeTestBackup } from "../../../kit/backup/jobAssertions";

/** Shorter than the test timeout, so that a failure reports what it was waiting for. */
const TIMEOUT_MS = 570_000;

let cluster: LoopbackCluster;
let harness: RestoreTestHarness;
let declared: AccountController;
let path = "";
const store = () => getDirectoryStore(cluster);
const member = () => cluster.instance("shop-0");
const rows = async (): Promise<string> =>
  (await member().sql("SELECT id FROM app.sales ORDER BY id")).map(({ id }) => String(id)).join();

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 199, members: 1 });
  const primary = await initialiseForWriters(cluster, 300_000);
  await runAsApplication(
    member(),
    "CREATE TABLE app.sales (id INT PRIMARY KEY)",
    "INSERT INTO app.sales VALUES (1), (2), (3)",
  );
  path = await takeTestBackup(cluster, primary);
  await runAsApplication(
    member(),
    "INSERT INTO app.sales VALUES (4), (5)",
    "DELETE FROM app.sales WHERE id < 4",
  );
  harness = new RestoreTestHarness();
  const accounts = async (method: "GET" | "PUT", desired?: DesiredAccounts): Promise<AccountsReport> =>
    JSON.parse((await member().requestAgent(method, "/v1/accounts", desired)).body) as AccountsReport;
  declared = new AccountController({
    kube: harness.kube,
    agents: {
      accounts: () => accounts("GET"),
      putAccounts: (_, __, desired) => accounts("PUT", desired),
      inspectAccounts: createLoopbackAgentClient(cluster).inspectAccounts,
      putPasswords: () => Promise.resolve({ since: "", known: 0 }),
    },
    settings: { clusterDomain: "cluster.local" },
    validators: { user: validateUser, database: validateDatabase },
    readCluster: (namespace, name) =>
      Promise.resolve(harness.kube.find<MySQLCluster & KubeObject>(`MySQLCluster ${namespace}/${name}`)),
    now: () => new Date(),
  });
  const restores = { openRecords: harness.openRestores, validate: () => [] };
  const reconcilers = createTestReconcilers({ restores, accountRegistry: declared.clusterRegistry });
  harness.dependencies = { ...harness.dependencies, agents: createLoopbackAgentClient(cluster), reconcilers };
  const spec = {
    instances: 1,
    failover: { heartbeat: "200ms", electionTimeout: "4s" },
    backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
  };
  const resource = buildSampleCluster(spec, { creationTimestamp: new Date().toISOString() });
  const { clusterId } = cluster.intent;
  const clusterAnnotations = { [ANNOTATION.clusterId]: clusterId, [ANNOTATION.initialised]: "true" };
  const annotations = { ...resource.metadata.annotations, ...clusterAnnotations };
  harness.kube.put({ ...resource, metadata: { ...resource.metadata, annotations } });
  await reconcile();
  harness.syncStatefulSets();
});
afterAll(async () => {
  await declared?.stop();
  await cluster.close();
});

async function reconcile(): Promise<void> {
  harness.nowMs = Date.now() - 1_000; // Each reconcile advances the clock by a second.
  await harness.reconcile().catch((error: unknown) => console.log(`reconcile failed: ${String(error)}`));
  // Simulate watch events, because MySQLUser resources have their own queue.
  const users = harness.kube.all("MySQLUser");
  for (const user of known.filter(
    (one) => !users.some(({ metadata }) => metadata.name === one.metadata.name),
  ))
    declared.onDeleted(user);
  for (const user of users) declared.onChanged(user);
  known = users;
}
let known: readonly KubeObject[] = [];

/** Writes the Secret as a pod would mount it, with the member's address in place of the Service. */
function mountLogin(secretName: string): string {
  const folder = join(cluster.directory, secretName);
  mkdirSync(folder, { recursive: true });
  const { data = {} } = harness.kube.find<Secret>(`Secret retail/${secretName}`) ?? {};
  const authority = readFileSync(join(cluster.directory, "agent-tls/ca.crt"), "utf8");
  const endpoint = { host: member().host, port: String(LOOPBACK_PORTS.mysql), "ca.crt": authority };
  for (const [key, value] of Object.entries({ ...data }))
    writeFileSync(join(folder, key), Buffer.from(value, "base64"));
  for (const [key, value] of Object.entries(endpoint)) writeFileSync(join(folder, key), value);
  return folder;
}

/** Runs the Jobs as Kubernetes would. */
async function runJobs(): Promise<void> {
  harness.startJobs();
  for (const job of harness.jobs()) {
    const { volumes = [], containers = [] } = job.spec?.template.spec ?? {};
    const login = mountLogin(volumes.find(({ name }) => name === "login")?.secret?.secretName ?? "");
    const command = containers[0]?.command?.at(-2) ?? "";
    const jobConfig = { ...harness.getJobConfig(job), login, clients: await resolveMysqlClientCommands() };
    const data = join(cluster.directory, "scratch-databases");
    const config =
      command === "exchange"
        ? jobConfig
        : prepareRestoreJobConfig(cluster, { ...jobConfig, store: store(), data });
    const { code, result } = await startBackupJobProcess(cluster.directory, command, config).exit;
    harness.finishJob(job.metadata.name, result, code ?? 1);
  }
}

async function waitForPhase(phase: string): Promise<void> {
  const until = Date.now() + TIMEOUT_MS;
  let statusText = "";
  while (harness.getRestore("back").status?.phase !== phase) {
    if (Date.now() > until || /^Failed/.test(statusText))
      throw new Error(
        [`the restore did not reach phase ${phase}: ${statusText}`, ...(await cluster.logTails(30))].join(
          "\n",
        ),
      );
    await reconcile();
    if (harness.describeRestore("back") !== statusText)
      console.log((statusText = harness.describeRestore("back")));
    await runJobs();
    await sleep(500);
  }
}

test("a MySQLRestore restores one database and can be reverted", async () => {
  harness.createRestore("back", { path, databases: ["app"] });
  await waitForPhase("AwaitingConclusion");
  expect(await rows()).toBe("1,2,3");
  harness.changeRestore("back", { conclude: "revert" });
  await waitForPhase("Reverted");
  expect(await rows()).toBe("4,5");
  // The MySQLUser keeps its finalizer until the account controller has dropped the account.
  await waitUntil("the restore's MySQLUser to be deleted", async () => {
    await reconcile();
    return harness.kube.all("MySQLUser").length === 0;
  });
  expect(await member().sql("SELECT user FROM mysql.user WHERE user LIKE 'restore-%'")).toEqual([]);
});
