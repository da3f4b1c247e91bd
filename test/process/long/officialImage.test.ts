/**
 * Runs supervisors, agents, mysqld and Jobs in a stand-in for the unmodified official MySQL image
 * (images/official.ts), with a read-only file system and the pods' user.
 */
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { containsGtid, parseGtidSet } from "../../../api/mysql/gtid";
import type { RestoreConfig } from "../../../api/wire/backups";
import { rootOf } from "../../../sandbox/images";
import { Archive } from "../../../testkit/process/archiveJob";
import { backupConfig, startJob, type Ended } from "../../../testkit/process/backupJob";
import { ACCOUNTS, Cluster } from "../../../testkit/process/cluster";
import { enterImage, giveToPods } from "../../../testkit/process/imageRoot";
import { NODE, PORTS } from "../../../testkit/process/instance";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { executed } from "../checksums";
import { CLEAN, prepareTable, underWriters, verdict } from "../writers";

const REPOSITORY = join(__dirname, "..", "..", "..");
let image = "";
let cluster: Cluster;
let archive: Archive | undefined;
const store = () => ({ kind: "directory", path: join(cluster.directory, "store") }) as const;

beforeAll(async () => {
  image = await rootOf("official");
  cluster = await Cluster.start({ net: 57, image, ...PATIENT });
  await cluster.settled({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
});
afterAll(async () => {
  await archive?.kill();
  await cluster.close();
});

/** Runs a Job with only its directories mounted, so that it uses the image's `mysqld`. */
function run(command: string, config: object): Promise<Ended> {
  mkdirSync(join(cluster.directory, "tmp"), { recursive: true });
  giveToPods(cluster.directory);
  const leading = enterImage(image, [cluster.directory, dirname(NODE), join(REPOSITORY, "dist/agent")]);
  return startJob(cluster.directory, command, { ...config, mysqld: undefined }, { leading }).ended;
}

test("fails over and clones an empty member on the official image", async () => {
  const primary = await cluster.settled();
  const { term } = await primary.status();
  const killed = async (): Promise<void> => void process.kill(await primary.mysqldPid(), "SIGKILL");
  const { writers } = await underWriters(cluster, "killed", killed);
  const next = await cluster.settled({ above: term, limitMs: 300_000 });
  expect(next.name).not.toBe(primary.name);
  expect(await verdict(cluster, next, writers)).toEqual(CLEAN);

  await primary.wipe();
  await cluster.putIntent({}, [primary]); // The controller sends the intent to every agent that it sees.
  await cluster.configured(
    cluster.instances.map(({ name }) => name),
    300_000,
  );
  expect(await verdict(cluster, await cluster.settled({ limitMs: 300_000 }), writers)).toEqual(CLEAN);
}, 900_000);

test("backs up, archives and restores to a point in time on the official image", async () => {
  const primary = await cluster.settled({ limitMs: 300_000 });
  const config = backupConfig(cluster, primary, { store: store(), uid: "11111111" });
  expect(await run("backup", config)).toMatchObject({ code: 0, result: { path: expect.any(String) } });
  archive = Archive.start({
    directory: join(cluster.directory, "archive"),
    home: cluster.directory,
    source: { host: primary.host, port: PORTS.mysql },
    port: PORTS.mysql,
    clusterId: cluster.intent.clusterId,
    password: ACCOUNTS.system.password,
    tls: join(cluster.directory, "agent-tls"),
  });
  const connection = await primary.connect();
  await connection.query("INSERT INTO app.ids VALUES ('before')");
  const [row] = await primary.sql("SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  await connection.query("INSERT INTO app.ids VALUES ('after')");
  connection.destroy();
  const last = parseGtidSet(await executed(primary));
  const isArchived = (): boolean => containsGtid(parseGtidSet(archive?.reached?.gtids ?? ""), last);
  await waitUntil("all is archived", isArchived, 120_000);

  const data = join(cluster.directory, "volume");
  mkdirSync(data);
  const path = cluster.intent.clusterId;
  const wanted: RestoreConfig = { store: store(), path, data, to: { time: String(row?.["at"]) } };
  expect(await run("restore", wanted)).toMatchObject({ code: 0, result: { restoredTo: expect.any(String) } });
  const clusterId = "7d3c1a52-0000-4000-8000-000000000057";
  const restored = await Cluster.start({
    net: 58,
    members: 1,
    image,
    restored: data,
    clusterId,
    ...PATIENT,
  });
  try {
    const founder = await restored.settled({ limitMs: 300_000 });
    const rows = await founder.sql("SELECT id FROM app.ids WHERE id IN ('before', 'after')");
    expect(rows).toEqual([{ id: "before" }]);
  } finally {
    await restored.close();
  }
}, 900_000);
