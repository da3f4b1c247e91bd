/**
 * A server that was restored or loaded from a dump has GTIDs that its binary logs never mention, not even as
 * previous GTIDs. It ends the stream of a reader that asks for one of them.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseGtidSet, type GtidSet } from "../../../../api/mysql/gtid";
import { readLastCommitStamp } from "../../../../workloads/binlog/commitStamps";
import { addNoOpTransactionGtids } from "../../../../workloads/binlog/noOpTransactions";
import type { BinlogSourceEndpoint } from "../../../../workloads/binlog/source";
import { getDirectoryStore, prepareBackupJobConfig } from "../../../kit/backup/backupJob";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { queryExecutedGtidText } from "../../../kit/process/checksums";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
let endpoint: BinlogSourceEndpoint;
let executed: GtidSet;
let serverUuid: string;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 187, members: 1 });
  const primary = await cluster.waitForPrimary({ limitMs: 300_000 });
  await primary.sql("SET GLOBAL gtid_purged = '+7d3c1a52-0000-4000-8000-000000000187:1-5'");
  await primary.sql("CREATE DATABASE shop");
  executed = parseGtidSet(await queryExecutedGtidText(primary));
  serverUuid = String((await primary.sql("SELECT @@server_uuid uuid"))[0]?.["uuid"]);
  const store = getDirectoryStore(cluster);
  endpoint = prepareBackupJobConfig(cluster, primary, { store, uid: "11111111" });
});
afterAll(() => cluster.close());

test("a new archive finds the last transaction that precedes it", async () => {
  const last = executed.get(serverUuid)?.at(-1)?.[1];
  expect(await readLastCommitStamp(endpoint, executed)).toMatchObject({ gtid: `${serverUuid}:${last}` });
});

test("the verification of a volume snapshot finds its transactions", async () => {
  expect(await addNoOpTransactionGtids(endpoint, executed)).toEqual(executed);
});
