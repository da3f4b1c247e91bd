import { beforeEach, expect, test } from "vitest";
import { buildInstanceHostname } from "../../api/kinds/names";
import { EXTERNAL_SERVER_ID } from "../../api/wire/externalServer";
import type { TransactionSkipReport, WriterRoleRequest } from "../../api/wire/site";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const gtid = "aaaaaaaa-0000-4000-8000-000000000001:7";
const problem = `transaction ${gtid} failed with error 1064`;
const status = {
  phase: "follows",
  epoch: 0,
  writer: EXTERNAL_SERVER_ID,
  problem,
  hasApplierError: true,
  failedGtid: gtid,
};

let harness: OperationTestHarness;
let lastRequest: WriterRoleRequest | undefined;

async function reconcileWith(skip: TransactionSkipReport): Promise<void> {
  harness.agents.onSiteCommand = (_, request) => {
    lastRequest = request;
    return { status, gtids: "", missing: 0, skip };
  };
  await harness.reconcile();
}

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  const data = { username: btoa("mover"), password: btoa("secret") };
  harness.kube.putAt("Secret retail/old", { data });
  const replicaOf = { endpoints: [{ host: "db" }], secretName: "old", exclude: { tables: ["a.cache"] } };
  harness.applySpec({ ...harness.cluster().spec, replicaOf });
  harness.agents.updateMember("shop-0", { site: status });
  await harness.reconcile();
  harness.createOperation("act", { type: "skip", skip: { gtid, replaceWith: ["DROP TABLE a.t"] } });
  await reconcileWith({ state: "running" });
});

test("the Stalled condition gives the command that skips the transaction", () => {
  expect(harness.condition("Stalled").message).toContain(`kubectl porpoise skip shop -n retail ${gtid}`);
});

test("the agents are told which tables are excluded", () => {
  const intents = harness.agents.intents.get(buildInstanceHostname("shop", "shop-0", "retail"));
  expect(intents?.at(-1)?.site?.excludedTables).toEqual(["a.cache"]);
});

test.each<[TransactionSkipReport, string, string]>([
  [
    { state: "committed", detail: problem },
    "Succeeded",
    `Replaced ${gtid} with 1 statement. Replication had stopped because ${problem}.`,
  ],
  [{ state: "executed" }, "Succeeded", "either by a retry or by this operation"],
  [{ state: "failed", detail: "error 1051" }, "Failed", "error 1051. Replication is still stopped"],
  [{ state: "rejected", detail: "no transaction has failed" }, "Failed", "Nothing was skipped"],
])("records the outcome %j in the result and in an event", async (report, phase, result) => {
  expect(lastRequest).toMatchObject({ do: "skip", gtid, statements: ["DROP TABLE a.t"], mayStart: true });
  await reconcileWith(report);
  expect(harness.status("act")).toMatchObject({ phase, result: expect.stringContaining(result) });
  expect(harness.events(phase).join()).toContain(result);
});

test("a cancellation waits for a running replacement and starts none", async () => {
  harness.cancel("act");
  await reconcileWith({ state: "running" });
  expect([harness.status("act").phase, lastRequest]).toMatchObject(["Running", { mayStart: false }]);
  await reconcileWith({ state: "waiting" });
  expect(harness.status("act").phase).toBe("Cancelled");
});
