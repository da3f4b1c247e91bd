/**
 * Closes a cluster under write load as a deletion does, and archives from the member that the controller
 * chooses. The archive must then have every transaction of every member.
 */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { containsGtidSet, parseGtidSet } from "../../../../api/mysql/gtid";
import { inspectClosedCluster } from "../../../../capabilities/backup/archive/closedCluster";
import { toDefaultedCluster } from "../../../../capabilities/core/cluster/cluster";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import { buildSampleCluster } from "../../../kit/controller/fakes";
import { ArchiverProcess } from "../../../kit/backup/archiveJob";
import { LoopbackCluster, TEST_MYSQL_ACCOUNTS } from "../../../kit/process/cluster";
import { LOOPBACK_PORTS } from "../../../kit/process/instance";
import { waitUntil } from "../../../kit/waits";
import { queryExecutedGtidText } from "../../../kit/process/checksums";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";
import { createWriterTable, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const LONG_WAIT = { limitMs: 300_000 };

async function closeAndArchive(cluster: LoopbackCluster): Promise<void> {
  await bundlePodPrograms();
  const primary = await cluster.waitForPrimary(LONG_WAIT);
  await cluster.putIntent({ initialised: true });
  await createWriterTable(cluster);
  const { clusterId } = cluster.intent;
  const startArchiver = (host: string, intervalMs: number, isClosed?: true): ArchiverProcess => {
    const archiver = ArchiverProcess.start({
      directory: join(cluster.directory, `archive-${intervalMs}`),
      storeParentDirectory: cluster.directory,
      port: LOOPBACK_PORTS.mysql,
      source: { host, port: LOOPBACK_PORTS.mysql, isClosed },
      intervalMs,
      clusterId,
      password: TEST_MYSQL_ACCOUNTS.system.password,
      tls: join(cluster.directory, "agent-tls"),
    });
    onTestFinished(() => archiver.kill());
    return archiver;
  };
  const { name, term } = await primary.status();
  const status = { primary: name, term };
  const context = { cluster: toDefaultedCluster({ ...buildSampleCluster(), status }), clusterId };
  const inspect = async () => {
    const members = await Promise.all(cluster.instances.map((instance) => instance.status()));
    const common = { isInSpec: true, kind: "voter", group: "instances" } as const;
    return inspectClosedCluster(
      context,
      members.map((member) => ({ ...common, name: member.name, member })),
    );
  };
  const waitUntilClosed = () =>
    waitUntil(
      "the cluster to close",
      async () => (await inspect()).waitsFor === undefined,
      LONG_WAIT.limitMs,
    );

  const regular = startArchiver(primary.host, 500);
  const writer = new UniqueIdWriter(cluster, "final", 20);
  onTestFinished(async () => void (await writer.stop()));
  await regular.waitForState("a segment", ({ gtids }) => gtids !== undefined);
  await regular.stop();
  const archivedAcks = writer.acks.length;
  await waitUntil("unarchived commits", () => writer.acks.length > archivedAcks + 50, 60_000);
  expect((await inspect()).source).toBeUndefined();

  await cluster.putIntent({ stopped: true });
  await waitUntilClosed();
  const atClosing = parseGtidSet(await queryExecutedGtidText(primary));
  await writer.stop();
  expect((await inspect()).source).toBe(name);
  // A foreground deletion restarts the pods, and so does the deletion of a stopped cluster.
  await Promise.all(cluster.instances.map((instance) => instance.terminate()));
  await Promise.all(cluster.instances.map((instance) => instance.start()));
  await cluster.putIntent({ stopped: true });
  await waitUntilClosed();

  const { source, executed } = await inspect();
  expect(source).toBe(name);
  expect(executed).toEqual(atClosing);
  const final = startArchiver(primary.host, 1_000, true);
  await final.waitForState(
    "the last commits",
    ({ gtids = "", problem }) => problem === undefined && containsGtidSet(parseGtidSet(gtids), executed),
  );
  expect(final.segments.filter(({ lost }) => lost !== undefined)).toEqual([]);
}

test("archives the last commits of a closed semi-synchronous cluster, also after its pods restart", async () => {
  const cluster = await startRelaxedCluster({ subnet: 193 });
  onTestFinished(() => cluster.close());
  await closeAndArchive(cluster);
});

testInNamespace("archives the last commits of a closed group, also after its pods restart", async () => {
  await closeAndArchive((await startGroupCluster()).cluster);
});
