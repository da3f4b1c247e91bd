/**
 * Fails each of the controller's writes during a restore once, before or after it takes effect. The restore
 * must reach the same result as an undisturbed one.
 */
import { describe, expect, test } from "vitest";
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { reconcileCluster } from "../../core/loop/reconcile";
import { VOLUME_SNAPSHOT_TYPE } from "../jobs/snapshots";
import { sampleVariants } from "../../../test/kit/variants";

const MAX_RECONCILES = 40;
/** A quick run injects one in this many failures. The number is odd, so that both timings occur. */
const SAMPLING_INTERVAL = 17;

class InterruptedRestores extends RestoreTestHarness {
  writes = 0;
  canFail: (written: KubeObject | KubeObjectRef) => boolean = () => true;
  /** The result of the next Job that finishes. */
  nextJobResult: object = { ...SUCCESSFUL_BACKUP_RESULT, refused: ["view shop.broken"] };

  failWrite(number: number, when: "before" | "after"): void {
    const wrap = (target: object, method: string): void => {
      const original = Reflect.get(target, method).bind(target);
      Reflect.set(target, method, async (...parameters: unknown[]) => {
        const fails = this.canFail(parameters[0] as KubeObjectRef) && ++this.writes === number;
        if (fails && when === "before") throw new Error("injected");
        const result = await original(...parameters);
        if (fails) throw new Error("injected");
        return result;
      });
    };
    for (const method of ["create", "apply", "patch", "delete"]) wrap(this.kube, method);
    for (const method of ["restore", "transfer"]) wrap(this.agents, method);
  }

  /** Runs the controller, and simulates Kubernetes and the Jobs between reconciles. */
  async runUntil(isDone: () => boolean, playAgents?: () => void): Promise<void> {
    for (let run = 0; run < MAX_RECONCILES; run += 1) {
      await this.reconcile().catch((error: Error) => expect(error.message).toContain("injected"));
      if (isDone()) return;
      const conditions = [{ type: "Ready", status: "True", reason: HEALTHY_REASON, message: "" }];
      for (const user of this.kube.all("MySQLUser")) this.kube.putStatus(user, { conditions });
      this.kube.collectGarbage();
      this.startJobs();
      for (const { metadata } of this.jobs()) this.finishJob(metadata.name, this.nextJobResult);
      playAgents?.();
    }
    throw new Error(`not done after ${MAX_RECONCILES} runs: ${String(isDone)}`);
  }

  isInPhase(...phases: string[]): boolean {
    return phases.includes(this.getRestore("back").status?.phase ?? "");
  }
}

type Conclusion = "accept" | "revert";
/**
 * Calls `arm` where failure injection should start, and returns a result that the failures must not affect.
 */
type Scenario = (harness: InterruptedRestores, arm: () => void) => Promise<unknown>;

const newCluster: Scenario = async (harness, arm) => {
  harness.kube.put(
    buildSampleCluster({
      backup: SAMPLE_BACKUP_STORES,
      bootstrap: { restore: { store: "main", path: "5e0c/base/x" } },
    }),
  );
  harness.nextJobResult = { ...SUCCESSFUL_BACKUP_RESULT, accounts: ["joe@%"] };
  arm();
  let hasJobEnded = false;
  await harness.runUntil(
    () => harness.cluster().status?.phase === "Ready",
    () => {
      if (!hasJobEnded)
        expect(harness.listStatefulSetNames(), "no instance starts before its data is restored").toEqual([]);
      hasJobEnded ||= harness.jobs().length > 0;
      harness.syncStatefulSets();
      if (harness.listStatefulSetNames().length > 0) harness.simulateHealthyMembers();
    },
  );
  expect(harness.cluster().status?.restored?.accounts).toEqual(["joe@%"]);
  return Object.keys(harness.cluster().status?.restored ?? {}).sort();
};

/**
 * The first Job fails, and its retry succeeds. The scenario ends with the restore, because `newCluster` covers
 * the creation of the instances. The controller does not tell a dump from a physical backup.
 */
async function fillAfterFailedJob(harness: InterruptedRestores, spec: MySQLClusterSpec, arm: () => void) {
  const volume = () => harness.kube.find("PersistentVolumeClaim retail/data-shop-0-0");
  const hasInstances = (): boolean => harness.listStatefulSetNames().includes("shop-0");
  harness.kube.put(buildSampleCluster(spec));
  harness.nextJobResult = { error: "The disk is full." };
  arm();
  await harness.runUntil(() => harness.cluster().status?.phase === "Failed");
  expect(volume() === undefined, "only a snapshot's volume is replaced").toBe(spec.storage !== undefined);
  harness.nextJobResult = SUCCESSFUL_BACKUP_RESULT;
  harness.kube.objects.delete(`Job retail/${harness.jobs()[0].metadata.name}`);
  harness.kube.collectGarbage();
  await harness.runUntil(hasInstances, () => {
    if (volume()?.metadata.annotations?.[ANNOTATION.restored] === "begun")
      expect(harness.condition("Stalled").message).toContain("The disk is full.");
  });
  await harness.runUntil(() => harness.condition("Stalled").status === "False");
  expect(harness.kube.find(`Secret retail/${resourceNames.link("shop")}`)).toBeUndefined();
  return volume()?.metadata.annotations?.[ANNOTATION.restored];
}

const fromSnapshot: Scenario = async (harness, arm) => {
  const metadata = { name: "monday", namespace: "retail" };
  harness.kube.put({ ...VOLUME_SNAPSHOT_TYPE, metadata, status: { readyToUse: true } } as KubeObject);
  harness.canFail = isOfRestore;
  const spec = { storage: { dataSource: { name: "monday" } } };
  expect(await fillAfterFailedJob(harness, spec, arm)).toBe("VolumeSnapshot monday");
};

