import { expect, test } from "vitest";
import { updateApplierFailure } from "./applierFailure";

const UUID = "00000000-0000-4000-8000-000000000001";
const STOPPED = { Replica_SQL_Running: "No", Last_SQL_Errno: 1062 };
const RUNNING = { Replica_SQL_Running: "Yes", Last_SQL_Errno: 0 };
const message = `Worker 1 failed executing transaction '${UUID}:5' at source log; Could not execute Write_rows event on table app.t; Duplicate entry 'secret'`;
const session = { query: async () => [{ errno: 1062, message }] };
const observe = (known, status, executed) =>
  updateApplierFailure(
    known,
    { status, received: `${UUID}:1-9`, executed: `${UUID}:1-${executed}` },
    session,
  );

test("an applier's error outlasts restarts until the failed transaction is executed", async () => {
  const failure = await observe(undefined, STOPPED, 4);
  expect(failure.message).toBe(`transaction ${UUID}:5 failed with error 1062 on table app.t`);
  expect(await observe(failure, RUNNING, 4)).toBe(failure);
  expect(await observe(failure, RUNNING, 5)).toBeUndefined();
});

test("an applier has not failed if a statement stopped it, or if nothing is left to apply", async () => {
  expect(await observe(undefined, { ...STOPPED, Last_SQL_Errno: 0 }, 4)).toBeUndefined();
  expect(await observe(undefined, STOPPED, 9)).toBeUndefined();
});
