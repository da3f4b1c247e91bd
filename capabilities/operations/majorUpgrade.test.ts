/** Upgrades from 8.0 to 8.4 through whole reconciliations, with instances whose data stay converted. */
import { describe, expect, test } from "vitest";
import { AgentTooOldError } from "../../lib/agentClient/client";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { CONTROLLER_PODS } from "../../api/kinds/names";
import type { Pod } from "../../lib/kube/objects";
import { KubeError } from "../../lib/kube/port";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import { chooseTestSize, sampleVariants } from "../../test/kit/variants";

const NATIVE = { message: "native accounts: legacy@%", unlessOption: "mysql_native_password" };
const MAX_STEPS = 25;
const HOUR_MS = 3_600_000;

class UpgradeWorld extends OperationTestHarness {
  voters = SAMPLE_VOTER_NAMES;
  readonly converted = new Set<string>();
  newSeriesStarts = true;

  static async create(spec: MySQLClusterSpec = {}): Promise<UpgradeWorld> {
    const world = new UpgradeWorld();
    world.voters = SAMPLE_VOTER_NAMES.slice(0, spec.instances);
    await world.createReadyCluster({ version: "8.0", ...spec }, world.voters);
    await world.advance(2);
    return world;
  }

  get primary(): string {
    return this.agents.asked.includes("transfer shop-0") ? "shop-1" : "shop-0";
  }

  get version() {
    return this.cluster().spec.version;
  }

  upgrade(image?: string): void {
    this.createOperation("up", { type: "upgrade", timeout: "1h", upgrade: { version: "8.4", image } });
  }

  edit(spec: MySQLClusterSpec): void {
    this.applySpec({ ...this.cluster().spec, ...spec });
  }

  /** Creates the missing pods, and lets every agent report the version of its pod's image. */
  startPods(): void {
    this.syncStatefulSets();
    this.simulateHealthyMembers([this.primary, ...this.voters.filter((name) => name !== this.primary)]);
    for (const name of this.voters) {
      const isNew = this.kube.find<Pod>(`Pod retail/${name}-0`)!.spec!.containers[0].image!.endsWith(":8.4");
      const starts = isNew ? this.newSeriesStarts : !this.converted.has(name);
      if (isNew && starts) this.converted.add(name);
      this.agents.members.set(name, {
        ...this.agents.members.get(name)!,
        bundle: { sha256: this.agents.asked.includes(`renew ${name} new`) ? "new" : "old" },
        ...(starts
          ? { mysqlVersion: isNew ? "8.4.2" : "8.0.33" }
          : { role: "replica", ready: false, mysqld: "down", cause: "mysqld ended while starting" }),
      });
    }
  }

  async advance(steps: number, isDone = () => false): Promise<void> {
    for (let step = 0; step < steps && !isDone(); step++) {
      await this.run();
      this.finishSchemaChecks();
      this.startPods();
    }
  }

  readonly hasEnded = (): boolean => this.status("up").result !== undefined;

  async finish() {
    await this.advance(MAX_STEPS, this.hasEnded);
    return this.status("up");
  }
}

