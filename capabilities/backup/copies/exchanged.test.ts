/** Tests which cluster ID backups get around a data swap, and what interrupted backups report. */
import { beforeEach, describe, expect, test } from "vitest";
import { GOOD_RESULT, STORES } from "../../../testkit/controller/playedBackups";
import { PlayedRestores } from "../../../testkit/controller/playedRestores";
import { createTestReconcilers } from "../../../testkit/controller/reconcilers";
import { BackupBook } from "./book";

let w: PlayedRestores;
beforeEach(async () => {
  w = new PlayedRestores();
  const restores = { open: w.restores, rules: () => [] };
  const backups = { open: w.open, book: w.book, rules: () => [] };
  w.ports = { ...w.ports, reconcilers: createTestReconcilers({ restores, backups }) };
  await w.ready({ backup: STORES });
  await w.sweep();
});
const runs = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await w.run();
};
const idOf = (name: string) => w.backup(name)?.status?.path?.split("/")[0];
const clusterId = () => w.cluster().metadata.annotations?.["porpoise.dev/cluster-id"];

/** Advances MySQLRestore "back" to just before the swap. */
async function closed(): Promise<void> {
  w.restore("back");
  await runs(2);
  w.startJobs();
  w.end(w.jobOf("back"), GOOD_RESULT);
  await w.run();
  w.openMembers("shop-1");
  await runs(2);
  w.closeMembers();
}

async function exchanged(): Promise<void> {
  await w.run();
  w.exchanged("shop-1");
  await w.run();
}

async function succeeds(name: string): Promise<void> {
  w.ask(name);
  await w.run();
  w.startJobs();
  const job = w.jobs().find(({ metadata }) => metadata.name.startsWith(`${name}-`));
  w.end(job?.metadata.name ?? "", { ...GOOD_RESULT, endedAt: new Date(w.nowMs).toISOString() });
  await runs(2);
}

describe("backups during an in-place restore", () => {
  test("a queued backup starts only after the new cluster ID is recorded", async () => {
    const former = clusterId();
    await closed();
    w.ask("after");
    await w.run();
    expect(w.state("after")).toBe("Pending: Waiting for MySQLRestore back to finish swapping the data.");
    await exchanged(); // The member is now the primary, but its cluster ID is not recorded yet.
    expect(w.backup("after")?.status?.path).toBeUndefined();
    w.openMembers("shop-1");
    await runs(2);
    expect(idOf("after")).toBe(clusterId());
    expect(idOf("after")).not.toBe(former);
  });

  test("an interrupted backup names the restore as the cause", async () => {
    w.ask("during");
    await w.run();
    w.startJobs();
    await closed();
    w.end(`during-00000001`, { error: "copying from shop-1: it went away." }, 1);
    await w.run();
    expect(w.state("during")).toBe(
      "Failed: MySQLRestore back replaced the cluster's data during the backup.",
    );
  });

  test("a copy that continues across the swap fails, because its contents are unknown", async () => {
    w.ask("during");
    await w.run();
    w.startJobs();
    await closed();
    await exchanged();
    w.openMembers("shop-1");
    await w.run();
    expect(w.state("during")).toBe(
      "Failed: MySQLRestore back replaced the cluster's data during the backup.",
    );
  });

  test("a backup whose pod is still pending moves to a path under the new cluster ID", async () => {
    w.ask("early");
    await w.run();
    const path = w.backup("early")?.status?.path;
    await closed();
    w.kube.put({ ...w.podOf("early-00000001")!, status: { phase: "Pending" } } as never);
    w.kube.put({
      ...w.backup("early")!,
      status: { ...w.backup("early")?.status, phase: "Pending" },
    } as never);
    await exchanged();
    w.openMembers("shop-1");
    await runs(2);
    expect(w.backup("early")?.status?.path).not.toBe(path);
    expect(idOf("early")).toBe(clusterId());
  });

  test("Recoverable and the backup age metric count only backups of the current data", async () => {
    await succeeds("old");
    expect(w.condition("Recoverable")).toMatchObject({ status: "True" });
    expect(w.cluster().status?.backup?.last).toBeDefined();
    await closed();
    await exchanged();
    w.openMembers("shop-1");
    await runs(2);
    expect(w.condition("Recoverable")).toMatchObject({ status: "False", reason: "BackupOverdue" });
    expect(w.condition("Recoverable").message).toMatch(
      /^shop has no successful backup of its current data: backup old \(\S+\) was taken before the data was replaced\. Create a MySQLBackup\.$/,
    );
    expect(w.cluster().status?.backup?.last).toBeUndefined();
    expect(w.book.ages()).toEqual([{ cluster: "retail/shop", endedSeconds: 0 }]);
    await succeeds("new");
    expect(w.condition("Recoverable").message).toMatch(/^The last successful backup is new \(/);
  });
});

test("adds a missing full stop to a backup error in the Recoverable condition", async () => {
  await succeeds("good");
  w.ask("bad");
  await w.run();
  w.startJobs();
  w.nowMs += 1_000;
  w.end("bad-00000002", { error: "s3: access denied" }, 1);
  await runs(2);
  expect(w.condition("Recoverable").message).toMatch(
    /^Backup bad failed: s3: access denied\. The last successful backup is good/,
  );
});

test("counts all of a cluster's backups until its cluster ID is known", () => {
  const book = new BackupBook();
  const backup = (name: string, path: string) =>
    ({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLBackup",
      spec: { cluster: "shop" },
      metadata: { name, namespace: "retail" },
      status: { phase: "Succeeded", path, endTime: "2026-11-21T12:00:00Z" },
    }) as const;
  book.note(backup("old", "a/base/1"));
  const good = () => book.of("retail/shop", () => true).good?.name;
  expect(good()).toBe("old");
  book.know("retail/shop", "b");
  expect(good()).toBeUndefined();
});
