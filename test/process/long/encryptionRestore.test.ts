/**
 * Tests point-in-time recovery and a reverted in-place restore of an encrypted cluster. Neither the store nor
 * a volume may contain plain text.
 */
import { writeFileSync } from "node:fs";
import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { scanFile } from "../../../agent/binlog/scan";
import { containsGtid, parseGtidSet } from "../../../api/mysql/gtid";
import { KeyringKeeper } from "../../../keyring/keeper";
import { Service } from "../../../testkit/applications/service";
import { Archive } from "../../../testkit/process/archiveJob";
import { backupConfig, encryptionOf, restoreConfig, startJob } from "../../../testkit/process/backupJob";
import { ACCOUNTS, Cluster, PORTS, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { executed } from "../checksums";
import { closedBy } from "../closedBy";
import { DataExchange } from "../dataExchange";
import { textIn } from "../textIn";
import { prepareTable, Writer } from "../writers";

const [FIRST, SECOND] = ["first key, long enough", "second key, long enough"];
const LONG_MS = 300_000;
/** A marker in every row that must not appear in any file. */
const TEXT = "known-text-0123456789";

let cluster: Cluster;
let service: Service;
let archive: Archive;
let chosen: Instance;
/** The backup's path in the store. */
let path = "";
let key = "";
const store = () => ({ kind: "directory", path: join(cluster.directory, "store") }) as const;

beforeAll(async () => {
  cluster = await Cluster.start({ ...PATIENT, net: 212, template: true, members: 2, encryptionKey: FIRST });
  chosen = await cluster.settled({ limitMs: LONG_MS });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  service = await Service.open(async () => {
    const endpoint = await cluster.endpoint();
    return endpoint && { host: endpoint.ip, port: PORTS.mysql };
  });
  key = join(cluster.directory, "key");
  writeFileSync(key, "0123456789abcdef".repeat(4));
  await write("early");
  const encryption = encryptionOf(cluster, "backup");
  const config = backupConfig(cluster, chosen, { store: store(), uid: "11111111", key, encryption });
  expect(await startJob(cluster.directory, "backup", config).ended).toMatchObject({ code: 0 });
  ({ path } = config);
  archive = Archive.start({
    directory: join(cluster.directory, "archive"),
    home: cluster.directory,
    port: service.port,
    key,
    clusterId: cluster.intent.clusterId,
    password: ACCOUNTS.system.password,
    tls: join(cluster.directory, "agent-tls"),
  });
}, 600_000);
afterAll(async () => {
  await archive?.kill();
  service?.close();
  await cluster?.close();
});

/** Writes rows with the label and returns their number. */
async function write(label: string): Promise<number> {
  const writer = new Writer(cluster, `${TEXT}-${label}`);
  await waitUntil("some rows", () => writer.acks.length > 50, 120_000);
  await writer.stop();
  return writer.acks.length;
}

const labels = ["early", "later", "last"] as const;

const rowsOf = async (instance: Instance): Promise<number[]> => {
  const count = (label: string): string => `SUM(id LIKE '${TEXT}-${label}-%') ${label}`;
  const [row = {}] = await instance.sql(`SELECT ${labels.map(count).join(", ")} FROM app.ids`);
  return labels.map((label) => Number(row[label]));
};

let written: number[] = [];
let exchange: DataExchange;

test("point-in-time recovery of an encrypted cluster restores exactly the rows before the target", async () => {
  const early = (await rowsOf(chosen))[0] ?? 0;
  const later = await write("later");
  const [row] = await chosen.sql("SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  written = [early, later, await write("last")];
  const last = parseGtidSet(await executed(chosen));
  const isArchived = (): boolean => containsGtid(parseGtidSet(archive.reached?.gtids ?? ""), last);
  await waitUntil("all is archived", isArchived, 120_000);
  expect(await textIn(store().path, TEXT)).toEqual([]);

  const data = join(cluster.directory, "volume");
  const config = restoreConfig(cluster, {
    store: store(),
    path: cluster.intent.clusterId,
    data,
    key,
    to: { time: String(row?.["at"]) },
    encryption: encryptionOf(cluster, "restore"),
  });
  const { result } = await startJob(cluster.directory, "restore", config).ended;
  expect(result).toMatchObject({ restoredTo: expect.stringMatching(/Z$/) });
  expect(await textIn(data, TEXT)).toEqual([]);
  const clusterId = "7d3c1a52-0000-4000-8000-000000000213";
  const restored = await Cluster.start({
    ...PATIENT,
    net: 213,
    template: true,
    members: 1,
    restored: data,
    clusterId,
    encryptionKey: FIRST,
  });
  try {
    const founder = await restored.settled({ limitMs: LONG_MS });
    expect(await rowsOf(founder)).toEqual([early, later, 0]);
  } finally {
    await restored.close();
  }
});

/** Checks whether the active data directory's keyring can decrypt the binary log. */
async function opens(log: string): Promise<boolean> {
  const encryption = encryptionOf(cluster, "nobody");
  const datadir = join(chosen.directory, "data/mysql");
  const keys = await new KeyringKeeper({ datadir, command: [], encryption }).logKeys();
  return scanFile(log, () => true, keys).then(
    () => true,
    () => false,
  );
}

/** Runs the Job that stages the backup alongside the active data. */
const prepare = () => {
  const data = join(chosen.directory, "data");
  const encryption = encryptionOf(cluster, "beside");
  const config = restoreConfig(cluster, { store: store(), path, data, key, beside: true, encryption });
  return startJob(cluster.directory, "restore", config).ended;
};

test("an in-place restore can be reverted after the key was replaced and the old key deleted", async () => {
  exchange = new DataExchange(cluster, chosen);
  const data = join(chosen.directory, "data");
  expect(await prepare()).toMatchObject({ code: 0 });
  const log = join(cluster.directory, "binlog.before");
  await copyFile(join(data, "mysql/binlog.000001"), log);
  await exchange.swap("prepared");
  await cluster.settled({ limitMs: LONG_MS });
  for (const instance of cluster.instances) expect(await rowsOf(instance)).toEqual([written[0], 0, 0]);
  expect(await textIn(data, TEXT)).toEqual([]);
  // Earlier logs, such as those in discarded/, must stay readable.
  expect(await opens(log)).toBe(true);

  const before = await closedBy(chosen);
  await cluster.writeKey({ current: SECOND, former: FIRST });
  for (const instance of cluster.instances)
    await waitUntil("the new key", async () => (await closedBy(instance)) !== before);
  await cluster.writeKey({ current: SECOND });

  await exchange.swap("former");
  await cluster.settled({ limitMs: LONG_MS });
  for (const instance of cluster.instances) expect(await rowsOf(instance)).toEqual(written);
});

test("restores an older backup in place with the previous key, and restarts after the restore is accepted", async () => {
  const closed =
    /^key key of Secret shop-keyring cannot decrypt .*, which was encrypted with a different key\. Add that key/;
  expect((await prepare()).result).toEqual({ error: expect.stringMatching(closed) });
  await cluster.writeKey({ current: SECOND, former: FIRST });
  expect(await prepare()).toMatchObject({ code: 0 });
  await cluster.writeKey({ current: SECOND });
  await exchange.swap("prepared");
  expect(await exchange.ask({ step: "discard", what: "former" })).toMatchObject({ status: 200 });
  await chosen.end();
  await rm(chosen.memory, { recursive: true });
  await chosen.start();
  await cluster.settled({ limitMs: LONG_MS });
  for (const instance of cluster.instances) expect(await rowsOf(instance)).toEqual([written[0], 0, 0]);
});
