/**
 * Each of these options once stopped a cluster or kept a member down permanently. They must now be harmless,
 * while still applying to users where that is safe.
 */
import { afterEach, expect, test } from "vitest";
import { effective, onlineOptions } from "../../../api/plan/effectiveOptions";
import { Cluster } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";

let cluster: Cluster;
afterEach(() => cluster.close());

test("system accounts ignore a very high caching_sha2_password_digest_rounds", async () => {
  const config = { caching_sha2_password_digest_rounds: "4095000" };
  cluster = await Cluster.start({ net: 42, members: 1, config, ...PATIENT });
  const primary = await cluster.settled();
  const hash = "SELECT COUNT(*) slow FROM mysql.user WHERE authentication_string LIKE '$A$FFF$%'";
  expect(await primary.sql(hash)).toEqual([{ slow: 0 }]);
  expect(await primary.sql("SELECT @@caching_sha2_password_digest_rounds rounds")).toEqual([
    { rounds: 4_095_000 },
  ]);
});

test("innodb_log_checksums stays enabled, so a crash loses no commit", async () => {
  cluster = await Cluster.start({ net: 48, members: 1, template: true, ...PATIENT });
  const primary = await cluster.settled();
  const { innodb_log_checksums = "" } = effective({ innodb_log_checksums: false }, 2 ** 30);
  await cluster.putIntent({ initialised: true, onlineConfig: onlineOptions({ innodb_log_checksums }) });
  await waitUntil("its options", async () => (await primary.status()).options?.pending !== true);
  await primary.sql("CREATE TABLE porpoise.kept (id INT PRIMARY KEY)");
  await primary.sql("INSERT INTO porpoise.kept VALUES (1), (2)");
  const { term } = await primary.status();
  process.kill(await primary.mysqldPid(), "SIGKILL");
  await cluster.settled({ above: term });
  expect(await primary.sql("SELECT COUNT(*) count FROM porpoise.kept")).toEqual([{ count: 2 }]);
});
