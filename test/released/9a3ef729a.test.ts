/** The encrypted store and the restored volume that release 0.7.0 wrote open with the current code. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { hashMysqlPassword } from "../../api/mysql/passwordHash";
import type { ClusterIntent } from "../../api/wire/intent";
import { bundlePodPrograms } from "../../scripts/images/bundle";
import { createByteRateLimiter } from "../../workloads/job/rateLimiter";
import { addFormerKeys } from "../../workloads/repository/archive/formerKeys";
import { findBackupToRestore } from "../../workloads/restore/chooseBackup";
import { authenticateManifest, readBackupKeys } from "../../workloads/repository/catalog/backupKeys";
import { openIndexedBackup } from "../../workloads/repository/transfer/indexedBackup";
import { openBackupStore } from "../../workloads/store/open";
import { prepareRestoreJobConfig, startBackupJobProcess } from "../kit/backup/backupJob";
import { expectJobSuccess } from "../kit/backup/jobAssertions";
import { buildTestUser } from "../kit/desiredUser";
import { startRelaxedCluster } from "../kit/loopback/steps";
import { LOOPBACK_PORTS } from "../kit/process/cluster";
import { prepareMysqlPackage } from "../kit/process/mysqlPackage";
import { queryOnNewConnection } from "../kit/process/query";
import { waitUntil } from "../kit/waits";
import { ReleaseFixtures } from "./fixtures";
import { ReleasedMember } from "./member";

const CLUSTER_ID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const NOTES = ["été 東京 😀", "archived with the first key", "archived with the second key"];
const LIMIT_MS = 200_000;

const fixtures = new ReleaseFixtures("9a3ef729a");
const KEYS = fixtures.secret("shop-keys");
let directory = "";

beforeAll(async () => void (await bundlePodPrograms()));
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-released-"));
  return () => rmSync(directory, { recursive: true, force: true });
});

/** Returns the store, and the source of a backup key that is derived from a keyring with these keys. */
function mountStore(keys: Readonly<Record<string, string>>) {
  const secret = join(directory, "keyring");
  mkdirSync(secret);
  for (const [name, key] of Object.entries(keys)) writeFileSync(join(secret, name), key);
  const store = { kind: "directory", path: fixtures.unpack("store", join(directory, "store")) } as const;
  return { store, key: { secretName: "shop-keys", key: "key", secret } };
}

test("the newest key alone verifies the backup, whose block index yields a single table", async () => {
  const mounted = mountStore({ current: KEYS["current"] });
  const store = await openBackupStore(mounted.store);
  const keys = await addFormerKeys(store, CLUSTER_ID, await readBackupKeys(mounted));
  const stored = await findBackupToRestore(store, { path: CLUSTER_ID, key: mounted.key });
  const key = authenticateManifest(stored.path, stored.manifest, keys);
  const { signal } = new AbortController();
  const ignore = (): void => undefined;
  const progress = { startPhase: ignore, addBytes: ignore, setBytes: ignore };
  const throttle = createByteRateLimiter(undefined, signal);
  const backup = await openIndexedBackup(stored, { store, key, signal, progress, throttle });
  const datadir = join(directory, "table");
  await backup?.unpack(datadir, ({ name }) => name === "mine/entry.ibd");
  expect(readdirSync(join(datadir, "mine"))).toEqual(["entry.ibd"]);
  expect(statSync(join(datadir, "mine/entry.ibd")).size).toBeGreaterThan(0);
});

test("a new cluster has the rows of the backup and the archive, and a MySQLUser takes over its account", async () => {
  const { store, key } = mountStore(KEYS);
  const data = join(directory, "volume");
  const encryption = { ...key, folder: join(directory, "memory") };
  const config = prepareRestoreJobConfig(
    { directory, mysqlPackage: prepareMysqlPackage() },
    { store, key, encryption, data, path: CLUSTER_ID, to: { latest: true } },
  );
  await expectJobSuccess(startBackupJobProcess(directory, "restore", config));

  const clusterId = "7d3c1a52-0000-4000-8000-000000000184";
  const options = {
    subnet: 184,
    members: 1,
    clusterId,
    restoredVolume: data,
    encryptionKey: KEYS["current"],
  };
  const cluster = await startRelaxedCluster(options);
  onTestFinished(() => cluster.close());
  const primary = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  const password = "The password in the new cluster 1";
  const clerk = buildTestUser("clerk", {
    hashes: [hashMysqlPassword(password)],
    grants: [{ scope: "mine.*", privileges: ["SELECT"], grantOption: false }],
  });
  const accounts = { clusterId, revision: "1", users: [clerk], databases: [] };
  const declare = async () => (await primary.requestAgent("PUT", "/v1/accounts", accounts)).status === 200;
  await waitUntil("the agent to accept the accounts", declare, LIMIT_MS);
  const address = { host: primary.host, port: LOOPBACK_PORTS.mysql, ssl: { rejectUnauthorized: false } };
  const read = () =>
    queryOnNewConnection({ ...address, user: "clerk", password }, "SELECT note FROM mine.entry ORDER BY id");
  await expect.poll(read, { timeout: 60_000, interval: 200 }).toEqual(NOTES.map((note) => ({ note })));
});

test("a member keeps the event of a restore held until it is released", async () => {
  const options = { fixtures, directory, name: "shop", volume: "volume", host: "127.0.184.9" };
  const member = await ReleasedMember.start(options);
  onTestFinished(() => member.close());
  const { instance } = member;
  const poll = { timeout: 60_000, interval: 200 };
  await expect
    .poll(async () => (await instance.status()).heldEvents, poll)
    .toEqual([{ hold: "bootstrap", count: 1, examples: ["app.purge"] }]);
  const readOrders = () => instance.sql("SELECT id FROM app.orders");
  expect(await readOrders()).toEqual([{ id: 1 }]);

  const intent = JSON.parse(
    readFileSync(join(instance.directory, "data/agent/intent.json"), "utf8"),
  ) as ClusterIntent;
  const release = { ...intent, generation: intent.generation + 1, releasedHolds: ["bootstrap"] };
  expect((await instance.requestAgent("PUT", "/v1/intent", release)).status).toBe(200);
  await expect.poll(readOrders, poll).toEqual([]);
});
