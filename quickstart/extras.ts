/** `make sandbox-extras`: adds what the optional features need to the sandbox. */
import { CSI_STORAGE_CLASSES, CSI_SNAPSHOT_CLASS, startCsiDriver } from "../sandbox/csi";
import { startSandbox } from "../sandbox/lifecycle";
import { reportCommandFailure, runTimedStep } from "../test/kit/command/terminal";
import { loadMysqldExporterImage } from "../test/kit/monitoring/image";
import { loadHaproxyImage, loadProxysqlImage, loadMysqlRouterImage } from "../test/kit/proxy/image";

async function main(): Promise<void> {
  await startSandbox();
  await runTimedStep("HAProxy image", loadHaproxyImage);
  await runTimedStep("MySQL Router image", loadMysqlRouterImage);
  const proxysql = process.env["PROXYSQL"];
  if (proxysql) await runTimedStep("ProxySQL image", () => loadProxysqlImage(proxysql));
  await runTimedStep("mysqld_exporter image", loadMysqldExporterImage);
  await runTimedStep(
    `CSI driver: StorageClass ${CSI_STORAGE_CLASSES.growing}, VolumeSnapshotClass ${CSI_SNAPSHOT_CLASS}`,
    startCsiDriver,
  );
}

main().catch((cause: unknown) => reportCommandFailure(cause, []));
