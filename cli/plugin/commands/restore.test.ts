/** Checks that `restore` replaces data only after confirmation. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLRestore, MySQLRestoreStatus } from "../../../api/kinds/mysqlrestore";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

let person: CliTestHarness;
beforeEach(() => {
  person = new CliTestHarness();
  person.environment["TZ"] = "Europe/Berlin";
  person.api.put(buildSampleCluster());
  const backup: MySQLBackup = {
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLBackup",
    metadata: { name: "nightly", namespace: "retail" },
    spec: { cluster: "shop" },
    status: { phase: "Succeeded", endTime: "2026-11-21T02:30:00Z" },
  };
  person.api.put(backup);
});

const restores = (): MySQLRestore[] => person.api.all("MySQLRestore") as MySQLRestore[];
const becomes = (status: MySQLRestoreStatus) => (): void => {
  const [one] = restores();
  if (one) person.api.put({ ...one, status });
};

describe("an in-place restore", () => {
  test("prints the resolved target time and asks for the cluster name", async () => {
    person.answers = ["shop"];
    person.meanwhile = becomes({ phase: "AwaitingConclusion", restoredTo: "2026-11-21T08:41:00Z" });
    const { out, err, code } = await person.runCommand("restore", "shop", "--to=9:41");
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
    person.answers = answers;
    const { err, code } = await person.runCommand("restore", "shop");
    expect(err).toContain(message);
    expect([code, restores()]).toEqual([exit, []]);
  });

  test("skips the confirmation with --yes", async () => {
    await person.runCommand("restore", "shop", "--yes", "--no-wait");
    expect(restores()).toHaveLength(1);
  });
});

test("restore --into creates a new cluster without asking for confirmation", async () => {
  const { code } = await person.runCommand("restore", "shop", "--into=again", "--no-wait");
  expect(code).toBe(0);
  expect(person.api.find("MySQLCluster retail/again")).toMatchObject({
    spec: { bootstrap: { restore: { backup: "nightly" } } },
  });
});

describe("restore --conclude", () => {
  beforeEach(async () => {
    await person.runCommand("restore", "shop", "--yes", "--no-wait");
    becomes({ phase: "AwaitingConclusion" })();
  });

  test("asks for confirmation and waits for the result", async () => {
    person.answers = ["shop"];
    person.meanwhile = becomes({ phase: "Reverted" });
    const { out, err, code } = await person.runCommand("restore", "shop", "--conclude=revert");
    expect(err).toContain("Everything written since the restore is lost");
    expect(restores()[0]?.spec.conclude).toBe("revert");
    expect([out, code]).toEqual(["Restore reverted: the previous data is in use again\n", 0]);
  });

  test("fails if no restore is waiting", async () => {
    becomes({ phase: "Accepted" })();
    const { err, code } = await person.runCommand("restore", "shop", "--conclude=accept", "--yes");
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
])("restore rejects %j", async (flags, message, exit) => {
  const { err, code } = await person.runCommand("restore", "shop", ...flags);
  expect(err).toContain(message);
  expect(code).toBe(exit);
});
