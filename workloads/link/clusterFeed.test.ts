import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { BINLOG_MAGIC } from "../../api/mysql/binlog";
import { EMPTY_GTID_SET } from "../../api/mysql/gtid";
import { BinlogSegmentStore } from "../repository/archive/segments";
import { openBackupStore } from "../store/open";
import { ClusterBinlogFeed } from "./clusterFeed";

const UUID = "5e0c0000-0000-4000-8000-000000000001";
const AT = "2027-01-01T00:00:00.000000Z";

test.each([
  { isSourceEncrypted: true, isEncrypted: false, isRefused: true },
  { isSourceEncrypted: true, isEncrypted: true, isRefused: false },
  { isSourceEncrypted: false, isEncrypted: false, isRefused: false },
])(
  "the archive alone (source encrypted: $isSourceEncrypted, replica: $isEncrypted) is refused: $isRefused",
  async ({ isSourceEncrypted, isEncrypted, isRefused }) => {
    const path = await mkdtemp(join(tmpdir(), "archive-"));
    onTestFinished(() => rm(path, { recursive: true }));
    const store = { kind: "directory", path } as const;
    await new BinlogSegmentStore(await openBackupStore(store), "shop").add(1, {
      data: Readable.from([Buffer.from(BINLOG_MAGIC)]),
      metadata: {
        before: "",
        gtids: `${UUID}:1`,
        firstCommit: AT,
        lastCommit: AT,
        serverUuid: UUID,
        version: "9.7.4",
        ...(isSourceEncrypted && { isSourceEncrypted }),
      },
    });
    const feed = new ClusterBinlogFeed({ archive: { store, clusterId: "shop" }, agents: [] });
    const output = new PassThrough().resume();
    const signal = AbortSignal.abort();
    const error = await feed
      .run({ replicaGtids: EMPTY_GTID_SET, serverId: 1, isEncrypted, output, signal })
      .catch((cause: { readonly errno?: number }) => cause);
    expect([error.errno, feed.state.archive?.until]).toEqual(isRefused ? [1236, undefined] : [undefined, AT]);
  },
);
