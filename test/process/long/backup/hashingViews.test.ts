/** A view that calls MD5() or SHA1() needs a component, which mysqld loads only with its grant tables. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { LoopbackService } from "../../../kit/applications/service";
import {
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, LOOPBACK_PORTS } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { declareRestoreAccount } from "../../../kit/backup/restoreLogin";

test("dumps and restores a database whose view calls MD5() and SHA1()", async () => {
  const clients = await resolveMysqlClientCommands();
  const cluster = await LoopbackCluster.start({
    ...RELAXED_FAILOVER_TIMING,
    subnet: 238,
    usesCachedData: true,
    members: 1,
  });
  onTestFinished(() => cluster.close());
  const primary = await cluster.waitForPrimary({ limitMs: 200_000 });
  await cluster.putIntent({ initialised: true });
  const service = await LoopbackService.open(async () => ({
    host: primary.host,
    port: LOOPBACK_PORTS.mysql,
  }));
  onTestFinished(() => service.close());
  const login = await declareRestoreAccount(cluster, service.port);
  for (const statement of [
    "CREATE DATABASE shop",
    "CREATE TABLE shop.orders (id INT PRIMARY KEY, note TEXT)",
    "INSERT INTO shop.orders VALUES (1, 'first')",
    "CREATE USER owner ACCOUNT LOCK",
    "GRANT ALL ON shop.* TO owner",
    "CREATE DEFINER=owner VIEW shop.hashed AS SELECT MD5(note) a, SHA1(CONCAT(id, note)) b FROM shop.orders",
    "CREATE DEFINER=owner TRIGGER shop.hash BEFORE INSERT ON shop.orders FOR EACH ROW SET NEW.note = MD5(NEW.note)",
    "CREATE DEFINER=dropped VIEW shop.orphaned AS SELECT id FROM shop.orders",
  ])
    await primary.sql(statement);
  const expected = await primary.sql("SELECT * FROM shop.hashed");
  const runJob = async (command: string, config: object) => {
    const { code, result } = await startBackupJobProcess(cluster.directory, command, config).exit;
    expect(code, `${command}: ${JSON.stringify(result)}`).toBe(0);
    return result;
  };

  const store = { kind: "directory", path: join(cluster.directory, "store") } as const;
  const dump = prepareBackupJobConfig(cluster, primary, { store, clients, uid: "11111111" });
  await runJob("dump", dump);
  await primary.sql("DROP DATABASE shop");
  const restore = prepareRestoreJobConfig(cluster, {
    store,
    clients,
    path: dump.path,
    data: join(cluster.directory, "volume"),
  });
  const id = "2222aaaa";
  await runJob("databases", { ...restore, id, login, databases: ["shop"] });
  expect(await runJob("exchange", { id, login, step: "take" })).toEqual({ refused: [] });
  expect(await primary.sql("SELECT * FROM shop.hashed")).toEqual(expected);
});
