/**
 * I1: a member whose data directory was emptied but whose state.json remains is not a new member. It must not
 * vote for a candidate that is missing transactions it had.
 */
import { expect, test } from "vitest";
import { a, b, config, heartbeat, input, member, NOW, voteRequest, words } from "../../test/samples/raft";
import { step, type Event } from "./index";

const lost = (verb: "startMysqld" | "rewind"): Event => ({
  type: "failed",
  term: 7,
  verb,
  reason: "no data",
  dataLost: true,
});

test.each([
  { verb: "startMysqld", mysqld: "starting" },
  { verb: "rewind", mysqld: "rewinding" },
] as const)(
  "when $verb finds the data missing, the member abstains and is cloned once a leader makes contact",
  ({ verb, mysqld }) => {
    const ballot = { request: voteRequest(), stage: "waiting" } as const;
    const [after, actions] = step(member({ state: { mysqld, ballot } }), lost(verb), input);
    expect(words(actions)).toEqual(["tell VerbFailed", "persist"]);
    expect(after).toMatchObject({ mysqld: "down", durable: { abstain: true, cloning: true } });
    expect(after.ballot).toBeUndefined();
    const [, next] = step(after, { type: "message", message: heartbeat() }, input);
    expect(words(next)).toEqual(["verb clone", `send heartbeatReply ${b}`]);
  },
);

test.each([
  { name: "a single instance", only: { ...config, voters: [a], k: 0 } },
  { name: "a single instance with a witness", only: { ...config, voters: [a, b], witnesses: [b], k: 0 } },
])("$name has no donor, so it retries until its data is put back", ({ only }) => {
  const starting = member({ durable: { config: only }, state: { mysqld: "starting" } });
  const [waiting, actions] = step(starting, lost("startMysqld"), input);
  expect(words(actions)).toEqual(["tell VerbFailed"]);
  expect(waiting).toMatchObject({
    mysqld: "down",
    dataLost: true,
    durable: { abstain: false, cloning: false },
  });
  const [again, retry] = step(waiting, { type: "timer" }, { ...input, now: NOW + 10_000 });
  expect(words(retry)).toContain("verb startMysqld");
  const [back] = step(again, { type: "mysqldReady", received: "", serverUuid: "u" }, input);
  expect(back).toMatchObject({ mysqld: "running", dataLost: false });
});

test("a data loss report from a superseded action is ignored", () => {
  const cloning = member({ state: { mysqld: "cloning" } });
  expect(step(cloning, lost("startMysqld"), input)[0]).toMatchObject({ mysqld: "cloning" });
});
