import { expect, test } from "vitest";
import { createSerialQueue } from "../../runtime/serialQueue";
import { FollowerReaders } from "./followerReaders";
import type { ReaderAdmission } from "../../mysqld/clients/lateWriters";

function createFollower(admission: ReaderAdmission, isOpen = false) {
  const state = { admission, isOpen, following: 3 as number | undefined, fails: false, statements: 0 };
  const lane = createSerialQueue();
  const set = (value: boolean) => async (): Promise<void> => {
    state.statements += 1;
    if (state.fails) throw new Error("mysqld is not responding");
    state.isOpen = value;
  };
  const readers = new FollowerReaders({
    gate: { decide: () => state.admission, poll: () => Promise.resolve(state.admission) },
    getFollowedTerm: () => state.following,
    isOpen: () => state.isOpen,
    runBetweenActions: (_message, work) => void lane(work).catch(() => undefined),
    open: set(true),
    close: set(false),
  });
  readers.onFollow();
  const isOpenAfterPoll = async (change: Partial<typeof state> = {}): Promise<boolean> => {
    Object.assign(state, change);
    await readers.poll();
    return state.isOpen;
  };
  return { readers, state, lane, isOpenAfterPoll };
}

test("an ordinary replica runs no extra statement", async () => {
  const { state, isOpenAfterPoll } = createFollower("admit", true);
  expect([await isOpenAfterPoll(), state.statements]).toEqual([true, 0]);
});

test.each(["reject", "unknown"] as const)(
  "a follower opens once the gate changes from %s to admit",
  async (first) => {
    const { state, isOpenAfterPoll } = createFollower(first);
    expect(await isOpenAfterPoll()).toBe(false);
    expect(await isOpenAfterPoll({ admission: "admit" })).toBe(true);
    expect([await isOpenAfterPoll(), state.statements]).toEqual([true, 1]);
  },
);

test("an open replica closes only while the gate rejects clients", async () => {
  const { isOpenAfterPoll } = createFollower("unknown", true);
  expect(await isOpenAfterPoll()).toBe(true);
  expect(await isOpenAfterPoll({ admission: "reject" })).toBe(false);
  expect(await isOpenAfterPoll({ admission: "admit" })).toBe(true);
});

test("a failed attempt to open is repeated", async () => {
  const { isOpenAfterPoll } = createFollower("reject");
  expect(await isOpenAfterPoll({ admission: "admit", fails: true })).toBe(false);
  expect(await isOpenAfterPoll({ fails: false })).toBe(true);
});

test("a member that is not following stays closed", async () => {
  const { isOpenAfterPoll } = createFollower("reject");
  expect(await isOpenAfterPoll({ admission: "admit", following: undefined })).toBe(false);
  expect(await isOpenAfterPoll({ following: 4 })).toBe(true);
});

test("a member stays closed if another action takes over while it is waiting to open", async () => {
  const { readers, lane, isOpenAfterPoll } = createFollower("reject");
  void lane(() => new Promise<void>((done) => setImmediate(done)).then(() => readers.pause()));
  expect(await isOpenAfterPoll({ admission: "admit" })).toBe(false);
});
