/** Clones in a Group Replication cluster. */
import { readFile } from "node:fs/promises";
import { expect, onTestFinished } from "vitest";
import { MYSQL_ADMIN_PORT } from "../../../../api/wire/agent";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { sleep, waitUntil } from "../../../kit/waits";
import { createWideTable } from "../../../kit/lab/wideTable";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";

testInNamespace(
  "a group's new primary ends a backup that blocks DDL, and a joining member reports its clone",
  async () => {
    const config = { clone_max_data_bandwidth: "8" };
    const { cluster, primary } = await startGroupCluster({ config });
    await cluster.putIntent({ initialised: true, onlineConfig: config });
    const others = cluster.instances.filter((one) => one !== primary);
    const [donor = primary] = others;
    const hasSession = async (column: string, value: string): Promise<boolean> =>
      (await donor.sql("SHOW PROCESSLIST")).some((row) => row[column] === value);
    await primary.sql("CREATE TABLE app.t (id INT PRIMARY KEY)");
    await createWideTable(primary);

    const store = getDirectoryStore(cluster);
    const request = prepareBackupJobConfig(cluster, donor, {
      store,
      uid: "11111111",
      bytesPerSecond: 2 ** 22,
    });
    const source = { ...request.source, port: MYSQL_ADMIN_PORT };
    const job = startBackupJobProcess(cluster.directory, "backup", { ...request, source });
    onTestFinished(() => void job.child.kill("SIGTERM"));
    await waitUntil("copied data", () => /"bytes":[1-9]/.test(JSON.stringify(job.lines())));
    await primary.sql("UPDATE app.wide SET n = 1");
    await waitUntil(
      "the update",
      async () => (await donor.sql("SELECT n FROM app.wide LIMIT 1"))[0]?.["n"] === 1,
    );
    await donor.sql("FLUSH TABLES app.wide FOR EXPORT");
    await waitUntil("blocked DDL", async () => {
      await primary.sql("ALTER TABLE app.t FORCE");
      await sleep(500);
      return hasSession("State", "Waiting for clone PAGE_COPY state");
    });
    // Freezing the Job's mysqld prolongs the page stage, as a large database would.
    const { pid } = job.child;
    const children = await readFile(`/proc/${pid}/task/${pid}/children`, "utf8");
    process.kill(Number.parseInt(children), "SIGSTOP");
    await primary.sql("CREATE DATABASE blocked");

    await donor.sql("SET GLOBAL group_replication_member_weight=100");
    await primary.kill();
    await waitUntil("the new primary", async () => (await donor.status()).phase.includes("open for writes"));
    expect(await donor.sql("SHOW DATABASES LIKE 'blocked'")).toHaveLength(1);
    await waitUntil("the interruption", () => JSON.stringify(job.lines()).includes("interrupted by"), 10_000);
    job.child.kill("SIGTERM");
    await job.exit;

    for (const member of others) {
      await member.sql("FLUSH BINARY LOGS");
      await member.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
    }
    await primary.wipe();
    await cluster.sendIntent(primary);
    await waitUntil("the clone's progress", async () => /\d+% copied/.test((await primary.status()).phase));
    await waitUntil("the member", async () => (await primary.status()).ready, 120_000);
    expect((await primary.status()).clone).toBeUndefined();
  },
);
