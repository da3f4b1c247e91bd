/**
 * Tests what cannot be rolled back. test/process/long/disasterRecovery/forcedPromotion.test.ts shows that everything else is restored
 * exactly.
 */
import { expect, test } from "vitest";
import { BINLOG_EVENT, EVENT_HEADER_BYTES } from "../../../api/mysql/binlog";
import { countGtids } from "../../../api/mysql/gtid";
import { RollbackPlanner } from "./rollbackPlan";
import { invertRowEvent } from "./invertRowEvent";

function event(type: number, ...parts: readonly (Buffer | readonly number[])[]): Buffer {
  const bytes = Buffer.concat([
    Buffer.alloc(EVENT_HEADER_BYTES),
    ...parts.map((part) => Buffer.from(part)),
    Buffer.alloc(4),
  ]);
  bytes.writeUInt8(type, 4);
  return bytes;
}

const name = (text: string): Buffer => Buffer.concat([Buffer.of(text.length), Buffer.from(`${text}\0`)]);
const GTID = event(BINLOG_EVENT.gtid, Buffer.alloc(17), [1], Buffer.alloc(7));
const statement = (text: string): Buffer => event(BINLOG_EVENT.query, Buffer.alloc(14), Buffer.from(text));
/** Two columns of a byte each. */
const map = (db: string, table: string): Buffer =>
  event(BINLOG_EVENT.tableMap, Buffer.alloc(8), name(db), name(table), [2, 1, 1, 0, 3]);
const rows = (type: number, flags: number, rest: readonly number[] = []): Buffer =>
  event(type, Buffer.alloc(6), [flags, 0, 2, 0, 2], rest);

const PARENTS = map("app", "parents");

test.each<[string, Buffer[], string | undefined, number]>([
  [
    "ignores rows of the agents' tables",
    [map("porpoise", "nudge"), rows(BINLOG_EVENT.update, 0)],
    undefined,
    1,
  ],
  [
    "ignores changes to the agents' accounts",
    [statement("ALTER USER 'porpoise'@'localhost' DISCARD OLD PASSWORD")],
    undefined,
    1,
  ],
  ["accepts an insert into a parent table", [PARENTS, rows(BINLOG_EVENT.insert, 0)], undefined, 0],
  ["accepts a logged cascade", [PARENTS, rows(BINLOG_EVENT.delete, 0x10)], undefined, 0],
  [
    "rejects an unlogged cascade",
    [PARENTS, rows(BINLOG_EVENT.delete, 0)],
    "whose foreign key cascades are not in the binary log",
    0,
  ],
  [
    "rejects a password change without quoting it",
    [statement("ALTER USER 'a'@'%' IDENTIFIED BY 'x'")],
    "contains ALTER USER",
    0,
  ],
  ["rejects an XA transaction", [statement("XA START X'31',X'',1")], "contains XA START", 0],
  ["rejects a compressed transaction", [event(40)], "(binlog_transaction_compression)", 0],
])("the rollback planner %s", (_, events, end, idle) => {
  const cascadingForeignKeys = [{ parent: "app.parents", onUpdate: "NO ACTION", onDelete: "SET NULL" }];
  const planner = new RollbackPlanner({ accounts: ["porpoise"], cascadingForeignKeys });
  for (const one of [GTID, ...events]) planner.addEvent(one, { file: "", from: 0, to: one.length });
  const plan = planner.end();
  expect(plan.blocker?.slice(-(end?.length ?? 0))).toBe(end);
  expect(countGtids(plan.noOpGtids)).toBe(idle);
});

test("inverting a row event swaps and reverses its images, and rejects partial row images", () => {
  const update = rows(BINLOG_EVENT.update, 0, [3, 3, ...[0, 1, 2], ...[2, 3], ...[0, 4, 5], ...[0, 6, 7]]);
  expect([...invertRowEvent(update, PARENTS).subarray(-15, -4)]).toEqual([0, 6, 7, 0, 4, 5, 2, 3, 0, 1, 2]);
  expect(() => invertRowEvent(rows(BINLOG_EVENT.delete, 0, [1, 0, 9]), PARENTS)).toThrow(/binlog_row_image/);
});
