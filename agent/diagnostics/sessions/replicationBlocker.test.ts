import { expect, test } from "vitest";
import type { Session } from "../../../api/wire/sessions";
import { findReplicationBlocker } from "./replicationBlocker";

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
