import { expect, test } from "vitest";
import type { Session } from "../../api/wire/sessions";
import { findReplicationBlocker, isReplicationWaiting } from "./blockingSessions";

test.each([
  ["system user", "Waiting for table metadata lock", true],
  ["system user", "Waiting for table flush", true],
  ["agent", "Waiting for global read lock", true],
  ["system user", "Waiting for preceding transaction to commit", false],
  ["agent", "User lock", false],
  ["app", "Waiting for table metadata lock", false],
])("%s in the state %j blocks a promotion: %s", (User, State, expected) => {
  expect(isReplicationWaiting([[{ Id: 5, User, State }], [{ id: 6 }]], ["agent"])).toBe(expected);
});

test("an applier's wait for a row lock is recognised by its transaction", () => {
  expect(isReplicationWaiting([[{ Id: 5, User: "system user", State: "updating" }], [{ id: 5 }]], [])).toBe(
    true,
  );
});

const buildSession = (id: number, user: string, depth: number): Session => ({
  id,
  user,
  depth,
  host: "",
  command: "Sleep",
  state: "",
  seconds: 9,
  isProtected: user !== "app",
  waitsFor: depth > 0 ? "a row lock" : undefined,
});

test("names the root of the applier's queue, and not that of other readers", () => {
  const readers = [buildSession(1, "app", 0), buildSession(2, "app", 1)];
  const queue = [buildSession(3, "app", 0), buildSession(4, "app", 1), buildSession(5, "system user", 2)];
  expect(findReplicationBlocker([...readers, ...queue])).toEqual({
    waiting: 1,
    description: "a row lock held by connection 3 (user app), which is idle",
    killableId: 3,
  });
});

test("offers no session to end if the holder is unknown or belongs to Porpoise", () => {
  const applier = buildSession(5, "system user", 1);
  expect(findReplicationBlocker([])).toEqual({ waiting: 1, description: "a lock whose holder is unknown" });
  expect(findReplicationBlocker([buildSession(1, "agent", 0), applier])).toMatchObject({
    killableId: undefined,
  });
  expect(findReplicationBlocker([buildSession(1, "system user", 0), applier])).toBeUndefined();
});
