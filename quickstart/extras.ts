/** `make sandbox-extras`: adds what the optional features need to the sandbox. */
import { DISKS, SNAPSHOT_CLASS, startDisks } from "../sandbox/disks";
import { up } from "../sandbox/up";
import { fail, step } from "../testkit/command/terminal";
import { loadExporter } from "../testkit/monitoring/image";
import { loadHaproxy, loadProxysql, loadRouter } from "../testkit/proxy/image";

async function main(): Promise<void> {
  await up();
  await step("HAProxy image", loadHaproxy);
  await step("MySQL Router image", loadRouter);
  const proxysql = process.env["PROXYSQL"];
  if (proxysql) await step("ProxySQL image", () => loadProxysql(proxysql));
  await step("mysqld_exporter image", loadExporter);
  await step(`CSI driver: StorageClass ${DISKS.growing}, VolumeSnapshotClass ${SNAPSHOT_CLASS}`, startDisks);
}

main().catch((cause: unknown) => fail(cause, []));