describe("a failure at every step of the operation", { timeout: 120_000 }, () => {
  test.each(["before", "after"])("it completes when the controller dies %s any write", async (when) => {
    let failAt = 1;
    for (let writes = Infinity; writes >= failAt; failAt += chooseTestSize({ quick: 5, full: 1 })) {
      const world = await UpgradeWorld.create();
      writes = 0;
      let isDead = false;
      for (const verb of ["patch", "delete", "apply"] as const) {
        const write = world.kube[verb].bind(world.kube);
        world.kube[verb] = async (...args) => {
          if (isDead) throw new KubeError(503, verb, "injected");
          if (++writes !== failAt) return write(...args);
          isDead = true;
          if (when === "after") await write(...args);
          throw new KubeError(503, verb, "injected");
        };
      }
      world.upgrade();
      await world
        .advance(MAX_STEPS, () => isDead || world.hasEnded())
        .catch((error) => expect(String(error)).toContain("injected"));
      isDead = false;
      world.restartController();
      await world.sweep();
      expect((await world.finish()).phase, `write ${failAt}`).toBe("Succeeded");
      expect([...world.converted], `write ${failAt}`).toEqual(["shop-2", "shop-1", "shop-0"]);
    }
    expect(failAt).toBeGreaterThan(15);
  });

  const cases = [1, 3].flatMap((instances) =>
    ["cancellation", "timeout"].flatMap((fault) =>
      [false, true].map((outage) => ({ instances, fault, outage })),
    ),
  );
  test.each(sampleVariants(cases, 3))(
    "a $fault never rolls back a converted primary (instances: $instances, outage: $outage)",
    async ({ instances, fault, outage }) => {
      const outcomes = new Set();
      for (let step = 1; step < MAX_STEPS; step++) {
        const world = await UpgradeWorld.create({ instances });
        world.upgrade();
        await world.advance(step);
        if (world.hasEnded()) break;
        const isConverted = world.converted.has(world.primary);
        if (outage) world.agents.members.clear();
        if (fault === "timeout") world.nowMs += HOUR_MS;
        else world.cancel("up");
        const { result } = await world.finish();
        expect(result, `step ${step}`).toBeDefined();
        const isUndecided = outage && fault === "timeout" && world.converted.size > 0;
        expect(world.version, `step ${step}: ${result}`).toBe(isConverted || isUndecided ? "8.4" : "8.0");
        outcomes.add(world.version);
      }
      expect([...outcomes]).toEqual(["8.0", "8.4"]);
    },
  );
});

describe("rollback", () => {
  test.each([
    [1, "restore a backup"],
    [3, "rebuild shop-2"],
  ])("restores the former series when the new one never starts (%i instances)", async (instances, advice) => {
    const world = await UpgradeWorld.create({ instances });
    world.newSeriesStarts = false;
    world.upgrade();
    await world.advance(8);
    world.nowMs += 60_000;
    expect((await world.finish()).result).toContain(advice);
    await world.advance(4);
    expect([world.version, world.cluster().status?.phase]).toEqual(["8.0", "Ready"]);
  });

  test("is followed by a rebuild that starts with the instance that blocks the rollout, in any order", async () => {
    const world = await UpgradeWorld.create({ update: { primary: "manual" } });
    for (const name of world.voters) {
      const metadata = { name: `data-${name}-0`, namespace: "retail", uid: name };
      world.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
    }
    world.upgrade();
    await world.advance(MAX_STEPS, () => world.converted.size === 2);
    world.cancel("up");
    await world.advance(5);
    world.createOperation("rebuild", { type: "rebuild", rebuild: { instances: ["shop-1", "shop-2"] } });
    await world.advance(3);
    expect(world.listDeleteCalls("PersistentVolumeClaim")).toEqual([expect.stringContaining("shop-2")]);
  });

  test("does not happen when all instances are converted and then fail to start", async () => {
    const world = await UpgradeWorld.create();
    world.upgrade();
    await world.advance(MAX_STEPS, () => world.converted.size === 3);
    world.newSeriesStarts = false;
    world.startPods();
    world.nowMs += 60_000;
    await world.advance(2);
    expect(world.version).toBe("8.4");
    expect(world.steps("up")).toContain("run the primary on the new version Succeeded");
  });

  test("is abandoned when writing the spec fails and a converted instance becomes the primary", async () => {
    const world = await UpgradeWorld.create({ update: { primary: "manual" } });
    world.upgrade();
    await world.advance(MAX_STEPS, () => world.converted.size === 2);
    const patch = world.kube.patch.bind(world.kube);
    world.kube.patch = (ref, change) =>
      "spec" in change ? Promise.reject(new Error("injected")) : patch(ref, change);
    world.cancel("up");
    await expect(world.run()).rejects.toThrow("injected");
    world.kube.patch = patch;
    world.agents.asked.push("transfer shop-0");
    world.startPods();
    expect((await world.finish()).result).toContain("the spec was not reverted");
    expect(world.version).toBe("8.4");
  });
});

