/**
 * The upgrade operation from 8.0 to 8.4, decided by the real controller on three real instances: a refusal, a
 * rollback after a replica's data were converted, and a success. Only Kubernetes is simulated. It runs with
 * `MYSQL=8.0`.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { UpgradeDriver } from "../../upgradeDriver";

let driver: UpgradeDriver;
let world: UpgradeDriver["world"];

describe.runIf(TESTED_MYSQL_SERIES === "8.0")("the upgrade operation from 8.0 to 8.4", () => {
  const upgrade = { type: "upgrade", timeout: "1h", upgrade: { version: "8.4" } } as const;

  beforeAll(async () => {
    driver = await UpgradeDriver.start(147, { update: { canary: 1 } });
    world = driver.world;
  }, 600_000);
  afterAll(() => driver.cluster.close());

  test("is refused while an account uses mysql_native_password", async () => {
    await driver.runOnPrimary("CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'Legacy-1'");
    world.createOperation("refused", upgrade);
    expect(await driver.finish("refused")).toMatchObject({
      phase: "Failed",
      result: expect.stringContaining(": legacy@% ("),
    });
    await driver.runOnPrimary("ALTER USER legacy IDENTIFIED WITH caching_sha2_password BY 'Legacy-1'");
  });

  test("is rolled back after a replica was converted, and the advised rebuild restores that replica", async () => {
    world.createOperation("cancelled", upgrade);
    await driver.reconcileUntil("the first replica", () =>
      world.steps("cancelled").includes("restart the first instance Succeeded"),
    );
    await driver.runOnPrimary("INSERT INTO app.sales VALUES (2)");
    expect((await driver.readInstances()).filter(({ version }) => version === "8.4.2")).toHaveLength(1);
    world.cancel("cancelled");
    const { result = "" } = await driver.finish("cancelled");
    expect(result).toMatch(/^Cancelled\. Reverted spec\.version to 8\.0\..* rebuild shop-\d$/);
    await driver.reconcileUntil("8.0 to refuse the converted data", () =>
      JSON.stringify(world.cluster().status).includes("Downgrade is not supported"),
    );
    world.createOperation("rebuild", {
      type: "rebuild",
      rebuild: { instances: result.split(" ").slice(-1) },
    });
    expect(await driver.finish("rebuild")).toMatchObject({ phase: "Succeeded" });
    expect(await driver.readInstances()).toEqual(Array(3).fill({ version: "8.0.33", n: 2 }));
  });

  test("succeeds on the next attempt, with every row on every instance", async () => {
    world.applySpec({ ...world.cluster().spec, update: {} });
    world.createOperation("again", upgrade);
    expect(await driver.finish("again")).toMatchObject({ phase: "Succeeded" });
    expect(await driver.readInstances()).toEqual(Array(3).fill({ version: "8.4.2", n: 2 }));
  });
});
