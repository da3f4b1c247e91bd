import { expect, test } from "vitest";
import { createSwitchoverCheck } from "./switchoverCheck";

function createCheck(what: { lost: string | undefined; commits?: boolean }) {
  let at = 0;
  const { commits = false } = what;
  const unfinished = async () => (what.lost === undefined ? undefined : { what: what.lost, commits });
  const transferCheck = createSwitchoverCheck({ unfinished, now: () => at, limitMs: 60_000 });
  return (seconds: number, spare = true) => {
    at = seconds * 1_000;
    return transferCheck({ spare });
  };
}

test("allows a switchover immediately if nothing is running", async () => {
  expect(await createCheck({ lost: undefined })(0)).toEqual({});
});

test("postpones a switchover until a long transaction ends, and names the transaction", async () => {
  const what: { lost: string | undefined } = { lost: "the transaction of connection 5" };
  const checkAt = createCheck(what);
  expect(await checkAt(0)).toEqual({
    accepted: false,
    waits: true,
    reason:
      "the switchover is postponed for up to 60 s to let running work finish: the transaction of connection 5",
  });
  expect(await checkAt(31)).toMatchObject({ reason: expect.stringMatching(/for up to 29 s/) });
  what.lost = undefined;
  expect(await checkAt(35)).toEqual({});
});

test("allows a switchover after the maximum delay and reports the interrupted work", async () => {
  const checkAt = createCheck({ lost: "the work of an hour" });
  for (const second of [0, 30]) expect(await checkAt(second)).toMatchObject({ accepted: false });
  expect(await checkAt(60)).toEqual({ loses: "the work of an hour" });
  expect(await checkAt(90), "the next switchover has its own delay").toMatchObject({ accepted: false });
});

test("restarts the delay after an abandoned switchover request", async () => {
  const checkAt = createCheck({ lost: "the work of an hour" });
  await checkAt(0);
  expect(await checkAt(4_000)).toMatchObject({ accepted: false });
});

test("does not postpone a request without spare, such as one from an older controller", async () => {
  expect(await createCheck({ lost: "the work of an hour" })(0, false)).toEqual({
    loses: "the work of an hour",
  });
});

test("allows a switchover if mysqld does not respond", async () => {
  const unfinished = () => Promise.reject(new Error("no answer"));
  expect(await createSwitchoverCheck({ unfinished, now: () => 0 })({ spare: true })).toEqual({});
});

test("postpones a switchover indefinitely while a large commit is being sent to the replicas", async () => {
  const checkAt = createCheck({ lost: "the work of an hour", commits: true });
  const reason = "a large commit is still being sent to the replicas: the work of an hour";
  for (const second of [0, 50, 100, 150])
    expect(await checkAt(second)).toEqual({ accepted: false, reason, waits: true });
});
