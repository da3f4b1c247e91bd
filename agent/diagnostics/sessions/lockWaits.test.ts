import { expect, test } from "vitest";
import type { Session } from "../../../api/wire/sessions";
import { buildSession } from "../../../test/kit/plugin/sampleSessions";
import { arrangeAsTree, findMetadataLockWaits, findRowLockWaits } from "./lockWaits";

/** Each lock is written as "ID TYPE", with a question mark if it is pending. */
const findBlockers = (locks: readonly string[]) =>
  [
    ...findMetadataLockWaits(
      locks.map((text) => {
        const [id, lockType = "", pending] = text.split(" ");
        return { id: Number(id), objectType: "TABLE", objectName: "a.t", lockType, isGranted: !pending };
      }),
    ),
  ].map(([id, { blockedBy }]) => `${id} behind ${blockedBy}`);

test.each([
  {
    name: "a reader waits behind an ALTER, which waits for the oldest transaction",
    locks: ["2 SHARED_UPGRADABLE", "1 SHARED_READ", "4 SHARED_READ", "2 EXCLUSIVE ?", "3 SHARED_READ ?"],
    waits: ["2 behind 1", "3 behind 2"],
  },
  {
    name: "an older holder of a compatible lock is not the blocker",
    locks: ["1 SHARED_READ", "2 SHARED_READ_ONLY", "3 SHARED_WRITE ?"],
    waits: ["3 behind 2"],
  },
  {
    name: "a session does not block itself",
    locks: ["1 SHARED_READ", "2 SHARED_READ", "1 EXCLUSIVE ?"],
    waits: ["1 behind 2"],
  },
  { name: "the holder may have no session", locks: ["1 EXCLUSIVE ?"], waits: ["1 behind undefined"] },
])("metadata locks: $name", ({ locks, waits }) => expect(findBlockers(locks)).toEqual(waits));

test("a queue for a row waits for the holder, not for its own members", () => {
  const waits = findRowLockWaits([[2, 3, 4], [5]], new Map([[2, [3, 1]]]));
  expect([...waits.values()].map(({ blockedBy }) => blockedBy)).toEqual([1, 1, 1, undefined]);
});

const waiter = (id: number, blockedBy: number): Session =>
  buildSession({ id, blockedBy, waitsFor: "a lock" });
const arrange = (sessions: Session[]) => arrangeAsTree(sessions).map(({ id, depth }) => `${id}@${depth}`);

test("each session follows its blocker, and trees come first", () => {
  const sessions = [
    buildSession({ id: 9 }),
    waiter(3, 2),
    waiter(4, 2),
    waiter(2, 1),
    buildSession({ id: 1 }),
  ];
  expect(arrange(sessions)).toEqual(["1@0", "2@1", "3@2", "4@2", "9@0"]);
});

test("a deadlock is listed once, starting at one of its members", () => {
  expect(arrange([waiter(3, 1), waiter(1, 2), waiter(2, 1)])).toEqual(["1@0", "3@1", "2@1"]);
});

test("a chain of 20,000 sessions does not overflow the stack", () => {
  const chain = Array.from({ length: 20_000 }, (_, index) => waiter(index + 1, index + 2));
  expect(arrange(chain).at(-1)).toBe("1@19999");
});
