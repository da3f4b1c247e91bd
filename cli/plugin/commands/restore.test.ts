/** Checks that `restore` replaces data only after confirmation. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLRestore, MySQLRestoreStatus } from "../../../api/kinds/mysqlrestore";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { buildSucceededBackup } from "../../../test/kit/plugin/sampleActions";

const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  cli.environment["TZ"] = "Europe/Berlin";
  cli.api.put(buildSampleCluster());
  putBackup("nightly", "2026-11-21T02:30:00Z");
});

function putBackup(name: string, endTime: string, gtid?: string): void {
  const backup: MySQLBackup = {
    ...buildSucceededBackup(name, endTime),
    status: { phase: "Succeeded", endTime, gtid },
  };
  cli.api.put(backup);
}

const restores = (): MySQLRestore[] => cli.api.all<MySQLRestore>("MySQLRestore");
const becomes = (status: MySQLRestoreStatus) => (): void => {
  const [updated] = restores().map((one) => ({ ...one, status }));
  if (updated) cli.api.put(updated);
};

describe("an in-place restore", () => {
  test("prints the resolved target time and asks for the cluster name", async () => {
    cli.promptReplies = ["shop"];
    cli.onSleep = becomes({ phase: "AwaitingConclusion", restoredTo: "2026-11-21T08:41:00Z" });
    const { out, err, code } = await cli.runCommand("restore", "shop", "--to=9:41");
    expect(err).toContain(
      "Recovery target: Saturday, 21 November 2026, 09:41:00 in Europe/Berlin (+01:00); 2026-11-21T08:41:00Z",
    );
    expect(err).toContain("This replaces all data of cluster shop in namespace retail.");
    expect(out).toContain("Restored all databases of cluster shop to 2026-11-21T08:41:00Z\n");
    expect(out).toContain("kubectl porpoise restore shop -n retail --conclude=accept");
    expect(code).toBe(0);
  });

  test.each([
    [["yes"], "not confirmed; nothing was changed", 1],
    [[], "cannot ask for confirmation without a terminal; pass --yes to proceed", 2],
  ])("changes nothing after the answer %j", async (answers, message, exit) => {
    cli.promptReplies = answers;
    const { err, code } = await cli.runCommand("restore", "shop");
    expect(err).toContain(message);
    expect([code, restores()]).toEqual([exit, []]);
  });

  test("requests that events are held, and prints the restore's warnings", async () => {
    cli.onSleep = becomes({ phase: "AwaitingConclusion", warnings: ["Events are held."] });
    const { err } = await cli.runCommand("restore", "shop", "--yes", "--hold-events");
    expect(restores()[0]?.spec.holdEvents).toBe(true);
    expect(err).toContain("Warning: Events are held.");
  });

  test("passes the accepted differences and --no-hold-events to both kinds of restore", async () => {
    const flags = ["--yes", "--no-wait", "--accept-differences=rows,options", "--no-hold-events"];
    await cli.runCommand("restore", "shop", ...flags);
    await cli.runCommand("restore", "shop", ...flags, "--into=again");
    const acceptDifferences = ["rows", "options"];
    expect(restores()[0]?.spec).toMatchObject({ acceptDifferences, holdEvents: false });
    expect(cli.api.find("MySQLCluster retail/again")).toMatchObject({
      spec: { acceptDifferences, bootstrap: { restore: { holdEvents: false } } },
    });
    const { err, code } = await cli.runCommand("restore", "shop", "--accept-differences=row");
    expect([code, err]).toEqual([2, expect.stringContaining("unknown kind of difference row")]);
  });

  test("--release-events releases every hold after confirmation, and starts no restore", async () => {
    const release = async (...flags: string[]) =>
      (await cli.runCommand("restore", "shop", "--release-events", ...flags)).code;
    expect(await release("--yes")).toBe(4);
    const heldEvents = [{ hold: "4b0c1a5e", count: 1, examples: ["app.purge"] }];
    cli.api.put({
      ...buildSampleCluster({ bootstrap: { restore: { backup: "nightly" } } }),
      status: { heldEvents },
    });
    expect([await release(), await release("--yes", "--to=latest"), await release("--dry-run")]).toEqual([
      2, 2, 0,
    ]);
    const readAnnotation = () =>
      cli.api.find("MySQLCluster retail/shop")?.metadata.annotations?.["porpoise.dev/release-events"];
    expect(readAnnotation()).toBeUndefined();
    expect([await release("--yes"), readAnnotation(), restores()]).toEqual([0, "bootstrap,4b0c1a5e", []]);
  });

  test("rejects --hold-events for a table restore", async () => {
    const { err } = await cli.runCommand("restore", "shop", "--yes", "--hold-events", "--table=app.orders");
    expect(err).toContain("--hold-events cannot be used with --table");
    expect(restores()).toEqual([]);
  });

  test("skips the confirmation with --yes", async () => {
    await cli.runCommand("restore", "shop", "--yes", "--no-wait");
    expect(restores()).toHaveLength(1);
  });
});

test("restore --into creates a new cluster without asking for confirmation", async () => {
  const { code } = await cli.runCommand("restore", "shop", "--into=again", "--no-wait");
  expect(code).toBe(0);
  expect(cli.api.find("MySQLCluster retail/again")).toMatchObject({
    spec: { bootstrap: { restore: { backup: "nightly" } } },
  });
});

test("restore --into ends with the steps that open the copied accounts", async () => {
  cli.onSleep = () => {
    const created = cli.api.find<MySQLCluster>("MySQLCluster retail/again");
    if (created) cli.api.put({ ...created, status: { phase: "Ready" } });
  };
  const { out } = await cli.runCommand("restore", "shop", "--into=again");
  expect(out).toContain("stay locked until you apply their MySQLUsers with spec.cluster: again.");
  expect(out).toContain("another metadata.name, and set its spec.name to the account's name");
  expect(out).toContain("ALTER USER ... ACCOUNT UNLOCK");
});

test("restore --into keeps the options that the source takes from a ConfigMap", async () => {
  const configFrom = [{ configMap: "tuning" }];
  cli.api.put(buildSampleCluster({ configFrom }));
  await cli.runCommand("restore", "shop", "--into=again", "--no-wait");
  expect(cli.api.find("MySQLCluster retail/again")).toMatchObject({ spec: { configFrom } });
});

test("restore --into leaves out the snapshot that the source was created from", async () => {
  cli.api.put(buildSampleCluster({ storage: { size: "77Gi", dataSource: { name: "last-year" } } }));
  await cli.runCommand("restore", "shop", "--into=again", "--no-wait");
  expect(cli.api.find("MySQLCluster retail/again")).toHaveProperty("spec.storage", { size: "77Gi" });
});

describe("restore --table", () => {
  const tables = [{ database: "app", name: "orders" }];

  test("replaces only the named tables, after confirmation", async () => {
    cli.promptReplies = ["shop"];
    const { err } = await cli.runCommand("restore", "shop", "--table=app.orders", "--no-wait");
    expect(err).toContain("This replaces app.orders of cluster shop");
    expect(restores()[0]?.spec).toEqual({ cluster: "shop", confirm: "shop", backup: "nightly", tables });
  });

  test("with --into makes copies in a database instead of a cluster, and asks for no confirmation", async () => {
    cli.onSleep = becomes({ phase: "AwaitingConclusion", restoredTo: "2026-11-21T08:41:00Z" });
    const { out, code } = await cli.runCommand("restore", "shop", "--table=app.orders", "--into=copy");
    expect(out).toContain(
      "Restored app.orders of cluster shop as of 2026-11-21T08:41:00Z into database copy",
    );
    expect(restores()[0]?.spec).toEqual({ cluster: "shop", backup: "nightly", tables, into: "copy" });
    expect([code, cli.api.all("MySQLCluster").length]).toEqual([0, 1]);

    cli.onSleep = becomes({ phase: "Reverted" });
    const reverted = await cli.runCommand("restore", "shop", "--conclude=revert", "--yes");
    expect(reverted.err).toContain("This drops the copy of table app.orders in database copy.");
    expect(reverted.out).toBe("Restore reverted: dropped the copy of table app.orders in database copy\n");
  });
});

describe("restore --skip", () => {
  const restoreLatest = (...flags: string[]) =>
    cli.runCommand("restore", "shop", "--to=latest", "--yes", "--no-wait", ...flags);
  beforeEach(() => {
    putBackup("nightly", "2026-11-21T02:30:00Z", `${UUID}:1-10`);
    putBackup("morning", "2026-11-21T06:30:00Z", `${UUID}:1-20`);
  });

  test("starts from a backup that precedes all skipped transactions", async () => {
    await restoreLatest(`--skip=${UUID}:25`, `--skip=${UUID}:15`);
    expect(restores()[0]?.spec).toMatchObject({ backup: "nightly", skipGtids: `${UUID}:15:25` });
  });

  test("fails if every backup contains a skipped transaction", async () => {
    const { err, code } = await restoreLatest(`--skip=${UUID}:5`);
    expect(err).toContain("already contains a skipped transaction");
    expect([code, restores()]).toEqual([4, []]);
  });

  test("passes --accept-skip-conflicts to both kinds of restore, and rejects it without --skip", async () => {
    expect((await restoreLatest("--accept-skip-conflicts")).code).toBe(2);
    const flags = [`--skip=${UUID}:25`, "--accept-skip-conflicts"];
    expect((await restoreLatest(...flags)).err).toContain("cannot detect transactions that only read");
    expect(restores()[0]?.spec.acceptSkipConflicts).toBe(true);
    await restoreLatest(...flags, "--into=again");
    expect(cli.api.find("MySQLCluster retail/again")).toHaveProperty(
      "spec.bootstrap.restore.acceptSkipConflicts",
      true,
    );
  });

  test("also applies to a new cluster", async () => {
    await restoreLatest(`--skip=${UUID}:25`, "--into=again");
    expect(cli.api.find("MySQLCluster retail/again")).toMatchObject({
      spec: { bootstrap: { restore: { backup: "morning", skipGtids: `${UUID}:25` } } },
    });
  });
});

describe("restore --conclude", () => {
  beforeEach(async () => {
    await cli.runCommand("restore", "shop", "--yes", "--no-wait");
    becomes({ phase: "AwaitingConclusion" })();
  });

  test("asks for confirmation and waits for the result", async () => {
    cli.promptReplies = ["shop"];
    cli.onSleep = becomes({ phase: "Reverted" });
    const { out, err, code } = await cli.runCommand("restore", "shop", "--conclude=revert");
    expect(err).toContain("Everything written since the restore is lost");
    expect(restores()[0]?.spec.conclude).toBe("revert");
    expect([out, code]).toEqual(["Restore reverted: the previous data is in use again\n", 0]);
  });

  test("fails if no restore is waiting", async () => {
    becomes({ phase: "Accepted" })();
    const { err, code } = await cli.runCommand("restore", "shop", "--conclude=accept", "--yes");
    expect(err).toContain("cluster shop has no restore that is waiting to be accepted or reverted");
    expect(code).toBe(4);
  });
});

test.each([
  [["--to=soon"], "is not a valid time", 2],
  [
    ["--to=20 Nov 9:00"],
    "no backup of cluster shop can be restored to that target; the earliest restorable time is 2026-11-21T02:30:00Z",
    4,
  ],
  [["--backup=weekly"], "MySQLBackup weekly not found in namespace retail", 4],
  [["--into=again", "--database=orders"], "omit --database", 2],
  [["--table=orders"], '--table must have the form database.table; got "orders"', 2],
  [["--table=app.orders", "--database=app"], "--table and --database cannot be combined", 2],
  [[`--skip=${UUID}:5`], "add --to", 2],
  [["--to=latest", "--skip=5"], '--skip must be a GTID or a GTID set; got "5"', 2],
])("restore rejects %j", async (flags, message, exit) => {
  const { err, code } = await cli.runCommand("restore", "shop", ...flags);
  expect(err).toContain(message);
  expect(code).toBe(exit);
});
