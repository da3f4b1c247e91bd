/**
 * Tests a single-database restore driven by the controller against a real member, including its account, Jobs
 * and conclusion. Only Kubernetes is simulated: it stores the objects and runs the Jobs.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { WantedAccounts } from "../../../api/wire/users";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { DeclaredObjects } from "../../../capabilities/users/loop";
import { createTestReconcilers } from "../../../testkit/controller/reconcilers";
import type { KubeObject, Secret } from "../../../kube/objects";
import { sample } from "../../../testkit/controller/fakes";
import { PlayedRestores } from "../../../testkit/controller/playedRestores";
import { backupConfig, restoreConfig, startJob } from "../../../testkit/process/backupJob";
import { Cluster, PORTS } from "../../../testkit/process/cluster";
import { controllerAgents } from "../../../testkit/process/controllerAgents";
import { PATIENT } from "../../../testkit/process/options";
import { sleep } from "../../../testkit/waits";
import { validateDatabase } from "../../../webhooks/mysqldatabase/admission";
import { validateUser } from "../../../webhooks/mysqluser/admission";
import { clientPrograms } from "../../dumps/clients";
import { prepareTable } from "../writers";

/** Shorter than the test timeout, so that a failure reports what it was waiting for. */
const PATIENCE_MS = 570_000;

let cluster: Cluster;
let w: PlayedRestores;
let declared: DeclaredObjects;
let path = "";
const store = () => ({ kind: "directory", path: join(cluster.directory, "store") }) as const;
const member = () => cluster.instance("shop-0");
const rows = async (): Promise<string> =>
  (await member().sql("SELECT id FROM app.sales ORDER BY id")).map(({ id }) => String(id)).join();

async function write(...statements: readonly string[]): Promise<void> {
  const app = await member().connect();
  for (const sql of statements) await app.query(sql);
  app.destroy();
}

beforeAll(async () => {
  cluster = await Cluster.start({ net: 199, template: true, members: 1, ...PATIENT });
  const primary = await cluster.settled({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster); // Also waits for the application account.
  await write("CREATE TABLE app.sales (id INT PRIMARY KEY)", "INSERT INTO app.sales VALUES (1), (2), (3)");
  const config = backupConfig(cluster, primary, { store: store(), uid: "11111111" });
  ({ path } = config);
  expect((await startJob(cluster.directory, "backup", config).ended).code).toBe(0);
  await write("INSERT INTO app.sales VALUES (4), (5)", "DELETE FROM app.sales WHERE id < 4");
  w = new PlayedRestores();
  const accounts = async (method: "GET" | "PUT", wanted?: WantedAccounts): Promise<AccountsReport> =>
    JSON.parse((await member().ask(method, "/v1/accounts", wanted)).body) as AccountsReport;
  declared = new DeclaredObjects({
    kube: w.kube,
    agents: {
      accounts: () => accounts("GET"),
      putAccounts: (_, __, wanted) => accounts("PUT", wanted),
      putPasswords: () => Promise.resolve({ since: "", known: 0 }),
    },
    settings: { clusterDomain: "cluster.local" },
    rules: { user: validateUser, database: validateDatabase },
    readCluster: (namespace, name) =>
      Promise.resolve(w.kube.find<MySQLCluster & KubeObject>(`MySQLCluster ${namespace}/${name}`)),
    now: () => new Date(),
  });
  const restores = { open: w.restores, rules: () => [] };
  const reconcilers = createTestReconcilers({ restores, places: declared.places });
  w.ports = { ...w.ports, agents: controllerAgents(cluster), reconcilers };
  const spec = {
    instances: 1,
    failover: { heartbeat: "200ms", electionTimeout: "4s" },
    backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
  };
  const made = sample(spec, { creationTimestamp: new Date().toISOString() });
  const { clusterId } = cluster.intent;
  const noted = { [ANNOTATION.clusterId]: clusterId, [ANNOTATION.initialised]: "true" };
  const annotations = { ...made.metadata.annotations, ...noted };
  w.kube.put({ ...made, metadata: { ...made.metadata, annotations } });
  await run();
  w.kubernetes();
});
afterAll(async () => {
  await declared?.stop();
  await cluster.close();
});

async function run(): Promise<void> {
  w.nowMs = Date.now() - 1_000; // Each reconcile advances the clock by a second.
  await w.run().catch((error: unknown) => console.log(`reconcile failed: ${String(error)}`));
  // Simulate watch events, because MySQLUser resources have their own queue.
  const users = w.kube.all("MySQLUser");
  for (const user of known.filter(
    (one) => !users.some(({ metadata }) => metadata.name === one.metadata.name),
  ))
    declared.gone(user);
  for (const user of users) declared.note(user);
  known = users;
}
let known: readonly KubeObject[] = [];

/** Writes the Secret as a pod would mount it, with the member's address in place of the Service. */
function mountLogin(secretName: string): string {
  const folder = join(cluster.directory, secretName);
  mkdirSync(folder, { recursive: true });
  const { data = {} } = w.kube.find<Secret>(`Secret retail/${secretName}`) ?? {};
  const authority = readFileSync(join(cluster.directory, "agent-tls/ca.crt"), "utf8");
  const here = { host: member().host, port: String(PORTS.mysql), "ca.crt": authority };
  for (const [key, value] of Object.entries({ ...data }))
    writeFileSync(join(folder, key), Buffer.from(value, "base64"));
  for (const [key, value] of Object.entries(here)) writeFileSync(join(folder, key), value);
  return folder;
}

/** Runs the Jobs as Kubernetes would. */
async function runJobs(): Promise<void> {
  w.startJobs();
  for (const job of w.jobs()) {
    const { volumes = [], containers = [] } = job.spec?.template.spec ?? {};
    const login = mountLogin(volumes.find(({ name }) => name === "login")?.secret?.secretName ?? "");
    const command = containers[0]?.command?.at(-2) ?? "";
    const told = { ...w.configOf(job), login, clients: await clientPrograms() };
    const data = join(cluster.directory, "scratch-databases");
    const config = command === "exchange" ? told : restoreConfig(cluster, { ...told, store: store(), data });
    const { code, result } = await startJob(cluster.directory, command, config).ended;
    w.end(job.metadata.name, result, code ?? 1);
  }
}

async function reaches(phase: string): Promise<void> {
  const until = Date.now() + PATIENCE_MS;
  let told = "";
  while (w.stored("back").status?.phase !== phase) {
    if (Date.now() > until || /^Failed/.test(told))
      throw new Error(
        [`the restore did not reach phase ${phase}: ${told}`, ...(await cluster.logTails(30))].join("\n"),
      );
    await run();
    if (w.told("back") !== told) console.log((told = w.told("back")));
    await runJobs();
    await sleep(500);
  }
}

test("a MySQLRestore restores one database and can be reverted", async () => {
  w.restore("back", { path, databases: ["app"] });
  await reaches("AwaitingConclusion");
  expect(await rows()).toBe("1,2,3");
  w.changeRestore("back", { conclude: "revert" });
  await reaches("Reverted");
  expect(await rows()).toBe("4,5");
  expect(w.kube.all("MySQLUser")).toEqual([]);
});
