/** A link holds a transaction back until the source reports it as committed. */
import { expect, test } from "vitest";
import { parseGtidSet } from "../../api/mysql/gtid";
import { waitUntilCommitted } from "./sender";

const A = "aaaaaaaa-0000-4000-8000-000000000001";
const B = "bbbbbbbb-0000-4000-8000-000000000002";

/** Waits for `A:5`. The source gives these answers in turn; `calls` records the questions and heartbeats. */
function wait(known: string, answers: (string | Error)[], signal = new AbortController().signal) {
  const calls: string[] = [];
  const commits = {
    committedGtids: parseGtidSet(known),
    async refresh(): Promise<void> {
      calls.push("refresh");
      const answer = answers.shift() ?? new Error("asked too often");
      if (answer instanceof Error) throw answer;
      commits.committedGtids = parseGtidSet(answer);
    },
  };
  const sendHeartbeat = async (): Promise<void> => void calls.push("beat");
  return { calls, done: waitUntilCommitted(commits, `${A}:5`, { signal, sendHeartbeat }) };
}

test("does not ask about a transaction that is known to be committed", async () => {
  const { calls, done } = wait(`${A}:1-5`, []);
  await done;
  expect(calls).toEqual([]);
});

test("waits for the exact transaction and sends heartbeats meanwhile", async () => {
  const { calls, done } = wait(`${A}:1-4`, [`${A}:1-4:6`, `${A}:1-4:6,${B}:5`, `${A}:1-6`]);
  await done;
  expect(calls).toEqual(["refresh", "beat", "refresh", "beat", "refresh"]);
});

test("rejects when the source is deposed before the commit", async () => {
  await expect(wait("", [`${A}:1-4`, new Error("no primary"), `${A}:1-5`]).done).rejects.toThrow(
    "no primary",
  );
});

test("rejects when the replica has disconnected", async () => {
  await expect(wait("", [`${A}:1-4`, `${A}:1-5`], AbortSignal.abort()).done).rejects.toThrow(/aborted/);
});
