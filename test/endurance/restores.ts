/** The incidents in which an administrator restores into the running cluster. */
import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../api/kinds/names";
import { applyManifests, kubectl, kubectlJson } from "../../sandbox/kube";
import { readCluster } from "../kit/cluster/read";
import { sleep, WaitAbandonedError, waitFor } from "../kit/waits";
import { ENDURANCE_CLUSTER, queryAsAdministrator } from "./dataset";

const { namespace, name: cluster } = ENDURANCE_CLUSTER;
/** The first backup may not have started yet. */
const POLLING = { deadlineMs: 1_200_000, intervalMs: 1_000 };
const RESTORE = ["-n", namespace, "mysqlrestore/incident"];

const waitForLatestBackup = (): Promise<string> =>
  waitFor("a backup", POLLING, async () => {
    const list = ["-n", namespace, "get", "mysqlbackups", "--sort-by=.metadata.creationTimestamp"];
    const { items } = await kubectlJson<{ items: MySQLBackup[] }>(list);
    const latest = items.filter(({ status }) => status?.phase === "Succeeded").at(-1);
    return latest ? { value: latest.metadata.name } : "none has succeeded";
  });

const createRestore = (spec: object): Promise<unknown> =>
  applyManifests([
    {
      apiVersion: API_VERSION,
      kind: "MySQLRestore",
      metadata: { name: "incident", namespace },
      spec: { cluster, ...spec },
    },
  ]);

const deleteRestore = (): Promise<string> =>
  kubectl(["delete", ...RESTORE], { timeoutMs: POLLING.deadlineMs });

const waitForPhase = (phase: RegExp): Promise<void> =>
  waitFor(`the restore's phase to match ${phase}`, POLLING, async () => {
    const { status } = await kubectlJson<MySQLRestore>(["get", ...RESTORE]);
    if (status?.phase === "Failed")
      throw new WaitAbandonedError(`the restore failed: ${JSON.stringify(status.conditions)}`);
    return phase.test(status?.phase ?? "") ? { value: undefined } : JSON.stringify(status ?? {});
  });

/** Cancels before the swap, so the check of the acknowledged rows shows whether the data was left alone. */
export async function cancelInPlaceRestore(afterMs: number): Promise<void> {
  await createRestore({ backup: await waitForLatestBackup(), confirm: cluster });
  await waitForPhase(/Preparing/)
    .then(() => sleep(afterMs))
    .finally(deleteRestore);
}

/** Drops a table that is newer than the last backup, and recovers it from the archive. */
export async function recoverDroppedTable(): Promise<void> {
  const backup = await waitForLatestBackup();
  const table = `invoices_${Date.now()}`;
  const readRows = async (): Promise<string> =>
    JSON.stringify(await queryAsAdministrator(`TABLE ${table} ORDER BY id`));
  await queryAsAdministrator(`CREATE TABLE ${table} LIKE documents`);
  await queryAsAdministrator(`INSERT INTO ${table} SELECT * FROM documents ORDER BY id LIMIT 100`);
  const time = new Date(Date.now() + 1).toISOString();
  const rows = await readRows();
  await queryAsAdministrator(`DROP TABLE ${table}`);
  await waitFor("the archive to reach the target", POLLING, async () => {
    const end = (await readCluster(ENDURANCE_CLUSTER))?.status?.backup?.restorableTo ?? "";
    return Date.parse(end) > Date.parse(time) ? { value: undefined } : `it ends at ${end}`;
  });
  await createRestore({ backup, to: { time }, tables: [{ database: "app", name: table }], confirm: cluster });
  try {
    await waitForPhase(/AwaitingConclusion/);
    if ((await readRows()) !== rows) throw new Error(`the recovered table ${table} has other rows`);
    await kubectl(["patch", ...RESTORE, "--type=merge", "-p", '{"spec":{"conclude":"accept"}}']);
    await waitForPhase(/Accepted/);
  } finally {
    await deleteRestore();
  }
}
