/**
 * Runs the worked example of docs/table-recovery.md on three instances while clients write. Only the cluster's
 * name and the GTIDs are replaced, and --yes stands in for the typed confirmation.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { kubectl } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { sleep } from "../../../kit/waits";
import { extractShellCommands, readDocCodeBlocks } from "../../../samples/docCommands";
import {
  countTableRows,
  createBackupAndWait,
  createBackupClaim,
  deleteBackup,
  queryPrimary,
} from "../../support/backups";
import { runInUserShell } from "../../changes/userShell";
import { clusterTest, E2E_NAMESPACE, HEALTHY_TIMEOUT_MS, runWithWriters } from "../../support/sharedCluster";

const KIOSK: ClusterRef = { namespace: E2E_NAMESPACE, name: "kiosk" };
const CLAIM = "kiosk-backups";
const ROWS = 1_000;
const ORDER_INTERVAL_MS = 1_000;
const GTID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}:\d+/;

const COMMANDS = readDocCodeBlocks("table-recovery.md").flatMap((block) => extractShellCommands(block) ?? []);

let directory = "";

const insertRows = (table: string, from: number, count: number): Promise<unknown> =>
  queryPrimary(
    KIOSK,
    `INSERT INTO ${table} VALUES ${Array.from({ length: count }, (_, at) => `(${from + at}, 1)`).join()}`,
  );

function runCommand(command: string): Promise<string> {
  const typed = command
    .replaceAll(" shop ", ` ${KIOSK.name} `)
    .replace(/^kubectl porpoise restore .*/gm, "$& --yes");
  return runInUserShell(["exec 2>&1", typed], { namespace: E2E_NAMESPACE, directory });
}

/** Runs a search, the restore that follows it on the page, and the remaining commands of that section. */
async function followSection([search = "", restore = "", ...rest]: readonly string[]): Promise<void> {
  const found = await runCommand(search);
  const suggested = /kubectl porpoise restore .*/.exec(found)?.[0] ?? "";
  const command = restore.replace(GTID, GTID.exec(suggested)?.[0] ?? "");
  expect(suggested.replace(`${KIOSK.name} -n ${E2E_NAMESPACE}`, "shop"), found).toBe(command.trim());
  for (const each of [command, ...rest]) await runCommand(each);
}

/** Adds orders while `work` runs, and returns their number. */
async function addOrdersDuring(work: () => Promise<void>): Promise<number> {
  const done = new AbortController();
  const addOrders = async (): Promise<number> => {
    let added = 0;
    for (; !done.signal.aborted; added += 1) {
      await insertRows("orders", ROWS + added, 1);
      await sleep(ORDER_INTERVAL_MS);
    }
    return added;
  };
  const [added] = await Promise.all([addOrders(), work().finally(() => done.abort())]);
  return added;
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-table-"));
  await createBackupClaim(CLAIM);
  const backup = { stores: [{ name: "disk", pvc: { claimName: CLAIM } }], archive: { interval: "5s" } };
  await applyCluster(KIOSK, { backup, deletion: { volumes: "delete" } });
  await waitForHealthyCluster(KIOSK, { deadlineMs: HEALTHY_TIMEOUT_MS });
  await queryPrimary(KIOSK, "CREATE TABLE customers (id INT PRIMARY KEY)");
  await queryPrimary(KIOSK, "INSERT INTO customers VALUES (1)");
  for (const table of ["orders", "invoices"]) {
    await queryPrimary(
      KIOSK,
      `CREATE TABLE ${table} (id INT PRIMARY KEY, customer INT, FOREIGN KEY (customer) REFERENCES customers (id))`,
    );
    await insertRows(table, 0, ROWS / 2);
  }
  await createBackupAndWait("kiosk-monday", { cluster: KIOSK.name });
  // These rows can be recovered only from the archive.
  for (const table of ["orders", "invoices"]) await insertRows(table, ROWS / 2, ROWS / 2);
}, 600_000);

afterAll(async () => {
  rmSync(directory, { recursive: true, force: true });
  await kubectl([
    "delete",
    "mysqlrestores",
    `--namespace=${E2E_NAMESPACE}`,
    `--selector=porpoise.dev/cluster=${KIOSK.name}`,
  ]);
  await deleteBackup("kiosk-monday");
  await deleteCluster(KIOSK);
}, 300_000);

clusterTest(
  "the manual's commands find and recover a DELETE and a DROP TABLE, and later writes are kept",
  async () => {
    const second = COMMANDS.findIndex((command) => command.includes("--kind=ddl"));
    let added = 0;
    const recover = async (): Promise<void> => {
      added = await addOrdersDuring(async () => {
        await queryPrimary(KIOSK, `DELETE FROM orders WHERE id < ${ROWS} AND id % 2 = 0`);
        await queryPrimary(KIOSK, "DROP TABLE invoices");
        await followSection(COMMANDS.slice(0, second));
        await followSection(COMMANDS.slice(second));
      });
    };
    await runWithWriters({ ref: KIOSK, instanceCount: 3 }, recover, { writers: 2, pauseMs: 100 });

    expect(added).toBeGreaterThan(1);
    const [orders] = await queryPrimary(KIOSK, "SELECT COUNT(*) found, MAX(id) newest FROM orders");
    expect(orders).toEqual({ found: ROWS + added, newest: ROWS + added - 1 });
    expect(await countTableRows(KIOSK, "invoices")).toBe(ROWS);
    await expect(queryPrimary(KIOSK, "INSERT INTO invoices VALUES (-1, 2)")).rejects.toThrow(/foreign key/);
    for (const ordinal of [0, 1, 2]) {
      const sql = `SELECT CONCAT((SELECT COUNT(*) FROM app.orders), ' orders, ', (SELECT COUNT(*) FROM app.invoices), ' invoices'); SHOW DATABASES`;
      const printed = await runCommand(
        `kubectl porpoise sql shop --as root --instance=${KIOSK.name}-${ordinal} -- -N -e "${sql}"`,
      );
      expect(printed).toContain(`${ROWS + added} orders, ${ROWS} invoices`);
      expect(printed).not.toMatch(/app_recovered|porpoise_/);
    }
  },
  KIOSK,
);
