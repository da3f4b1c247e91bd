import { expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

test("create prompts for omitted flags and uses the default for an empty answer", async () => {
  const cli = new CliTestHarness();
  cli.isAtTerminal = true;
  cli.promptReplies = ["5", "4Gi", "", ""];
  cli.onSleep = () => {
    const cluster = cli.api.find<MySQLCluster>("MySQLCluster retail/shop");
    if (cluster) cli.api.put({ ...cluster, status: { phase: "Ready", ready: "5/5" } });
  };
  const { out, code } = await cli.runCommand("create", "shop", "--storage=20Gi");
  expect(cli.api.find("MySQLCluster retail/shop")).toMatchObject({
    spec: { instances: 5, storage: { size: "20Gi" }, resources: { requests: { memory: "4Gi" } } },
  });
  expect(out.split("\n").slice(0, 3)).toEqual([
    "Cluster shop is accepting writes (5/5 instances ready)",
    "Applications connect to shop.retail.svc:3306 with the credentials in Secret shop-app",
    "To open a MySQL client, run: kubectl porpoise sql shop -n retail",
  ]);
  expect(code).toBe(0);
});

test("create does not prompt without a terminal or with --yes, and rejects an existing name", async () => {
  const cli = new CliTestHarness();
  expect((await cli.runCommand("create", "shop", "--no-wait")).code).toBe(0);
  cli.isAtTerminal = true;
  expect((await cli.runCommand("create", "till", "--yes", "--no-wait")).code).toBe(0);
  expect(cli.api.all("MySQLCluster").map(({ metadata }) => metadata.name)).toEqual(["shop", "till"]);
  const { err, code } = await cli.runCommand("create", "till", "--yes");
  expect(err).toContain("MySQLCluster retail/till already exists; nothing was changed");
  expect(code).toBe(1);
});

test("create --dry-run rejects invalid flags without contacting the API server", async () => {
  const cli = new CliTestHarness();
  cli.api.dryRunCreate = () => Promise.reject(new Error("unexpected request"));
  const { err, code } = await cli.runCommand("create", "--instances=none", "--dry-run");
  expect(err).toContain("--instances must be a positive integer; got none");
  expect(code).toBe(2);
  expect((await cli.runCommand("create", "--memory=much", "--dry-run")).code).toBe(2);
});

test("create --timeout stops waiting and exits with 6", async () => {
  const cli = new CliTestHarness();
  const { err, code } = await cli.runCommand("create", "shop", "--timeout=1m");
  expect(err).toContain(
    "timed out waiting for MySQLCluster retail/shop (Pending). It is still in progress. To cancel it, run: kubectl delete mysqlcluster shop -n retail",
  );
  expect(code).toBe(6);
});

test("create keeps waiting while pods are unschedulable, and fails if the spec is rejected", async () => {
  const cli = new CliTestHarness();
  const stalled = (reason: string) => () => {
    const cluster = cli.api.find<MySQLCluster>("MySQLCluster retail/shop")!;
    const condition = {
      type: "Stalled",
      status: "True",
      reason,
      message: "No node has room.",
      lastTransitionTime: "",
    };
    cli.api.put({ ...cluster, status: { phase: "Creating", conditions: [condition] } } as never);
  };
  cli.onSleep = stalled("Unschedulable");
  expect((await cli.runCommand("create", "shop", "--timeout=1m")).err).toContain(
    "Creating: No node has room.",
  );
  cli.api.objects.clear();
  cli.onSleep = stalled("Refused");
  expect((await cli.runCommand("create", "shop")).code).toBe(1);
});
