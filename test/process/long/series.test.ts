/**
 * Tests MySQL series upgrades with complete agents. The next series opens the data. Skipping a series is
 * rejected and reported, and leaves the data unchanged. Runs only with `MYSQL=8.0`.
 */
import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { backupConfig, restoreConfig, startJob, type Ended } from "../../../testkit/process/backupJob";
import { Cluster, type Instance } from "../../../testkit/process/cluster";
import { mysqlPackage, TESTED_SERIES } from "../../../testkit/process/mysqlPackage";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { CLEAN, prepareTable, underWriters, verdict } from "../writers";

const [NEXT, SKIPPING] = ["8.4", "9.7"];
const isOn = TESTED_SERIES === "8.0";
/** mysqld upgrades its system tables at first start, which takes two minutes on a busy machine. */
const UPGRADE_MS = 500_000;

let cluster: Cluster;
beforeAll(async () => {
  if (!isOn) return;
  cluster = await Cluster.start({ ...PATIENT, template: true });
});
afterAll(() => (isOn ? cluster.close() : undefined));

/** Restarts the instance as if with another series' image. */
async function restartOn(instance: Instance, series: string): Promise<void> {
  const { command, config } = mysqlPackage(series);
  const places = Object.entries(config).map(([name, value]) => `--${name}=${value}`);
  const script = join(cluster.directory, `mysqld-${series}.sh`);
  // These options follow --defaults-file, which must come first, and override the other package's paths.
  await writeFile(script, `#!/bin/sh\nfirst=$1; shift\nexec ${command} "$first" ${places.join(" ")} "$@"\n`);
  await chmod(script, 0o755);
  await instance.terminate();
  instance.mysqld = script;
  await instance.start();
  await cluster.putIntent({}, [instance]);
}

const replicaOf = (primary: Instance): Instance =>
  cluster.instances.find((each) => each !== primary) as Instance;

test.runIf(isOn)("MySQL 8.0 fails over without data loss and clones a wiped member", async () => {
  const primary = await cluster.settled();
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  const { term } = await primary.status();
  const pid = await primary.mysqldPid();
  const { outage, writers } = await underWriters(cluster, "sigkill", async () => {
    process.kill(pid, "SIGKILL");
    await waitUntil("another primary", async () => (await cluster.endpoint())?.instance !== primary.name);
  });
  console.log(`8.0, mysqld SIGKILL: last OK -> first OK ${outage} ms`);
  const next = await cluster.settled({ above: term });
  expect(await verdict(cluster, next, writers)).toEqual(CLEAN);
  // Purging the binary logs forces a clone.
  await next.sql("FLUSH BINARY LOGS");
  await next.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
  const emptied = replicaOf(next);
  await emptied.wipe();
  await cluster.putIntent({}, [emptied]);
  await cluster.configured(
    cluster.instances.map(({ name }) => name),
    UPGRADE_MS,
  );
  await cluster.settled({ above: term, limitMs: UPGRADE_MS });
  expect((await cluster.events()).join("\n")).toMatch(/^Cloned: /m);
  for (const each of cluster.instances)
    expect(await each.sql("SELECT @@version v, COUNT(*) > 0 has FROM app.ids")).toEqual([
      { v: "8.0.33", has: 1 },
    ]);
});

test.runIf(isOn)("an 8.0 backup restores on 8.4, and 9.7 rejects it with the upgrade path", async () => {
  const store = { kind: "directory", path: join(cluster.directory, "store") } as const;
  const made = backupConfig(cluster, replicaOf(await cluster.settled()), { store, uid: "11111111" });
  expect(await startJob(cluster.directory, "backup", made).ended).toMatchObject({ code: 0 });
  const restoreOn = (series: string): Promise<Ended> => {
    const directory = join(cluster.directory, `restore-${series}`);
    const what = { store, path: made.path, data: join(directory, "volume") };
    const config = restoreConfig({ directory, install: mysqlPackage(series) }, what);
    return startJob(directory, "restore", config).ended;
  };
  expect(await restoreOn(SKIPPING)).toEqual({
    code: 1,
    result: {
      error: expect.stringMatching(/cannot skip a release series\. Restore it into a MySQL 8\.4 cluster,/),
    },
  });
  expect(await restoreOn(NEXT)).toMatchObject({ code: 0, result: { path: made.path } });
});

test.runIf(isOn)("skipping a series fails, reports why and leaves the data unchanged", async () => {
  const replica = replicaOf(await cluster.settled());
  await restartOn(replica, SKIPPING);
  const refused = async (): Promise<boolean> => /Cannot upgrade from/.test((await replica.status()).phase);
  await waitUntil("the refusal", refused, UPGRADE_MS);
  console.log((await replica.status()).phase);
  await restartOn(replica, "8.0");
  await cluster.settled({ limitMs: UPGRADE_MS });
  expect(await replica.sql("SELECT @@version v")).toEqual([{ v: "8.0.33" }]);
});

test.runIf(isOn)(
  "a rolling upgrade from 8.0 to 8.4 under write load loses no data",
  async () => {
    const primary = await cluster.settled();
    const { term } = await primary.status();
    const replicas = cluster.instances.filter((each) => each !== primary);
    const upgrade = async (): Promise<void> => {
      for (const each of [...replicas, primary]) {
        await restartOn(each, NEXT);
        await cluster.settled({ limitMs: UPGRADE_MS });
      }
    };
    // On two cores, a replica that was down for a minute never catches up with unthrottled writers.
    const { outage, writers } = await underWriters(cluster, "series", upgrade, { pauseMs: 50 });
    console.log(`8.0 -> 8.4: last OK -> first OK ${outage} ms`);
    const next = await cluster.settled({ above: term });
    expect(await verdict(cluster, next, writers)).toEqual(CLEAN);
    for (const each of cluster.instances)
      expect(await each.sql("SELECT @@version v")).toEqual([{ v: "8.4.2" }]);
  },
  3 * UPGRADE_MS,
);
