import { expect, test } from "vitest";
import { startAgent } from "./startup";

test("the agent listens only after the topology has obtained mysqld's state from the supervisor", async () => {
  const calls: string[] = [];
  let started: () => void = () => undefined;
  const done = startAgent({
    topology: { start: () => new Promise((resolve) => (started = resolve)) },
    applyStoredIntent: () => void calls.push("intent"),
    listen: () => Promise.resolve(calls.push("listens")),
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(calls).toEqual([]);
  started();
  await done;
  expect(calls).toEqual(["intent", "listens"]);
});
