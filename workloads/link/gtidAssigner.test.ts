/** Tests the synthetic GTIDs of a binary log that has none. */
import { expect, test } from "vitest";
import { BINLOG_EVENT, parseGtidEvent, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import {
  EMPTY_GTID_SET,
  formatGtidSet,
  parseGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../api/mysql/gtid";
import { findLastBinlogAnchor, buildAnchorGtidSet, hashServerUuid } from "../migration/positions";
import { buildBinlogEvent, buildRotateEvent } from "./events";
import { SyntheticGtidAssigner } from "./gtidAssigner";

const serverHash = hashServerUuid("83ac2f92-00d1-11f2-9f2c-aabc3a432a75");
const COPIED = { serverHash, fileNumber: 7, position: 900 };
const NEXT = { serverHash, fileNumber: 8, position: 4 };

const buildEvent = (type: number, position = 0) =>
  buildBinlogEvent({ type, serverId: 1, position }, Buffer.alloc(42));
const gtidsIn = (events: readonly Buffer[]) =>
  events.flatMap((one) =>
    one[4] === BINLOG_EVENT.gtid ? [parseGtidEvent(BINLOG_EVENT.gtid, one.subarray(EVENT_HEADER_BYTES))] : [],
  );
const named = (set: GtidSet, number: number) => formatGtidSet(set).replace(/:.+/, `:${number}`);

test("a replica that reconnects mid-file receives the missing transactions with the same GTIDs", () => {
  const known = unionGtidSets(
    buildAnchorGtidSet({ ...COPIED, fileNumber: 6 }, 5),
    buildAnchorGtidSet(COPIED, 2),
  );
  expect([findLastBinlogAnchor(known), findLastBinlogAnchor(EMPTY_GTID_SET)]).toEqual([COPIED, undefined]);
  const numbering = new SyntheticGtidAssigner(COPIED, known);
  numbering.rotate(buildRotateEvent(1, "old.000007"));
  expect(numbering.beginFile(buildEvent(BINLOG_EVENT.formatDescription))).toEqual([]);
  expect(gtidsIn(numbering.assignNext(buildEvent(BINLOG_EVENT.anonymous)))).toEqual([]);
  // GTIDs have since been enabled on the source.
  expect(gtidsIn(numbering.assignNext(buildEvent(BINLOG_EVENT.gtid)))).toEqual([
    named(buildAnchorGtidSet(COPIED), 3),
  ]);
  numbering.rotate(buildRotateEvent(1, "old.000008"));
  expect(gtidsIn(numbering.beginFile(buildEvent(BINLOG_EVENT.formatDescription)))).toEqual([
    named(buildAnchorGtidSet(NEXT), 1),
  ]);
});

test("returns no GTIDs for a position that is unread or belongs to another server", () => {
  const numbering = new SyntheticGtidAssigner(COPIED, buildAnchorGtidSet(COPIED));
  const end = { ...COPIED, position: 1_200 };
  numbering.assignNext(buildEvent(BINLOG_EVENT.anonymous));
  expect(numbering.getGtidsUpTo(end)).toBeUndefined();
  numbering.advancePosition(buildEvent(BINLOG_EVENT.anonymous, 1_200));
  expect(numbering.getGtidsUpTo(end)).toEqual(buildAnchorGtidSet(COPIED, 2));
  expect(numbering.getGtidsUpTo({ ...end, serverHash: hashServerUuid("another") })).toBeUndefined();
});

test("does not mistake a real server UUID with the anchor prefix for an anchor", () => {
  expect(findLastBinlogAnchor(parseGtidSet("706f7392-00d1-11f2-9f2c-aabc3a432a75:1-9"))).toBeUndefined();
});

test.each(["old.000008", "old.000001"])(
  "rejects a log that rotates to %s before all replicated transactions were read",
  (next) => {
    const numbering = new SyntheticGtidAssigner(COPIED, buildAnchorGtidSet(COPIED, 3));
    numbering.assignNext(buildEvent(BINLOG_EVENT.anonymous));
    expect(() => numbering.rotate(buildRotateEvent(1, next))).toThrow("has been reset or truncated");
  },
);