const fromClone: Scenario = async (harness, arm) => {
  harness.kube.put(buildSampleCluster({ instances: 1 }, { name: "donor", uid: "donor" }));
  await reconcileCluster(harness.dependencies, "retail/donor");
  harness.kube.putStatus(harness.kube.find("MySQLCluster retail/donor")!, { primary: "donor-0" });
  harness.canFail = isOfRestore;
  const spec = { bootstrap: { clone: { cluster: "donor" } } };
  expect(await fillAfterFailedJob(harness, spec, arm)).toBe("cluster retail/donor");
};

/** The cluster, its first volume, the Job with its companions, and the Secret with the donor's account. */
function isOfRestore(written: KubeObject | KubeObjectRef): boolean {
  const { name } = "metadata" in written ? written.metadata : written;
  return (
    written.kind === "MySQLCluster" ||
    name === resourceNames.link("shop") ||
    /^(data|shop-restore)-/.test(name)
  );
}

const inPlace =
  (conclude: Conclusion): Scenario =>
  async (harness, arm) => {
    await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    const effects: string[] = [];
    let handled = 0;
    const playAgents = (): void => {
      const { members } = harness.agents;
      const isSwapped = (): boolean =>
        members.get("shop-1")?.clusterId === harness.getRestore("back").status?.swap?.clusterId;
      for (const order of harness.listAgentRequests.slice(handled)) {
        if (order.startsWith("transfer")) harness.openMembers("shop-1");
        else if (order.startsWith("swap") && !isSwapped()) {
          expect([...members.values()].filter(({ role }) => role === "primary")).toEqual([]);
          harness.completeDataSwap("shop-1", { opens: false });
          effects.push(order);
        } else if (effects.at(-1) !== order) effects.push(order);
      }
      handled = harness.listAgentRequests.length;
      if (harness.isClosed() && !isSwapped()) harness.closeMembers();
      if (!harness.isClosed() && isSwapped()) harness.openMembers("shop-1");
      expect(harness.cluster().metadata.annotations?.[ANNOTATION.revokedClusterIds]).toBeUndefined();
    };
    harness.createRestore("back");
    arm();
    await harness.runUntil(() => harness.isInPhase("AwaitingConclusion"), playAgents);
    harness.changeRestore("back", { conclude });
    await harness.runUntil(
      () => harness.isInPhase("Accepted", "Reverted") && !harness.isClosed(),
      playAgents,
    );
    playAgents();
    expect(effects).toEqual([
      "swap prepared of shop-1",
      ...(conclude === "revert" ? ["swap former of shop-1"] : []),
      "discard former of shop-1",
    ]);
    return harness.describeRestore("back");
  };

const singleDatabases =
  (conclude: Conclusion): Scenario =>
  async (harness, arm) => {
    await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    harness.createRestore("back", { databases: ["shop"] });
    arm();
    await harness.runUntil(() => harness.isInPhase("AwaitingConclusion"));
    await harness.runUntil(() => harness.kube.all("MySQLUser").length === 0);
    expect(harness.describeRestore("back")).toContain("view shop.broken");
    harness.changeRestore("back", { conclude });
    await harness.runUntil(() => harness.isInPhase("Accepted", "Reverted"));
    expect(harness.kube.all("MySQLUser")).toEqual([]);
    return harness.describeRestore("back");
  };

describe.each<[string, Scenario]>([
  ["into a new cluster", newCluster],
  ["from a snapshot", fromSnapshot],
  ["by cloning another cluster", fromClone],
  ["in place that is accepted", inPlace("accept")],
  ["in place that is reverted", inPlace("revert")],
  ["of single databases that is accepted", singleDatabases("accept")],
  ["of single databases that is reverted", singleDatabases("revert")],
])("a restore %s", async (_, scenario) => {
  const undisturbed = new InterruptedRestores();
  const expected = await scenario(undisturbed, () => undisturbed.failWrite(0, "before"));
  expect(undisturbed.writes).toBeGreaterThan(10);
  const failures = Array.from({ length: undisturbed.writes }, (_write, index) =>
    (["before", "after"] as const).map((when) => [index + 1, when] as const),
  ).flat();
  test.each(sampleVariants(failures, SAMPLING_INTERVAL))(
    "completes when write %i fails %s it takes effect",
    async (number, when) => {
      const harness = new InterruptedRestores();
      await expect(scenario(harness, () => harness.failWrite(number, when))).resolves.toEqual(expected);
    },
  );
});

test("keeps the error of a failed database swap visible until a retry succeeds", async () => {
  const harness = new InterruptedRestores();
  const failed = () => harness.getRestore("back").status?.conditions?.find(({ type }) => type === "Failed");
  const isTaking = (): boolean => harness.describeRestore("back").includes("Waiting for Job take-");
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  harness.createRestore("back", { databases: ["shop"] });
  await harness.runUntil(isTaking);
  harness.nextJobResult = { error: "The tables are locked." };
  await harness.runUntil(() => !isTaking());
  harness.nowMs += 61_000;
  await harness.runUntil(isTaking);
  expect(failed()).toMatchObject({ status: "False", reason: "Error", message: "The tables are locked." });
  harness.nextJobResult = { refused: [] };
  await harness.runUntil(() => harness.isInPhase("AwaitingConclusion"));
  expect(failed()?.reason).toBe(HEALTHY_REASON);
});
