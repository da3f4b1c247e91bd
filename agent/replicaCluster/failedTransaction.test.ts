import { expect, test } from "vitest";
import { parseGtidSet } from "../../api/mysql/gtid";
import { createSerialQueue } from "../runtime/serialQueue";
import { FailedTransactionSkipper, findSkipBlocker } from "./failedTransaction";

const SOURCE = "aaaaaaaa-0000-4000-8000-000000000001";
const upTo = (last: number) => parseGtidSet(`${SOURCE}:1-${last}`);
const REQUEST = { do: "skip", id: "a", gtid: `${SOURCE}:7`, statements: [], mayStart: true } as const;
const STOPPED = {
  retrievedGtids: upTo(9),
  executedGtids: upTo(6),
  failedGtid: REQUEST.gtid,
  isApplierStopped: true,
  isCaughtUp: false,
};

test.each([
  ["starts when the applier has stopped at the transaction", {}, undefined],
  ["waits while a retry is running", { isApplierStopped: false }, "waiting"],
  ["waits for an earlier transaction that was rolled back", { executedGtids: upTo(5) }, "waiting"],
  ["is rejected when another transaction has failed", { failedGtid: `${SOURCE}:8` }, "rejected"],
  ["is rejected when replication is healthy", { failedGtid: undefined, isCaughtUp: true }, "rejected"],
  ["does nothing when the transaction is executed", { executedGtids: upTo(7) }, "executed"],
])("a skip %s", (_, change, state) => {
  expect(findSkipBlocker(REQUEST, { ...STOPPED, ...change })?.state).toBe(state);
});

test("starts a replacement once, and never for a cancelled operation", async () => {
  const batches: (readonly string[])[] = [];
  const skipper = new FailedTransactionSkipper({
    enqueue: createSerialQueue(),
    readChannel: () => Promise.resolve(STOPPED),
    removeChannel: () => Promise.resolve(),
    session: () => ({
      batch: (statements) => new Promise(() => void batches.push(statements)),
      abort: () => undefined,
    }),
  });
  const states = [];
  for (const change of [{ mayStart: false }, {}, {}, { mayStart: false }, { id: "b" }])
    states.push((await skipper.handle({ ...REQUEST, ...change })).state);
  expect(states).toEqual(["waiting", "running", "running", "running", "waiting"]);
  expect(batches).toHaveLength(1);
});
