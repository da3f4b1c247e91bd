import { expect, test } from "vitest";
import { createSwitchoverCheck } from "./switchoverCheck";

function createCheck(work: { description: string | undefined; isCommitting?: boolean }) {
  let at = 0;
  const { isCommitting = false } = work;
  const findLongTransactions = async () =>
    work.description === undefined ? undefined : { description: work.description, isCommitting };
  const transferCheck = createSwitchoverCheck({ findLongTransactions, now: () => at, maxDelayMs: 60_000 });
  return (seconds: number, spare = true) => {
    at = seconds * 1_000;
    return transferCheck({ spare });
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
  expect(await createSwitchoverCheck({ findLongTransactions, now: () => 0 })({ spare: true })).toEqual({});
});

test("postpones a switchover indefinitely while a large commit is being sent to the replicas", async () => {
  const checkAt = createCheck({ description: "the work of an hour", isCommitting: true });
  const reason = "a large commit is still being sent to the replicas: the work of an hour";
  for (const second of [0, 50, 100, 150])
    expect(await checkAt(second)).toEqual({ accepted: false, reason, waits: true });
});
