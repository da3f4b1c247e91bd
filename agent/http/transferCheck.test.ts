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
  const what: { lost: string | undefined } = { lost: "what connection 5 has done in 83 s" };
  const ask = asked(what);
  expect(await ask(0)).toEqual({
    accepted: false,
    waits: true,
    reason: "what connection 5 has done in 83 s, would be lost; it has 60 s more to end",
  });
  expect(await ask(31)).toMatchObject({ reason: expect.stringMatching(/it has 29 s more/) });
  what.lost = undefined;
  expect(await ask(35)).toEqual({});
});

test("allows a switchover after the maximum delay and reports the interrupted work", async () => {
  const ask = asked({ lost: "the work of an hour" });
  for (const second of [0, 30]) expect(await ask(second)).toMatchObject({ accepted: false });
  expect(await ask(60)).toEqual({ loses: "the work of an hour" });
  expect(await ask(90), "the next hand-over has a limit of its own").toMatchObject({ accepted: false });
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
  const reason = "the work of an hour, is on its way to the replicas";
  for (const second of [0, 50, 100, 150])
    expect(await ask(second)).toEqual({ accepted: false, reason, waits: true });
});
