/**
 * The upgrade operation from 8.0 to 8.4, decided by the real controller on three real instances: a refusal, a
 * rollback after the replicas' data were converted, and a success. Only Kubernetes is simulated. It runs with
 * `MYSQL=8.0`.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { UpgradeDriver } from "../../../kit/process/upgradeDriver";

let driver: UpgradeDriver;
let harness: UpgradeDriver["harness"];

describe.runIf(TESTED_MYSQL_SERIES === "8.0")("the upgrade operation from 8.0 to 8.4", () => {
  const upgrade = { type: "upgrade", timeout: "1h", upgrade: { version: "8.4" } } as const;

  beforeAll(async () => {
    driver = await UpgradeDriver.start(147, { update: { primary: "manual" } });
    harness = driver.harness;
  }, 600_000);
  afterAll(() => driver.cluster.close());

  test("is refused while an account uses mysql_native_password", async () => {
    await driver.runOnPrimary("CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'Legacy-1'");
    harness.createOperation("refused", upgrade);
    expect(await driver.finish("refused")).toMatchObject({
      phase: "Failed",
      result: expect.stringContaining(": legacy@% ("),
    });
    await driver.runOnPrimary("ALTER USER legacy IDENTIFIED WITH caching_sha2_password BY 'Legacy-1'");
  });

  test("is rolled back after both replicas were converted, and a rebuild in any order restores them", async () => {
    harness.createOperation("cancelled", upgrade);
    await driver.reconcileUntil("both replicas", async () => {
      const instances = await driver.readInstances().catch(() => []);
      return instances.filter(({ version }) => version === "8.4.2").length === 2;
    });
    const primary = await driver.waitForPrimary();
    // Purging the binary logs forces a clone, for which the replica that still runs 8.4 is no donor.
    await primary.sql("FLUSH BINARY LOGS");
    await primary.sql("INSERT INTO app.sales VALUES (2)");
    await driver.reconcileUntil("the row", async () =>
      (await driver.readInstances()).every(({ n }) => n === 2),
    );
    await primary.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
    harness.cancel("cancelled");
    const { result = "" } = await driver.finish("cancelled");
    expect(result).toMatch(
      /^Cancelled\. Reverted spec\.version to 8\.0\..* rebuild shop-\d shop-\d -n retail$/,
    );
    await driver.reconcileUntil("8.0 to refuse the converted data", () =>
      JSON.stringify(harness.cluster().status).includes("Downgrade is not supported"),
    );
    const instances = result.split(" ").slice(-4, -2).reverse();
    harness.createOperation("rebuild", { type: "rebuild", rebuild: { instances } });
    expect(await driver.finish("rebuild")).toMatchObject({ phase: "Succeeded" });
    expect((await driver.cluster.events()).join("\n")).toContain(`${instances[1]} was cloned`);
    expect(await driver.readInstances()).toEqual(Array(3).fill({ version: "8.0.33", n: 2 }));
  });

  test("succeeds on the next attempt, with every row on every instance", async () => {
    harness.applySpec({ ...harness.cluster().spec, update: {} });
    harness.createOperation("again", upgrade);
    expect(await driver.finish("again")).toMatchObject({ phase: "Succeeded" });
    expect(await driver.readInstances()).toEqual(Array(3).fill({ version: "8.4.2", n: 2 }));
  });
});
