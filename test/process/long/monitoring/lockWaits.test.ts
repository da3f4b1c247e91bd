/** Checks the age of lock waits through a real server, mysqld_exporter and the metrics server. */
import { expect, onTestFinished, test } from "vitest";
import { installMonitoringPackages } from "../../../kit/monitoring/packages";
import { createExporterAccount, startMetricsPod, TestProcessGroup } from "../../../kit/monitoring/processes";
import { connectAsApplication } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

const SLOW_MS = 120_000;

test("reports the age of row and metadata lock waits, whatever the server's time zone", async () => {
  await installMonitoringPackages();
  const cluster = await startRelaxedCluster({ subnet: 52, intentLimitMs: SLOW_MS });
  onTestFinished(() => cluster.close());
  await initialiseCluster(cluster, SLOW_MS);
  await createExporterAccount(cluster);
  const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
  const processes = await TestProcessGroup.createTemporary("locks");
  onTestFinished(() => processes.close().then(() => processes.removeDirectory()));
  const pod = await startMetricsPod(processes, cluster, 29_104);
  const readAge = async (): Promise<number> =>
    Number(
      /^porpoise_oldest_lock_wait_seconds.*"primary".* (\d+)$/m.exec(
        await (await fetch(pod.url)).text(),
      )?.[1],
    );

  await primary.sql("SET GLOBAL time_zone='-12:00'");
  const holder = await connectAsApplication(primary.host, 10_000);
  const waiter = await connectAsApplication(primary.host, 10_000);
  onTestFinished(() => [holder, waiter].forEach((connection) => connection.destroy()));
  await holder.query("CREATE TABLE app.stock (id INT PRIMARY KEY, v INT)");
  await holder.query("INSERT INTO app.stock VALUES (1, 1)");
  for (const statement of ["UPDATE app.stock SET v = 3", "ALTER TABLE app.stock ADD w INT"]) {
    await holder.beginTransaction();
    await holder.query("UPDATE app.stock SET v = 2");
    const blocked = waiter.query(statement);
    await waitUntil(`the wait of ${statement}`, async () => (await readAge()) >= 2, 30_000);
    await holder.rollback();
    await blocked;
    expect(await readAge()).toBe(0);
  }
});
