/** A clone is aborted only if neither the donor nor the recipient is working on it. */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MysqldAction } from "../../../../agent/raft/core/types";
import { waitUntil } from "../../../kit/waits";
import { LAB_SECRETS, MYSQLD_BOOT_TIMEOUT_MS, MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { startSemiSyncPair } from "../../../kit/lab/semiSyncPair";
import { ThrottledRelay } from "../../../kit/faults/throttledRelay";

const OLD_TABLES = 1_000;

let lab: MysqldLab;
let member: LabMember;
let relay: ThrottledRelay;
let clone: MysqldAction;

beforeAll(async () => {
  lab = await MysqldLab.open();
  const { replica, followAction } = await startSemiSyncPair(lab);
  clone = { ...followAction, name: "clone", donor: replica.id };
  member = await lab.memberWithData(3, { limits: { cloneStallMs: 3_000 } });
  await member.startMysqld(1);
  relay = await ThrottledRelay.open({ destination: lab.address(replica.id), sourceAddress: member.host });
  lab.addressOverrides.set(replica.id, relay.address);
}, 300_000);
afterAll(async () => {
  relay.close();
  await lab.close();
});

test("a clone completes although dropping the old tables outlasts the stall timeout", async () => {
  const connection = await member.connect(LAB_SECRETS.system, true);
  for (const sql of ["SET GLOBAL super_read_only=OFF", "SET sql_log_bin=0", "CREATE DATABASE old"])
    await connection.query(sql);
  for (let table = 0; table < OLD_TABLES; table += 1)
    await connection.query(`CREATE TABLE old.t${table} (id INT PRIMARY KEY)`);
  connection.destroy();

  expect(await member.run(1, clone, 240_000)).toMatchObject({ type: "cloned" });
  expect(await member.sql("SHOW DATABASES LIKE 'old'")).toEqual([]);
  expect(member.mysql.snapshot().clone).toBeUndefined();
}, 400_000);

test("a clone reports its progress, and fails when the donor's silence outlasts the stall timeout", async () => {
  relay.bytesPerSecond = 2 * 2 ** 20;
  const end = member.tryRun(1, clone, MYSQLD_BOOT_TIMEOUT_MS);
  await waitUntil("an estimate", () => member.mysql.snapshot().clone?.remainingSeconds !== undefined, 30_000);
  const { stage, copiedBytes = 0, totalBytes = 0 } = member.mysql.snapshot().clone ?? {};
  expect(stage).toBe("FILE COPY");
  expect(copiedBytes).toBeGreaterThan(0);
  expect(totalBytes).toBeGreaterThan(copiedBytes);

  relay.bytesPerSecond = 0;
  expect(await end).toMatchObject({ type: "failed", reason: expect.stringContaining("no progress for 3 s") });
  expect(member.mysql.snapshot().clone).toBeUndefined();
});
