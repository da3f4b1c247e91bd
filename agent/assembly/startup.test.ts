import { expect, test } from "vitest";
import { startAgent } from "./startup";

test("the agent listens only after the topology has obtained mysqld's state from the supervisor", async () => {
  const seen: string[] = [];
  let started: () => void = () => undefined;
  const done = startAgent({
    topology: { start: () => new Promise((resolve) => (started = resolve)) },
    applyStoredIntent: () => void seen.push("intent"),
    listen: () => Promise.resolve(seen.push("listens")),
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(seen).toEqual([]);
  started();
  await done;
  expect(seen).toEqual(["intent", "listens"]);
});
