/** Tests repairs of two unhealthy members that test/models/cluster/repairs does not reach. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;
const REPLICAS = ["shop-1", "shop-2"];
const STOPPED = { ready: false, applierError: "error 3819" };

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  for (const name of REPLICAS) {
    const metadata = { name: `data-${name}-0`, namespace: "retail", uid: name };
    harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
  }
});

const listWiped = () =>
  REPLICAS.filter((name) => !harness.kube.find(`PersistentVolumeClaim retail/data-${name}-0`));
const getCommand = () => harness.cluster().status?.nextStep?.command;
const getIntent = () => [...harness.agents.intents.values()][0].at(-1)!;

function rebuild(name: string, ...instances: string[]): void {
  harness.nowMs += 1_000;
  harness.createOperation(name, { type: "rebuild", rebuild: { instances, acceptLoss: true } });
}

test("under a closed primary, a diverged member is asked to clone in place", async () => {
  harness.agents.updateMember("shop-0", { ready: false });
  for (const name of REPLICAS)
    harness.agents.updateMember(name, {
      ready: false,
      errant: "u:1",
      serverUuid: name,
      rebuildsInPlace: true,
    });
  await harness.reconcile();
  expect(getCommand()).toBe("kubectl porpoise rebuild shop-1 -n retail --accept-loss");
  harness.agents.onRebuild = () => {
    throw new Error("there is no donor");
  };
  rebuild("act", "shop-1");
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe(
    "Waiting for shop-1 to accept the rebuild: there is no donor.",
  );
  expect(listWiped()).toEqual([]);
});

test("a rebuild of two instances begins with the one that does not acknowledge", async () => {
  harness.agents.updateMember("shop-1", STOPPED);
  harness.agents.updateMember("shop-2", { ready: false, errant: "u:1" });
  await harness.reconcile();
  rebuild("act", ...REPLICAS);
  await harness.reconcileTimes(3);
  expect(listWiped()).toEqual(["shop-2"]);
  expect(getIntent().rebuilding).toContain("shop-2");
});

test("a repair overtakes a restart that waits for it, but not another repair", async () => {
  for (const name of REPLICAS) harness.agents.updateMember(name, STOPPED);
  harness.createOperation("restart", { type: "restart", restart: { instances: ["shop-0"] } });
  await harness.reconcile();
  rebuild("first", "shop-1");
  rebuild("second", "shop-2");
  await harness.reconcileTimes(3);
  expect(listWiped()).toEqual(["shop-1"]);
  expect(["restart", "first", "second"].map((name) => harness.status(name).phase)).toEqual([
    "Running",
    "Running",
    "Queued",
  ]);
  expect(harness.getProgressMessage("restart")).toBe(
    "Waiting for MySQLOperation first to finish (to cancel it, set its spec.cancel: true).",
  );
  harness.cancel("restart");
  await harness.reconcile();
  expect(harness.getProgressMessage("restart")).toContain("The cancellation takes effect afterwards");
});

test("unfence overtakes a restart that waits for the fenced instance", async () => {
  harness.createOperation("fence", { type: "fence", fence: { instances: ["shop-2"] } });
  await harness.reconcile();
  harness.agents.updateMember("shop-2", { ready: false, fenced: { by: "ada", since: "" } });
  await harness.reconcile();
  harness.createOperation("restart", { type: "restart", restart: { instances: ["shop-0"] } });
  await harness.reconcile();
  expect(getCommand()).toBe("kubectl porpoise unfence shop-2 -n retail");
  harness.createOperation("unfence", { type: "unfence", unfence: { instances: ["shop-2"] } });
  await harness.reconcileTimes(2);
  expect(getIntent().fenced).toBeUndefined();
});

test("unfence finishes with the next step once only a recovery can help", async () => {
  const leaderless = { role: "replica", ready: false, leader: undefined, rebuildsInPlace: true } as const;
  const voters = [...harness.agents.members.values()].map(({ memberId }) => memberId);
  const configuration = { term: 1, version: 2, voters, witnesses: [], k: 1 };
  harness.agents.updateMember("shop-0", { ...leaderless, configuration });
  harness.agents.updateMember("shop-1", {
    ...leaderless,
    memberId: "shop-1.new",
    term: 0,
    configuration: undefined,
  });
  harness.agents.updateMember("shop-2", { ...leaderless, mysqld: "down", abstains: true });
  harness.createOperation("unfence", { type: "unfence", unfence: { instances: ["shop-2"] } });
  await harness.reconcileTimes(2);
  expect(harness.status("unfence").phase).toBe("Running");
  harness.nowMs += 60_000;
  await harness.reconcileTimes(2);
  expect(harness.status("unfence").result).toMatch(
    /^shop-2 is unfenced, but cannot become ready without a primary\. .* Run: kubectl porpoise recover shop -n retail$/,
  );
});
