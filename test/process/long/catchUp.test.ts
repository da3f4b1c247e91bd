/** Tests `failover.catchUpDelay`: the primary delays commits only while a voter is lagging. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { Cluster, connectApp, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { prepareTable, Writer } from "../writers";

const USERS_OWN = 7;
const SLOWED = 20_000;

let cluster: Cluster;
let writer: Writer;

beforeAll(async () => {
  cluster = await Cluster.start({ net: 175, template: true, ...PATIENT });
  await cluster.settled();
  const onlineConfig = { binlog_group_commit_sync_delay: String(USERS_OWN) };
  await cluster.putIntent({ initialised: true, catchUpDelayMs: 20, onlineConfig });
  await prepareTable(cluster);
  writer = new Writer(cluster, "slowed", 20);
}, 300_000);
afterAll(async () => {
  await writer.stop();
  await cluster.close();
});

const delayAt = async (member: Instance) =>
  Number((await member.sql("SELECT @@binlog_group_commit_sync_delay us"))[0]?.["us"]);
const untilDelay = (member: Instance, us: number) =>
  waitUntil(`${member.name} delays commits by ${us} µs`, async () => (await delayAt(member)) === us);

/** Blocks a replica's applier with a table lock and waits until the primary throttles writes. */
async function behind() {
  const primary = await cluster.settled();
  const [late, other] = cluster.instances.filter((one) => one !== primary) as [Instance, Instance];
  const reader = await connectApp(late.host);
  await waitUntil("the table is there", async () => Boolean(await reader.query("LOCK TABLES app.ids READ")));
  await untilDelay(primary, SLOWED);
  return { primary, late, other, release: () => reader.destroy() };
}

test("throttles commits while a voter lags, then restores the user's commit delay", async () => {
  const { primary, late, release } = await behind();
  expect((await primary.status()).phase).toContain(
    `delaying commits by 20 ms so that ${late.name} can catch up`,
  );
  release();
  await untilDelay(primary, USERS_OWN);
  expect((await primary.status()).phase).not.toContain("delaying commits");
});

test("removes the throttling delay from a former primary", async () => {
  const { primary, other, release } = await behind();
  await primary.ask("POST", "/v1/transfer", { to: other.name, reason: "a test" });
  await untilDelay(other, SLOWED);
  await untilDelay(primary, USERS_OWN);
  release();
  await untilDelay(other, USERS_OWN);
});
