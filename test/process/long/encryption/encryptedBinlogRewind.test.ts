/**
 * Rewinds a former primary with encrypted binary logs. Unacknowledged transactions are removed from the log
 * and stay readable only with the key, and the member replicates again.
 */
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { EmptyBinlogError, scanBinlogFile } from "../../../../agent/binlog/scan";
import { formatGtidList } from "../../../../api/mysql/binlog";
import { KeyringManager } from "../../../../lib/keyring/manager";
import { waitForCatchUp, readStableChecksums } from "../../../kit/process/checksums";
import { MYSQLD_BOOT_TIMEOUT_MS, MysqldLab, LAB_SECRETS } from "../../../kit/lab/mysqldLab";
import { startSemiSyncPair, startBlockedCommits, type SemiSyncPair } from "../../../kit/lab/semiSyncPair";
import { promoteAlone } from "../../../kit/lab/firstTerm";

let lab: MysqldLab;
let pair: SemiSyncPair;
beforeAll(async () => {
  lab = await MysqldLab.open({ encryptionKey: "a key that nobody guesses" });
  pair = await startSemiSyncPair(lab);
}, 300_000);
afterAll(() => lab.close());

test("a new pod rewinds an encrypted binary log, keeps the discarded part encrypted and catches up", async () => {
  const { leader, replica, followAction } = pair;
  await leader.sql("INSERT INTO app.t VALUES (100)");
  const clients = [await leader.connect(LAB_SECRETS.app), await leader.connect(LAB_SECRETS.app)];
  const { results, done } = await startBlockedCommits(pair, clients);
  const from = leader.events.length;
  process.kill(await leader.pid(), "SIGKILL");
  await leader.waitForExit(from);
  await done;
  expect(results).toEqual(["error", "error"]);
  await rm(join(leader.directory, "memory"), { recursive: true });
  await leader.attach();

  const stopped = await replica.run(2, { name: "stopReceiver" });
  if (stopped.type !== "receiverStopped") throw new Error("not stopped");
  const electedSet = stopped.received;
  await promoteAlone(replica, 2);
  await replica.sql("INSERT INTO app.t VALUES (200)");

  const rewound = await leader.run(2, { name: "rewind", electedSet }, MYSQLD_BOOT_TIMEOUT_MS);
  expect(rewound).toMatchObject({ type: "rewound", result: "ok" });
  const { errant = "" } = rewound as { errant?: string };
  const discarded = join(leader.directory, "discarded");
  const [copy = ""] = (await readdir(discarded)).filter((name) => name.endsWith(".binlog"));
  const file = join(discarded, copy);
  await expect(scanBinlogFile(file, () => true)).rejects.toThrow("is encrypted");
  const kept: string[] = [];
  const keys = await readLogKeys(leader.directory);
  // The saved part of the log contains only the transactions.
  await scanBinlogFile(file, ({ gtid = "" }) => kept.push(gtid) > 0, keys).catch((error: unknown) =>
    expect(error).toBeInstanceOf(EmptyBinlogError),
  );
  expect([kept.length, formatGtidList(kept)]).toEqual([2, errant]);

  const leaderUuid = await replica.uuid();
  await leader.run(2, { ...followAction, leader: replica.id, leaderUuid, electedSet });
  await waitForCatchUp(replica, [leader]);
  expect(await leader.sql("SELECT id FROM app.t ORDER BY id")).toEqual([{ id: 100 }, { id: 200 }]);
  const [one, other] = await readStableChecksums([leader, replica]);
  expect(one).toEqual(other);
});

const readLogKeys = (directory: string) =>
  new KeyringManager({
    datadir: join(directory, "mysql"),
    command: [],
    encryption: {
      secretName: "keyring",
      key: "key",
      secret: join(lab.directory, "keyring"),
      folder: join(directory, "nowhere"),
    },
  }).loadBinlogKeys();
