import { expect, test } from "vitest";
import { createSwitchoverCheck } from "./switchoverCheck";

const TARGET = { to: "shop-1" };
const LAGGING = { reason: "shop-1 has 9.0 s of replication lag" };

function createCheck(work: { description: string | undefined; isCommitting?: boolean; isApplied?: boolean }) {
  let at = 0;
  const { isCommitting = false } = work;
  const hasAppliedCommits = async () => work.isApplied ?? true;
  const findLongTransactions = async () =>
    work.description === undefined ? undefined : { description: work.description, isCommitting };
  const transferCheck = createSwitchoverCheck({ findLongTransactions, hasAppliedCommits, now: () => at });
  return (seconds: number, spare = true, target = TARGET) => {
    at = seconds * 1_000;
    return transferCheck({ spare }, target);
  };
}

test("allows a switchover immediately if nothing is running", async () => {
  expect(await createCheck({ description: undefined })(0)).toEqual({});
});

test("postpones a switchover until a long transaction ends, and names the transaction", async () => {
  const work: { description: string | undefined } = { description: "the transaction of connection 5" };
  const checkAt = createCheck(work);
  expect(await checkAt(0)).toEqual({
    accepted: false,
    waits: true,
    reason:
      "the switchover is postponed for up to 60 s to let running work finish: the transaction of connection 5",
  });
  expect(await checkAt(31)).toMatchObject({ reason: expect.stringMatching(/for up to 29 s/) });
  work.description = undefined;
  expect(await checkAt(35)).toEqual({});
});

test("allows a switchover after the maximum delay and reports the interrupted work", async () => {
  const checkAt = createCheck({ description: "the work of an hour" });
  for (const second of [0, 30]) expect(await checkAt(second)).toMatchObject({ accepted: false });
  expect(await checkAt(60)).toEqual({ interruptedWork: "the work of an hour" });
  expect(await checkAt(90), "the next switchover has its own delay").toMatchObject({ accepted: false });
});

test("restarts the delay after an abandoned switchover request", async () => {
  const checkAt = createCheck({ description: "the work of an hour" });
  await checkAt(0);
  expect(await checkAt(4_000)).toMatchObject({ accepted: false });
});

test("does not postpone a request without spare, such as one from an older controller", async () => {
  expect(await createCheck({ description: "the work of an hour" })(0, false)).toEqual({
    interruptedWork: "the work of an hour",
  });
});

test("allows a switchover if mysqld does not respond", async () => {
  const findLongTransactions = () => Promise.reject(new Error("no answer"));
  const check = createSwitchoverCheck({
    findLongTransactions,
    hasAppliedCommits: findLongTransactions,
    now: () => 0,
  });
  expect(await check({ spare: true }, TARGET)).toEqual({});
});

test("postpones a switchover indefinitely while a large commit is being sent to the replicas", async () => {
  const checkAt = createCheck({ description: "the work of an hour", isCommitting: true });
  const reason = "a large commit is still being sent to the replicas: the work of an hour";
  for (const second of [0, 50, 100, 150])
    expect(await checkAt(second)).toEqual({ accepted: false, reason, waits: true });
});

test.each([false, true])(
  "waits until the target has applied the work (seen committing: %s)",
  async (isCommitting) => {
    const work = { description: "an UPDATE", isCommitting, isApplied: false };
    const checkAt = createCheck(work);
    await checkAt(0);
    await checkAt(50);
    work.description = undefined;
    expect(await checkAt(51)).toEqual({
      accepted: false,
      waits: true,
      reason: "the switchover is postponed for up to 59 s to let shop-1 apply the work that has finished",
    });
    expect(await checkAt(80, true, LAGGING)).toEqual({
      accepted: false,
      waits: true,
      reason: `the switchover is postponed for up to 30 s to let a replica catch up: ${LAGGING.reason}`,
    });
    work.isApplied = true;
    expect(await checkAt(100)).toEqual({});
  },
);

test("refuses a target that still lags a minute after the work has finished", async () => {
  const checkAt = createCheck({ description: "an UPDATE" });
  await checkAt(0);
  expect(await checkAt(60, true, LAGGING)).toEqual({ accepted: false, ...LAGGING });
});

test("refuses a lagging target immediately unless the switchover was postponed", async () => {
  const checkAt = createCheck({ description: "an UPDATE" });
  expect(await checkAt(0, true, LAGGING)).toEqual({ accepted: false, ...LAGGING });
});
