/** A view that calls MD5() or SHA1() needs a component, which mysqld loads only with its grant tables. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { LoopbackService } from "../../../kit/applications/service";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LOOPBACK_PORTS } from "../../../kit/process/cluster";
import { declareRestoreAccount } from "../../../kit/backup/restoreLogin";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

test("dumps and restores a database whose view calls MD5() and SHA1()", async () => {
  const clients = await resolveMysqlClientCommands();
  const cluster = await startRelaxedCluster({ subnet: 238, members: 1 });
  onTestFinished(() => cluster.close());
  const primary = await initialiseCluster(cluster, 200_000);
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

  const store = getDirectoryStore(cluster);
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
