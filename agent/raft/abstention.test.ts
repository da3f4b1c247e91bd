/**
 * A member that lost data votes only for candidates that must have every acknowledged commit. This lasts
 * until it has a marker that was written after its request.
 */
import { expect, test } from "vitest";
import { B, K, b, following, input, leader, member, persisted, words } from "../../test/samples/raft";
import { step, type Event } from "./index";

const abstainer = () =>
  member({ durable: { abstain: true, receivedTerm: 7 }, state: { role: following(b) } });
const observed = (received: string): Event => ({
  type: "observed",
  received,
  health: { serving: true, lagMs: 0, address: "" },
});

test("a cloned member abstains until it has a marker that it requested after the clone", () => {
  const [asking, first] = step(abstainer(), observed(""), input);
  expect(words(first)).toEqual([`send markerRequest ${b}`]);
  const [waiting, second] = step(
    asking,
    {
      type: "message",
      message: { type: "markerReply", clusterId: K, from: b, term: 7, marker: `${B}:5`, asked: input.now },
    },
    input,
  );
  expect(persisted(second)).toEqual([]);
  expect(step(waiting, observed(`${B}:1-4`), input)[0].durable.abstain).toBe(true);
  expect(step(waiting, observed(`${B}:1-5`), input)[0].durable.abstain).toBe(false);
});

test("an unsolicited marker does not end abstention", () => {
  const [after] = step(
    abstainer(),
    {
      type: "message",
      message: { type: "markerReply", clusterId: K, from: b, term: 7, marker: "", asked: input.now },
    },
    input,
  );
  expect(after.durable.abstain).toBe(true);
});

test("a late reply to an earlier marker request does not end abstention", () => {
  const role = { ...following(b), markerAskedAt: input.now };
  const asked = member({
    durable: { abstain: true, receivedTerm: 7 },
    state: { role, received: `${B}:1-5` },
  });
  const reply = { type: "markerReply", clusterId: K, from: b, term: 7, marker: `${B}:5` } as const;
  const after = (at: number) =>
    step(asked, { type: "message", message: { ...reply, asked: at } }, input)[0].durable;
  expect(after(input.now - 5_000).abstain).toBe(true);
  expect(after(input.now).abstain).toBe(false);
});

test("the leader writes a requested marker only when it is open", () => {
  const request: Event = {
    type: "message",
    message: { type: "markerRequest", clusterId: K, from: b, term: 7, asked: 1 },
  };
  expect(words(step(leader(), request, input)[1])).toEqual(["verb mark", `send markerReply ${b}`]);
  expect(words(step(leader({ phase: "draining" }), request, input)[1])).toEqual([]);
});