describe("verification", () => {
  test("fails when the image contains another version", async () => {
    const world = await UpgradeWorld.create();
    world.upgrade("corp/mysql:mislabelled");
    expect(await world.finish()).toMatchObject({
      phase: "Failed",
      result: expect.stringContaining("runs MySQL 8.0.33, not 8.4"),
    });
  });

  test("fails when an incompatible account was created during the rollout", async () => {
    const world = await UpgradeWorld.create();
    world.upgrade();
    await world.advance(MAX_STEPS, () => world.converted.size === 1);
    world.agents.gone = [NATIVE];
    expect(await world.finish()).toMatchObject({
      phase: "Failed",
      result: expect.stringContaining("legacy@%"),
    });
  });
});

describe("a direct edit of spec.version", () => {
  const listTemplates = ({ kube }: UpgradeWorld) =>
    [...kube.all("StatefulSet"), kube.find("ConfigMap retail/shop-config")!].map(
      (one) => one.spec ?? one.data,
    );

  test.each([
    ["the default image", {}, {}],
    ["spec.image", { image: "corp/mysql:8.0" }, { image: "corp/mysql:8.4" }],
    ["a catalog", {}, { imageCatalog: "images" }],
    ["an option of the new series", {}, { config: { mysql_native_password: "OFF" } }],
  ])("changes no pod template until the check passes, with %s", async (_, before, after) => {
    const world = await UpgradeWorld.create(before);
    const metadata = { name: "images", namespace: CONTROLLER_PODS.namespace };
    world.kube.put({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { "8.4": "corp/mysql:8.4" } });
    const templates = listTemplates(world);
    world.agents.gone = [NATIVE];
    world.edit({ version: "8.4", ...after });
    await world.advance(4);
    expect(world.listDeleteCalls("Pod")).toEqual([]);
    expect(listTemplates(world)).toEqual(templates);
    expect(world.condition("Stalled")).toMatchObject({
      reason: "UpgradeBlocked",
      message: expect.stringContaining("legacy@%"),
    });
    world.agents.gone = [];
    await world.advance(12);
    expect([world.converted.size, world.listDeleteCalls("Pod").length]).toEqual([3, 3]);
    expect(world.condition("Ready").status).toBe("True");
  });

  test("proceeds with native accounts when it enables their plugin", async () => {
    const world = await UpgradeWorld.create();
    world.agents.gone = [NATIVE];
    world.edit({ version: "8.4", config: { mysql_native_password: "ON" } });
    await world.advance(12);
    expect(world.converted.size).toBe(3);
  });

  test("is checked again after it was reverted", async () => {
    const world = await UpgradeWorld.create();
    for (const version of ["8.4", "8.0"]) {
      world.edit({ version });
      await world.advance(2);
    }
    world.agents.gone = [NATIVE];
    world.edit({ version: "8.4" });
    await world.advance(2);
    expect(world.condition("Stalled").reason).toBe("UpgradeBlocked");
  });

  test("is not reversed when an earlier release began the rollout without a check", async () => {
    const world = await UpgradeWorld.create();
    world.edit({ version: "8.4" });
    await world.advance(MAX_STEPS, () => world.converted.size === 1);
    delete world.cluster().metadata.annotations!["porpoise.dev/upgrade-checked"];
    world.agents.gone = [NATIVE];
    await world.advance(8);
    expect([world.converted.size, world.listDeleteCalls("Pod").length]).toEqual([3, 3]);
  });
});

test.each(["operation", "edit"])("an %s replaces one released agent to run the check", async (way) => {
  const world = await UpgradeWorld.create();
  world.ports = { ...world.ports, bundle: { sha256: "new" } };
  world.agents.checkUpgrade = async ({ host }) => {
    if (host.startsWith("shop-2") && world.agents.asked.length > 0) return [NATIVE];
    throw new AgentTooOldError("it is of an older release");
  };
  if (way === "edit") world.edit({ version: "8.4" });
  else world.upgrade();
  await world.advance(7);
  expect(world.agents.asked).toEqual(["renew shop-2 new"]);
  expect(world.status("up").result ?? world.condition("Stalled").message).toContain("legacy@%");
  expect(world.converted.size).toBe(0);
});
