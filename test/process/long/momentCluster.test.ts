/**
 * Bootstraps a three-instance cluster from a point in time after another cluster's only backup, archived
 * under write load. It must contain every row acknowledged before the target and become healthy.
 */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { containsGtid, parseGtidSet } from "../../../api/mysql/gtid";
import { Service } from "../../../testkit/applications/service";
import { Archive } from "../../../testkit/process/archiveJob";
import { backupConfig, restoreConfig, startJob } from "../../../testkit/process/backupJob";
import { ACCOUNTS, Cluster, PORTS } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { executed } from "../checksums";
import { prepareTable, underWriters, verdict, Writer } from "../writers";

let cluster: Cluster;
let service: Service;
let archive: Archive;
const store = () => ({ kind: "directory", path: join(cluster.directory, "store") }) as const;

beforeAll(async () => {
  cluster = await Cluster.start({ net: 55, template: true, members: 1, ...PATIENT });
  await cluster.settled({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  service = await Service.open(async () => {
    const endpoint = await cluster.endpoint();
    return endpoint && { host: endpoint.ip, port: PORTS.mysql };
  });
  const config = backupConfig(cluster, await cluster.settled(), { store: store(), uid: "11111111" });
  expect((await startJob(cluster.directory, "backup", config).ended).code).toBe(0);
  archive = Archive.start({
    directory: join(cluster.directory, "archive"),
    home: cluster.directory,
    port: service.port,
    clusterId: cluster.intent.clusterId,
    password: ACCOUNTS.system.password,
    tls: join(cluster.directory, "agent-tls"),
  });
});
afterAll(async () => {
  await archive?.kill();
  service?.close();
  await cluster.close();
});

test("bootstraps a healthy cluster from a point in time after the backup", async () => {
  const writers = [1, 2].map((each) => new Writer(cluster, `w${each}`, 200));
  const acknowledged = (): string[] => writers.flatMap(({ acks }) => acks.map(({ id }) => id));
  const more = (count: number): Promise<void> => {
    const have = acknowledged().length;
    return waitUntil("more rows", () => acknowledged().length > have + count, 120_000);
  };
  await more(20);
  const wanted = acknowledged();
  const primary = await cluster.settled({ limitMs: 300_000 });
  const [row] = await primary.sql("SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  const time = String(row?.["at"]);
  await more(20);
  await Promise.all(writers.map((writer) => writer.stop()));
  const last = parseGtidSet(await executed(primary));
  const isArchived = (): boolean => containsGtid(parseGtidSet(archive.reached?.gtids ?? ""), last);
  await waitUntil("all is archived", isArchived, 120_000);

  const data = join(cluster.directory, "volume");
  const config = restoreConfig(cluster, {
    store: store(),
    path: cluster.intent.clusterId,
    data,
    to: { time },
  });
  const { result } = await startJob(cluster.directory, "restore", config).ended;
  expect(result).toMatchObject({ restoredTo: expect.stringMatching(/Z$/) });
  const restored = await Cluster.start({
    net: 56,
    template: true,
    restored: data,
    clusterId: "7d3c1a52-0000-4000-8000-000000000056",
    ...PATIENT,
  });
  try {
    const founder = await restored.settled({ ready: 1, limitMs: 300_000 });
    const rows = new Set((await founder.sql("SELECT id FROM app.ids")).map(({ id }) => String(id)));
    expect(wanted.filter((id) => !rows.has(id))).toEqual([]);
    expect(rows.size).toBeLessThan(acknowledged().length - 10);
    await restored.putIntent({ initialised: true });
    const names = restored.instances.map(({ name }) => name);
    await restored.configured(names, 400_000);
    const after = await underWriters(restored, "after", async () => {});
    const whole = await restored.settled({ limitMs: 300_000 });
    const { lost, divergent } = await verdict(restored, whole, after.writers);
    expect([Object.values(lost).filter((count) => count > 0), divergent]).toEqual([[], []]);
  } finally {
    await restored.close();
  }
}, 1_200_000);
