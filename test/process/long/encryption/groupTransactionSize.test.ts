/** Group Replication with the binary log caches in an encrypted member's temporary space. */
import { expect } from "vitest";
import { GROUP_TRANSACTION_SIZE_LIMIT } from "../../../../api/mysql/options";
import { limitBinlogCaches } from "../../../../api/plan/encryption";
import { runAsApplication } from "../../../kit/loopback/sessions";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";

const MIB = 2 ** 20;

testInNamespace(
  "an encrypted group replicates a large transaction, unless a member might lack the space",
  async () => {
    const { cluster, primary } = await startGroupCluster({ encryptionKey: "a key that is long enough" });
    const expectOnAllMembers = (query: string, row: object) =>
      expect
        .poll(() => Promise.all(cluster.instances.map((one) => one.sql(query))), {
          timeout: 30_000,
          interval: 250,
        })
        .toEqual([[row], [row], [row]]);
    const insert = (bytes: number) =>
      runAsApplication(primary, `INSERT INTO notes (body) VALUES (REPEAT('x', ${bytes}))`);
    await runAsApplication(primary, "CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, body LONGTEXT)");

    await cluster.putIntent({
      onlineConfig: limitBinlogCaches({}, { smallestBytes: 4 * MIB, isGroup: true }),
    });
    await expectOnAllMembers(
      `SELECT @@${GROUP_TRANSACTION_SIZE_LIMIT} size, @@replica_pending_jobs_size_max jobs, @@binlog_cache_size cached`,
      { size: 2 * MIB, jobs: MIB / 2, cached: MIB / 4 },
    );
    await expect(insert(3 * MIB)).rejects.toMatchObject({ errno: 3100 });
    await insert(MIB);
    await expectOnAllMembers("SELECT LENGTH(body) bytes FROM app.notes", { bytes: MIB });
  },
);
