/** Tests the synthetic GTIDs of a binary log that has none. */
import { expect, test } from "vitest";
import { EVENT, gtidOf, HEADER_BYTES } from "../../api/mysql/binlog";
import { EMPTY, formatGtidSet, parseGtidSet, unionGtid, type GtidSet } from "../../api/mysql/gtid";
import { lastAnchor, numberedFrom, serverMark } from "../outside/positions";
import { event, rotation } from "./events";
import { Numbering } from "./numbering";

const server = serverMark("83ac2f92-00d1-11f2-9f2c-aabc3a432a75");
const COPIED = { server, file: 7, position: 900 };
const NEXT = { server, file: 8, position: 4 };

const made = (type: number, position = 0) => event({ type, serverId: 1, position }, Buffer.alloc(42));
const gtidsIn = (events: readonly Buffer[]) =>
  events.flatMap((one) => (one[4] === EVENT.gtid ? [gtidOf(EVENT.gtid, one.subarray(HEADER_BYTES))] : []));
const named = (set: GtidSet, number: number) => formatGtidSet(set).replace(/:.+/, `:${number}`);

test("a replica that reconnects mid-file receives the missing transactions with the same GTIDs", () => {
  const known = unionGtid(numberedFrom({ ...COPIED, file: 6 }, 5), numberedFrom(COPIED, 2));
  expect([lastAnchor(known), lastAnchor(EMPTY)]).toEqual([COPIED, undefined]);
  const numbering = new Numbering(COPIED, known);
  numbering.rotate(rotation(1, "old.000007"));
  expect(numbering.begin(made(EVENT.formatDescription))).toEqual([]);
  expect(gtidsIn(numbering.next(made(EVENT.anonymous)))).toEqual([]);
  // GTIDs have since been enabled on the source.
  expect(gtidsIn(numbering.next(made(EVENT.gtid)))).toEqual([named(numberedFrom(COPIED), 3)]);
  numbering.rotate(rotation(1, "old.000008"));
  expect(gtidsIn(numbering.begin(made(EVENT.formatDescription)))).toEqual([named(numberedFrom(NEXT), 1)]);
});

test("returns no GTIDs for a position that is unread or belongs to another server", () => {
  const numbering = new Numbering(COPIED, numberedFrom(COPIED));
  const end = { ...COPIED, position: 1_200 };
  numbering.next(made(EVENT.anonymous));
  expect(numbering.upTo(end)).toBeUndefined();
  numbering.passed(made(EVENT.anonymous, 1_200));
  expect(numbering.upTo(end)).toEqual(numberedFrom(COPIED, 2));
  expect(numbering.upTo({ ...end, server: serverMark("another") })).toBeUndefined();
});

test("does not mistake a real server UUID with the anchor prefix for an anchor", () => {
  expect(lastAnchor(parseGtidSet("706f7392-00d1-11f2-9f2c-aabc3a432a75:1-9"))).toBeUndefined();
});

test.each(["old.000008", "old.000001"])(
  "rejects a log that rotates to %s before all replicated transactions were read",
  (next) => {
    const numbering = new Numbering(COPIED, numberedFrom(COPIED, 3));
    numbering.next(made(EVENT.anonymous));
    expect(() => numbering.rotate(rotation(1, next))).toThrow("has been reset or truncated");
  },
);
