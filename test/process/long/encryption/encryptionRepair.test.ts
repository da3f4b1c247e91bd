/** A new pod repairs a volume that release 0.3.0 left partly encrypted. */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { MYSQL_ADMIN_PORT } from "../../../../api/wire/agent";
import { POD_ENV } from "../../../../api/wire/paths";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { buildReleasedPrograms, RELEASE_0_3_0 } from "../../../kit/process/releasedAgents";
import { waitUntil } from "../../../kit/waits";
import {
  STARTUP_FIXTURE_STATEMENTS,
  expectStartupComplete,
  PLAIN_TEXT_MARKER,
  SELECT_STARTUP_RESULTS,
} from "../../../kit/lab/startupFixture";
import { findFilesContainingText } from "../../../kit/backup/plainTextSearch";

const KEY = "a key that is long enough";
const limitMs = 120_000;

test.each([
  { name: "a single instance", members: 1, isGroup: false },
  { name: "a replica", members: 2, isGroup: false },
  { name: "a group member", members: 1, isGroup: true },
])("completes partial encryption of $name at the next start", async ({ members, isGroup }) => {
  const cluster = await LoopbackCluster.start({
    ...RELAXED_FAILOVER_TIMING,
    // Group Replication accepts only an address that an interface has: here, 127.0.0.1.
    subnet: isGroup ? 0 : 242,
    usesCachedData: true,
    members,
    programs: await buildReleasedPrograms(RELEASE_0_3_0),
    env: { ...RELAXED_FAILOVER_TIMING.env, ...(isGroup && { [POD_ENV.topology]: "group" }) },
    config: { default_time_zone: "+02:00", ...(isGroup && { admin_port: String(MYSQL_ADMIN_PORT) }) },
  });
  onTestFinished(() => cluster.close());
  const primary = await cluster.waitForPrimary({ limitMs });
  await cluster.putIntent({ initialised: true });
  await waitUntil("the accounts", async () => !(await primary.status()).accountsDue);
  const session = await primary.connectAsAgent();
  for (const statement of STARTUP_FIXTURE_STATEMENTS) await session.query(statement);
  await session.end();
  const instance = cluster.instances.find((one) => one !== primary) ?? primary;
  await waitUntil(
    "the data",
    async () => (await instance.sql(SELECT_STARTUP_RESULTS))[0]?.["lifetime"] === null,
  );

  // As after a restore, the released agent starts an encrypted instance on plain data.
  await instance.terminate();
  cluster.options.encryptionKey = KEY;
  await cluster.writeKey({ current: KEY });
  await instance.start();
  const hasFailed = async () => (await readFile(instance.logFile, "utf8")).includes("foreign key constraint");
  await waitUntil("the failure of the released agent", hasFailed, limitMs);
  // In a group, the released agent skips the remaining steps only after it has been restarted.
  if (isGroup) process.kill(await instance.agentPid(), "SIGKILL");
  await cluster.waitForPrimary({ limitMs });
  const readable = () =>
    findFilesContainingText(join(instance.directory, "data/mysql/shop"), PLAIN_TEXT_MARKER);
  expect(await readable()).not.toEqual([]);
  expect(await instance.sql(SELECT_STARTUP_RESULTS)).toMatchObject([
    { zone: "SYSTEM", frozen: "", locked: "N" },
  ]);

  for (const each of cluster.instances) await each.terminate();
  cluster.options.programs = undefined;
  for (const each of cluster.instances) await rm(each.binDirectory, { recursive: true });
  await Promise.all(cluster.instances.map((each) => each.start()));
  const writer = await cluster.waitForPrimary({ limitMs });
  await expectStartupComplete(instance);
  expect(await readable()).toEqual([]);
  await writer.sql("INSERT INTO shop.child VALUES (1, 1)");
  await waitUntil("the new row", async () => (await instance.sql("SELECT * FROM shop.child")).length === 1);
  expect(await instance.status()).toMatchObject({
    errant: "",
    keyring: { tablespaces: { plain: 0 } },
  });
});
