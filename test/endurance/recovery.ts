/** Restores random points of the reported recovery window, and compares their rows with the writers' log. */
import type { RowDataPacket } from "mysql2/promise";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { connectWithCredentials, readApplicationCredentials } from "../kit/clients/access";
import type { WriterRunLog } from "../kit/clients/consistency";
import { readInstanceData } from "../kit/clients/member";
import { applyCluster, deleteCluster } from "../kit/cluster/create";
import { readCluster, waitForHealthyCluster, type ClusterRef } from "../kit/cluster/read";
import { buildCompletenessQuery, ENDURANCE_CLUSTER } from "./dataset";
import { RECOVERY_TIMEOUT_MS } from "./incidents";
import { checkRecoveredRows } from "./verdict";

/** @throws Error if the cluster does not become healthy, or its tables are incomplete. */
export async function readWrittenRows(
  ref: ClusterRef,
  { run, documents, instances }: { run: string; documents: number; instances: number },
): Promise<ReadonlySet<string>> {
  const { pods } = await waitForHealthyCluster(ref, { deadlineMs: 3 * RECOVERY_TIMEOUT_MS, instances });
  const { instance = "", ip = "" } = pods[0] ?? {};
  const access = await readApplicationCredentials(ref);
  const connection = await connectWithCredentials(access, ip, 10_000);
  const [[result]] = await connection
    .query<RowDataPacket[]>(buildCompletenessQuery(documents))
    .finally(() => connection.destroy());
  if (result?.["isComplete"] !== 1) throw new Error(`${ref.name} lacks rows, or has part of a transaction`);
  return (await readInstanceData(access, { instance, ip, runs: [run], computeChecksums: false })).rows;
}

export interface RecoveryCheck {
  readonly name: string;
  /** The target's position in the recovery window, from 0 to 1. */
  readonly fraction: number;
  readonly documents: number;
  readonly log: WriterRunLog;
  readonly finalRows: ReadonlySet<string>;
}

const buildRestoreSpec = ({ spec, status }: MySQLCluster, time: string): object => ({
  instances: 1,
  image: spec.image,
  resources: spec.resources,
  storage: { size: spec.storage?.size, storageClass: spec.storage?.storageClass },
  backup: { stores: spec.backup?.stores, archive: { enabled: false } },
  bootstrap: { restore: { store: "main", path: status?.backupFolder, to: { time } } },
  deletion: { volumes: "delete" },
});

/** Returns a summary. @throws Error if the restored rows are wrong, and then keeps the restored cluster. */
export async function checkRecoveryPoint({ name, fraction, documents, log, finalRows }: RecoveryCheck) {
  const source = await readCluster(ENDURANCE_CLUSTER);
  if (!source) throw new Error("the cluster no longer exists");
  const { restorableFrom = "", restorableTo = "" } = source.status?.backup ?? {};
  const [fromMs, toMs] = [Date.parse(restorableFrom), Date.parse(restorableTo)];
  // The window extends past the last write, but every later time would restore the same rows.
  const targetMs = Math.round(fromMs + fraction * (Math.min(toMs, log.entries.at(-1)?.at ?? 0) - fromMs));
  if (!(targetMs >= fromMs))
    throw new Error(`the recovery window "${restorableFrom}" to "${restorableTo}" has no writes`);
  const time = new Date(targetMs).toISOString();
  const ref = { ...ENDURANCE_CLUSTER, name };
  await applyCluster(ref, buildRestoreSpec(source, time));
  const restoredRows = await readWrittenRows(ref, { run: log.run, documents, instances: 1 });
  const { lost, unexpected } = checkRecoveredRows(log.entries, {
    run: log.run,
    targetMs,
    restoredRows,
    finalRows,
  });
  if (lost.length + unexpected.length > 0)
    throw new Error(
      `the recovery to ${time} lacks ${lost.length} rows (${lost.slice(0, 3).join(", ")}), and has ` +
        `${unexpected.length} unexpected rows (${unexpected.slice(0, 3).join(", ")})`,
    );
  await deleteCluster(ref);
  return `${time} in the window from ${restorableFrom} to ${restorableTo} has the right ${restoredRows.size} rows`;
}
