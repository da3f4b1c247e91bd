import { expect, test } from "vitest";
import { createTransferCheck } from "./transferCheck";

function asked(what: { lost: string | undefined; commits?: boolean }) {
  let at = 0;
  const { commits = false } = what;
  const unfinished = async () => (what.lost === undefined ? undefined : { what: what.lost, commits });
  const transferCheck = createTransferCheck({ unfinished, now: () => at, limitMs: 60_000 });
  return (seconds: number, spare = true) => {
    at = seconds * 1_000;
    return transferCheck({ spare });
  };
}

test("allows a switchover immediately if nothing is running", async () => {
  expect(await asked({ lost: undefined })(0)).toEqual({});
});

test("postpones a switchover until a long transaction ends, and names the transaction", async () => {
  const what: { lost: string | undefined } = { lost: "the transaction of connection 5" };
  const ask = asked(what);
  expect(await ask(0)).toEqual({
    accepted: false,
    waits: true,
    reason:
      "the switchover is postponed for up to 60 s to let running work finish: the transaction of connection 5",
  });
  expect(await ask(31)).toMatchObject({ reason: expect.stringMatching(/for up to 29 s/) });
  what.lost = undefined;
  expect(await ask(35)).toEqual({});
});

test("allows a switchover after the maximum delay and reports the interrupted work", async () => {
  const ask = asked({ lost: "the work of an hour" });
  for (const second of [0, 30]) expect(await ask(second)).toMatchObject({ accepted: false });
  expect(await ask(60)).toEqual({ loses: "the work of an hour" });
  expect(await ask(90), "the next switchover has its own delay").toMatchObject({ accepted: false });
});

test("restarts the delay after an abandoned switchover request", async () => {
  const ask = asked({ lost: "the work of an hour" });
  await ask(0);
  expect(await ask(4_000)).toMatchObject({ accepted: false });
});

test("does not postpone a request without spare, such as one from an older controller", async () => {
  expect(await asked({ lost: "the work of an hour" })(0, false)).toEqual({ loses: "the work of an hour" });
});

test("allows a switchover if mysqld does not respond", async () => {
  const unfinished = () => Promise.reject(new Error("no answer"));
  expect(await createTransferCheck({ unfinished, now: () => 0 })({ spare: true })).toEqual({});
});

test("postpones a switchover indefinitely while a large commit is being sent to the replicas", async () => {
  const ask = asked({ lost: "the work of an hour", commits: true });
  const reason = "a large commit is still being sent to the replicas: the work of an hour";
  for (const second of [0, 50, 100, 150])
    expect(await ask(second)).toEqual({ accepted: false, reason, waits: true });
});
