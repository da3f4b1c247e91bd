import { expect, test } from "vitest";
import type { Session } from "../../../api/wire/sessions";
import { BLOCKED_ALTER, buildSession } from "../../../test/kit/plugin/sampleSessions";
import { USER_LOCK } from "./lockWaits";
import { findRootBlocker, RootBlockerMonitor } from "./blocker";

const findInPair = (root: Partial<Session>, waiter: Partial<Session> = {}) =>
  findRootBlocker([
    buildSession(root),
    buildSession({ id: 2, depth: 1, blockedBy: 1, waitsFor: "a row lock", ...waiter }),
  ]);

test("names the idle transaction, not the waiting ALTER, and no statement", () => {
  expect(findRootBlocker(BLOCKED_ALTER.sessions)).toEqual({
    waiting: 8,
    description:
      "a metadata lock on table shop.orders held by connection 41 (user reports, in a transaction since 11:48Z), which is idle",
    killableId: 41,
  });
});

test.each([
  ["a short wait", { seconds: 1 }],
  ["a wait for GET_LOCK()", { waitsFor: USER_LOCK }],
  ["a wait of Porpoise's own", { isProtected: true }],
])("ignores %s", (_, waiter) => expect(findInPair({}, waiter)).toBeUndefined());

test.each([
  [{ isProtected: true }, "belongs to Porpoise"],
  [{ command: "Killed" }, "is rolling back"],
  [{ waitsFor: "a row lock" }, "holder is unknown"],
])("offers no kill for the root %j", (root, text) => {
  expect(findInPair(root)?.description).toContain(text);
  expect(findInPair(root)?.killableId).toBeUndefined();
});

test("the monitor reports a blocker at the second check, and forgets it when a check fails", async () => {
  let isDown = false;
  const monitor = new RootBlockerMonitor({
    persistentSession: {
      runBatch: () => (isDown ? Promise.reject(new Error("down")) : Promise.resolve([[{}]])),
    },
    sessions: { list: () => Promise.resolve(BLOCKED_ALTER) },
    isWritable: () => true,
    log: { info: () => undefined },
  });
  const reported = [];
  for (isDown of [false, false, true]) {
    await monitor.check();
    reported.push(monitor.current?.killableId);
  }
  expect(reported).toEqual([undefined, 41, undefined]);
});
