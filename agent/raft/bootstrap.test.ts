import { describe, expect, test } from "vitest";
import {
  A,
  K,
  NOW,
  a,
  b,
  c,
  heartbeat,
  input,
  leader,
  member,
  sent,
  tuning,
  words,
} from "../../test/samples/raft";
import { freshDurable, initialState, step } from "./index";
import type { Event, Heartbeat, State } from "./index";

const hear = (state: State, more: Partial<Heartbeat> = {}) =>
  step(state, { type: "message", message: heartbeat(more) }, input);

describe("cluster bootstrap", () => {
  const newborn = (id: string): State => ({
    ...initialState(freshDurable(id), tuning),
    mysqld: "running",
    startedAt: NOW - 5_000,
  });
  const wanted = ["x-0", "x-1", "x-2"].map((name) => ({ name, role: "voter" as const }));
  const intent: Extract<Event, { type: "intent" }> = {
    type: "intent",
    clusterId: K,
    former: [],
    members: wanted,
    initialised: false,
    tuning,
  };
  const hello = (from: string, empty = true): Event => ({
    type: "message",
    message: { type: "hello", clusterId: K, from, empty, dataless: false },
  });
  const told = (state: State, ...events: Event[]) =>
    events.reduce(
      ([current, all], event) => {
        const [next, actions] = step(current, event, input);
        return [next, [...all, ...actions]] as const;
      },
      [state, []] as readonly [State, readonly ReturnType<typeof step>[1][number][]],
    );

  test("the first voter bootstraps the cluster once all members are present and empty", () => {
    const [some] = told(newborn(a), intent, hello(b));
    expect(some.durable.config).toBeUndefined();
    const [all, actions] = told(some, hello(c));
    expect(all.durable).toMatchObject({
      clusterId: K,
      config: { voters: [a, b, c], k: 1, term: 1, version: 1 },
    });
    expect(words(actions)).toEqual(["persist", `send bootstrap ${b}`, `send bootstrap ${c}`]);
  });

  test("does not happen if a member has data, if the cluster was initialised, or on any member but the first", () => {
    expect(told(newborn(a), intent, hello(b), hello(c, false))[0].durable.config).toBeUndefined();
    expect(
      told(newborn(a), { ...intent, initialised: true }, hello(b), hello(c))[0].durable.config,
    ).toBeUndefined();
    expect(told(newborn(b), intent, hello(a), hello(c))[0].durable.config).toBeUndefined();
  });

  describe("from a backup", () => {
    const restored = (id: string, received = `${A}:1-9`): State => ({
      ...newborn(id),
      restored: true,
      received,
    });

    test("the first voter forms the cluster alone, because two empty voters could outvote it", () => {
      const [state, actions] = told(restored(a), { ...intent, restored: true }, hello(b), hello(c));
      expect(state.durable.config).toEqual({ term: 1, version: 1, voters: [a], witnesses: [], k: 0 });
      expect(words(actions)).toContain("persist");
      // The other members have no configuration until the leader adds them.
      expect(
        told(newborn(b), { ...intent, restored: true }, hello(a, false), hello(c))[0].durable.config,
      ).toBe(undefined);
    });

    test("no cluster is formed if the restored data is missing", () =>
      expect(
        told(newborn(a), { ...intent, restored: true }, hello(b), hello(c))[0].durable.config,
      ).toBeUndefined());

    test("no cluster is formed before mysqld runs, a second time, or with the backup's cluster ID", () => {
      const founded = (state: State, more = {}) => told(state, { ...intent, ...more })[0].durable.config;
      expect(founded({ ...restored(a), mysqld: "starting" })).toBeUndefined();
      expect(founded(restored(a), { initialised: true })).toBeUndefined();
      expect(founded(restored(a, `${A}:1-9,${K}:1-3`))).toBeUndefined();
    });
  });

  test("a voter that missed the bootstrap message receives it in response to its hello", () => {
    const [founder] = told(newborn(a), intent, hello(b), hello(c));
    const [, actions] = step(founder, hello(b), input);
    const [joined] = told(newborn(b), intent, { type: "message", message: sent(actions)[0] as never });
    expect(joined.durable.config?.voters).toEqual([a, b, c]);
  });

  test("a member with a wiped volume becomes a learner of the leader that receives its hello", () => {
    const [state] = step(leader(), hello("x-1.new"), input);
    expect(state.observers).toEqual([{ id: "x-1.new", dataless: false }]);
    const [learner, actions] = hear({
      ...newborn("x-1.new"),
      intent: { clusterId: K, members: wanted, initialised: true },
    });
    expect(learner.durable.clusterId).toBe(K);
    expect(sent(actions)).toMatchObject([{ type: "heartbeatReply", abstain: false, receiving: 0 }]);
  });

  test("messages from another cluster are ignored", () => {
    const state = member();
    expect(hear(state, { clusterId: A })).toEqual([state, []]);
  });
});
