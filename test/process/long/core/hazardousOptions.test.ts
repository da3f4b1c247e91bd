/**
 * Each of these options once stopped a cluster or kept a member down permanently. They must now be harmless,
 * while still applying to users where that is safe.
 */
import { afterEach, expect, test } from "vitest";
import { computeEffectiveOptions, selectDynamicOptions } from "../../../../api/plan/effectiveOptions";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

test("system accounts ignore a very high caching_sha2_password_digest_rounds", async () => {
  const config = { caching_sha2_password_digest_rounds: "4095000" };
  cluster = await LoopbackCluster.start({ net: 42, members: 1, config, ...RELAXED_FAILOVER_TIMING });
  const primary = await cluster.waitForPrimary();
  const hash = "SELECT COUNT(*) slow FROM mysql.user WHERE authentication_string LIKE '$A$FFF$%'";
  expect(await primary.sql(hash)).toEqual([{ slow: 0 }]);
  expect(await primary.sql("SELECT @@caching_sha2_password_digest_rounds rounds")).toEqual([
    { rounds: 4_095_000 },
  ]);
});

test("innodb_log_checksums stays enabled, so a crash loses no commit", async () => {
  cluster = await LoopbackCluster.start({ net: 48, members: 1, template: true, ...RELAXED_FAILOVER_TIMING });
  const primary = await cluster.waitForPrimary();
  const { innodb_log_checksums = "" } = computeEffectiveOptions({ innodb_log_checksums: false }, 2 ** 30);
  await cluster.putIntent({
    initialised: true,
    onlineConfig: selectDynamicOptions({ innodb_log_checksums }),
  });
  await waitUntil("its options", async () => (await primary.status()).options?.pending !== true);
  await primary.sql("CREATE TABLE porpoise.kept (id INT PRIMARY KEY)");
  await primary.sql("INSERT INTO porpoise.kept VALUES (1), (2)");
  const { term } = await primary.status();
  process.kill(await primary.mysqldPid(), "SIGKILL");
  await cluster.waitForPrimary({ above: term });
  expect(await primary.sql("SELECT COUNT(*) count FROM porpoise.kept")).toEqual([{ count: 2 }]);
});
