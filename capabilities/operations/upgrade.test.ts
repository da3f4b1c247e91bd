/** Tests the upgrade operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ image: "corp/mysql:9.7.4" });
});

const requestUpgrade = (more: object = {}): void =>
  harness.createOperation("up", {
    type: "upgrade",
    upgrade: { version: "9.7.5", image: "corp/mysql:9.7.5" },
    ...more,
  });
const spec = () => ({ version: harness.cluster().spec.version, image: harness.cluster().spec.image });
const restarted = () => harness.listDeleteCalls("Pod").map((call) => /shop-\d/.exec(call)?.[0]);

/** Runs the controller, Kubernetes and the agents in turn. A requested switchover always succeeds. */
async function advance(
  runs: number,
  overrideStatus: (name: string) => Partial<MemberStatus> = () => ({}),
): Promise<void> {
  for (let run = 0; run < runs; run += 1) {
    await harness.reconcile();
    harness.syncStatefulSets();
    const leader = harness.agents.requests.includes("transfer shop-0") ? "shop-1" : "shop-0";
    harness.simulateHealthyMembers([leader, ...SAMPLE_VOTER_NAMES.filter((name) => name !== leader)]);
    for (const name of SAMPLE_VOTER_NAMES) {
      harness.agents.updateMember(name, { mysqlVersion: "9.7.5", ...overrideStatus(name) });
    }
  }
}

test("upgrade sets the version and image, restarts the former primary last, and succeeds when all instances run it", async () => {
  requestUpgrade();
  await harness.reconcileTimes(2);
  expect(spec()).toEqual({ version: "9.7.5", image: "corp/mysql:9.7.5" });
  expect(harness.status("up").before).toEqual({ version: "9.7", image: "corp/mysql:9.7.4" });
  harness.applySpec(harness.cluster().spec);
  await advance(12);
  expect(restarted()).toEqual(["shop-2", "shop-1", "shop-0"]);
  expect(harness.status("up")).toMatchObject({
    phase: "Succeeded",
    result: "Every instance now runs MySQL 9.7.5 (previously 9.7).",
  });
});

test("upgrade rolls back when the first instance fails to start, and restarts only that instance again", async () => {
  requestUpgrade();
  await harness.reconcileTimes(2);
  harness.applySpec(harness.cluster().spec);
  const cause = "mysqld ended while starting: unknown variable";
  const overrideStatus = (name: string): Partial<MemberStatus> =>
    name === "shop-2" &&
    harness.kube.find("Pod retail/shop-2-0")?.metadata.annotations?.["porpoise.dev/revision"] !== first
      ? { ready: false, mysqld: "down", cause }
      : {};
  const first = harness.kube.find("Pod retail/shop-2-0")?.metadata.annotations?.["porpoise.dev/revision"];
  await advance(4, overrideStatus);
  expect(harness.status("up").phase).toBe("Running");
  harness.nowMs += 60_000;
  await advance(2, overrideStatus);
  expect(harness.status("up")).toMatchObject({
    phase: "Failed",
    result: `shop-2 failed to start: ${cause}. Reverted spec.version to 9.7 and spec.image to corp/mysql:9.7.4.`,
  });
  expect(harness.steps("up").at(-1)).toBe("put spec.version back Succeeded");
  expect(spec()).toEqual({ version: "9.7", image: "corp/mysql:9.7.4" });
  harness.applySpec(harness.cluster().spec);
  await advance(6, overrideStatus);
  expect(restarted()).toEqual(["shop-2", "shop-2"]);
  expect(harness.cluster().status?.phase).toBe("Ready");
});

test("upgrade rolls back when it is cancelled before the primary is upgraded", async () => {
  requestUpgrade();
  await harness.reconcileTimes(2);
  harness.applySpec(harness.cluster().spec);
  await advance(3);
  harness.cancel("up");
  await harness.reconcile();
  expect(harness.status("up").result).toBe(
    "Cancelled. Reverted spec.version to 9.7 and spec.image to corp/mysql:9.7.4.",
  );
  expect(spec().image).toBe("corp/mysql:9.7.4");
});

test.each([
  {
    name: "removed features that are in use",
    upgradeFindings: [{ message: "accounts with x: a@%" }],
    phase: "Failed",
    expectedMessage: /no longer supports .* x: a@%/,
  },
  {
    name: "a passed check",
    upgradeFindings: [],
    phase: "Succeeded",
    expectedMessage: /^The upgrade check passed: shop uses no/,
  },
])(
  "checkOnly leaves the spec unchanged and reports $name",
  async ({ upgradeFindings, phase, expectedMessage }) => {
    harness.agents.upgradeFindings = upgradeFindings;
    harness.kube.update(harness.cluster(), { status: { version: "8.4.2" } });
    harness.agents.updateAllMembers({ mysqlVersion: "8.4.2" });
    harness.createOperation("up", { type: "upgrade", upgrade: { version: "9.7", checkOnly: true } });
    await harness.reconcileTimes(2);
    harness.finishSchemaChecks();
    await harness.reconcile();
    expect(harness.status("up")).toMatchObject({ phase, result: expect.stringMatching(expectedMessage) });
    expect(spec()).toEqual({ version: "9.7", image: "corp/mysql:9.7.4" });
  },
);
