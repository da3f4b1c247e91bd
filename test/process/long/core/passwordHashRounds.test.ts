/** An expensive password hash must apply to users without slowing the logins of the agents. */
import { afterEach, expect, test } from "vitest";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

test("system accounts ignore a very high caching_sha2_password_digest_rounds", async () => {
  const config = { caching_sha2_password_digest_rounds: "4095000" };
  cluster = await LoopbackCluster.start({ subnet: 42, members: 1, config, ...RELAXED_FAILOVER_TIMING });
  const primary = await cluster.waitForPrimary();
  const hash = "SELECT COUNT(*) slow FROM mysql.user WHERE authentication_string LIKE '$A$FFF$%'";
  expect(await primary.sql(hash)).toEqual([{ slow: 0 }]);
  expect(await primary.sql("SELECT @@caching_sha2_password_digest_rounds rounds")).toEqual([
    { rounds: 4_095_000 },
  ]);
});
