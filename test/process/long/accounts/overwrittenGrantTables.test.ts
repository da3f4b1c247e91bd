/**
 * Root loads another server's full dump with `mysql --force`, which replaces or drops the grant tables. The
 * system accounts must be restored when mysqld next starts, because no member could become primary without
 * them. Replication must continue.
 */
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { RECORDED_DUMPS_DIRECTORY } from "../../../kit/dumps/shop";
import { runDocumentedDumpCommands } from "../../../kit/dumps/terminal";
import { readDocCommands } from "../../../samples/docCommands";
import { waitUntil } from "../../../kit/waits";
import { crashPrimary, initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { waitForApplicationAccount } from "../../../kit/loopback/sessions";

/**
 * The command from docs/dumps.md, without its filter and with the --force flag that the page warns against.
 */
const forcedImport = readDocCommands("root", "dumps.md")
  .join("\n")
  .replace(/\| LC_ALL=C sed \S+ \S+/, "")
  .replace("exec mysql", "exec mysql --force")
  .concat(" || :");

test.each(["mysql-5.7", "mysql-9.7", "mariadb-11.8"])(
  "a cluster recovers after a %s dump overwrites its accounts",
  async (name) => {
    const cluster = await startRelaxedCluster({ subnet: 44, members: 1 });
    const directory = await mkdtemp(join(tmpdir(), "replaced-"));
    try {
      const primary = await initialiseCluster(cluster);
      await waitForApplicationAccount(primary);
      await copyFile(join(RECORDED_DUMPS_DIRECTORY, name, "all.sql"), join(directory, "all.sql.gz"));
      await runDocumentedDumpCommands(cluster, directory, [forcedImport]);
      const own =
        "SELECT user name FROM mysql.user WHERE user LIKE 'porpoise%' AND user <> 'porpoise_link' ORDER BY user";
      expect(await primary.sql(own).catch(() => [])).toEqual([]);
      await crashPrimary(cluster, primary, 180_000);
      expect(await primary.sql(own)).toEqual([{ name: "porpoise" }, { name: "porpoise_repl" }]);
      await waitForApplicationAccount(primary);
      // The imported root account had every privilege.
      const root = "SELECT super_priv super FROM mysql.user WHERE user = 'root'";
      await waitUntil("root", async () => JSON.stringify(await primary.sql(root)) === '[{"super":"N"}]');
    } finally {
      await cluster.close();
      await rm(directory, { recursive: true });
    }
  },
);

/** Without the filter MySQL refuses MariaDB's `CREATE DATABASE shop`, for its collation. */
const LOADED = "SELECT COUNT(*) loaded FROM information_schema.tables WHERE table_schema = 'shop'";

test.each(["mysql-5.7", "mysql-9.7", "mariadb-11.8"])(
  "replicas apply a forced %s import, and repeated failovers work afterwards",
  async (name) => {
    const cluster = await startRelaxedCluster({ subnet: 44 });
    const directory = await mkdtemp(join(tmpdir(), "replaced-"));
    try {
      const primary = await initialiseCluster(cluster);
      await waitForApplicationAccount(primary);
      await primary.sql("CREATE TABLE app.kept AS SELECT 'before' text");
      await copyFile(join(RECORDED_DUMPS_DIRECTORY, name, "all.sql"), join(directory, "all.sql.gz"));
      await runDocumentedDumpCommands(cluster, directory, [forcedImport]);
      const tables = await primary.sql(LOADED);
      if (name.startsWith("mysql")) expect(tables).not.toEqual([{ loaded: 0 }]);
      const [{ loaded = "" } = {}] = await primary.sql("SELECT @@global.gtid_executed loaded");
      const applied = `SELECT GTID_SUBSET('${String(loaded)}', @@global.gtid_executed) done`;
      for (const instance of cluster.instances)
        await waitUntil(`${instance.name} has applied it`, async () =>
          (await instance.sql(applied)).some(({ done }) => Number(done) === 1),
        );
      for (let lost = 0; lost < cluster.instances.length; lost += 1) {
        const leader = await cluster.waitForPrimary({ limitMs: 180_000 });
        await crashPrimary(cluster, leader, 180_000);
      }
      const last = await cluster.waitForPrimary();
      await waitForApplicationAccount(last);
      expect(await last.sql(LOADED)).toEqual(tables);
      expect(await last.sql("SELECT text FROM app.kept")).toEqual([{ text: "before" }]);
    } finally {
      await cluster.close();
      await rm(directory, { recursive: true });
    }
  },
);
