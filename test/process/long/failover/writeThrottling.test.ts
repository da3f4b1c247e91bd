/** Tests `failover.catchUpDelay`: the primary delays commits only while a voter is lagging. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { createWriterTable, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const USER_DELAY_US = 7;
const THROTTLED_DELAY_US = 20_000;

let cluster: LoopbackCluster;
let writer: UniqueIdWriter;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 175 });
  await cluster.waitForPrimary();
  const onlineConfig = { binlog_group_commit_sync_delay: String(USER_DELAY_US) };
  await cluster.putIntent({ initialised: true, catchUpDelayMs: 20, onlineConfig });
  await createWriterTable(cluster);
  writer = new UniqueIdWriter(cluster, "slowed", 20);
}, 300_000);
afterAll(async () => {
  await writer.stop();
  await cluster.close();
});

const readCommitDelay = async (member: LoopbackInstance) =>
  Number((await member.sql("SELECT @@binlog_group_commit_sync_delay us"))[0]?.["us"]);
const waitForCommitDelay = (member: LoopbackInstance, us: number) =>
  waitUntil(`${member.name} delays commits by ${us} µs`, async () => (await readCommitDelay(member)) === us);

/** Blocks a replica's applier with a table lock and waits until the primary throttles writes. */
async function causeReplicaLag() {
  const primary = await cluster.waitForPrimary();
  const [late, other] = cluster.instances.filter((one) => one !== primary) as [
    LoopbackInstance,
    LoopbackInstance,
  ];
  const reader = await connectAsApplication(late.host);
  await waitUntil("the table is there", async () => Boolean(await reader.query("LOCK TABLES app.ids READ")));
  await waitForCommitDelay(primary, THROTTLED_DELAY_US);
  return { primary, late, other, release: () => reader.destroy() };
}

test("throttles commits while a voter lags, then restores the user's commit delay", async () => {
  const { primary, late, release } = await causeReplicaLag();
  expect((await primary.status()).phase).toContain(
    `delaying commits by 20 ms so that ${late.name} can catch up`,
  );
  release();
  await waitForCommitDelay(primary, USER_DELAY_US);
  expect((await primary.status()).phase).not.toContain("delaying commits");
});

test("removes the throttling delay from a former primary", async () => {
  const { primary, other, release } = await causeReplicaLag();
  await primary.requestAgent("POST", "/v1/transfer", { to: other.name, reason: "a test" });
  await waitForCommitDelay(other, THROTTLED_DELAY_US);
  await waitForCommitDelay(primary, USER_DELAY_US);
  release();
  await waitForCommitDelay(other, USER_DELAY_US);
});
