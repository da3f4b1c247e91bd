import { describe, expect, test } from "vitest";
import { parseGtidSet } from "../../api/mysql/gtid";
import { afterLook, UNKNOWN_LAG, type Lag, type Look } from "./lag";

const A = "aaaaaaaa-0000-4000-8000-000000000001";

/** Returns a function that feeds in one observation. `received` and `executed` are the last GTID numbers. */
function watched() {
  let lag: Lag = UNKNOWN_LAG;
  return (at: number, received: number, executed: number, more: Partial<Look> = {}): Lag => {
    const sets = {
      received: parseGtidSet(`${A}:1-${received}`),
      executed: parseGtidSet(`${A}:1-${executed}`),
    };
    lag = afterLook(lag, { at, connected: true, writable: false, behindSeconds: 0, ...sets, ...more });
    return lag;
  };
}

test("a former primary's lag counts from when it stepped down", () => {
  const look = watched();
  look(0, 1, 1);
  look(60_000, 9, 9, { connected: false, writable: true });
  expect(look(60_200, 9, 9, { connected: false }).ms).toBe(200);
});

test("lag is the age of the oldest unexecuted set, or of the transaction being applied", () => {
  const look = watched();
  expect(look(0, 1, 1).ms).toBe(0);
  expect(look(200, 5, 1).ms).toBe(0); // The set has only just been received.
  expect(look(400, 9, 4).ms).toBe(200);
  expect(look(600, 9, 5).ms).toBe(200);
  expect(look(800, 9, 9).ms).toBe(0);
  expect(look(900, 9, 9, { behindSeconds: 8 }).ms).toBe(0); // Nothing is left to apply.
  expect(look(1000, 99, 9, { behindSeconds: 1 }).ms).toBe(0);
  // The replica has just reconnected with a backlog of eight seconds.
  expect(look(1200, 99, 12, { behindSeconds: 8 }).ms).toBe(7_000);
});

test("the time for which the receiver is disconnected counts as lag", () => {
  const look = watched();
  look(0, 9, 9);
  expect(look(700, 9, 9, { connected: false }).ms).toBe(700);
});

describe("a replica", () => {
  test("has caught up after two seconds with little lag, even under continuous writes", () => {
    const look = watched();
    expect([0, 500, 1000, 1500].map((at) => look(at, at + 2, at + 1).caughtUp)).not.toContain(true);
    expect(look(2000, 2002, 2001).caughtUp).toBe(true);
  });

  test("has caught up as soon as it has executed what its source recently reported", () => {
    const look = watched();
    const held = (last: number, at: number) => ({ source: { at, held: parseGtidSet(`${A}:1-${last}`) } });
    expect(look(0, 9, 9, held(40, 0)).caughtUp).toBe(false);
    expect(look(200, 60, 30, held(50, 150)).caughtUp).toBe(false);
    expect(look(400, 70, 60, held(60, -900)).caughtUp).toBe(false); // The report is too old.
    expect(look(600, 90, 80, held(70, 550)).caughtUp).toBe(true);
  });

  test("has not caught up while it is applying its backlog", () => {
    const look = watched();
    look(0, 9, 9);
    look(500, 9000, 9);
    expect(look(2500, 9000, 4000, { behindSeconds: 60 })).toMatchObject({ caughtUp: false, ms: 59_000 });
    expect(look(9000, 9000, 9000, { behindSeconds: 60 }).caughtUp).toBe(true);
  });

  test("has caught up after a minute of steady lag caused by load", () => {
    const look = watched();
    const steady = (at: number): boolean => look(at, at + 5_000, at, { behindSeconds: 5 }).caughtUp;
    expect([0, 2_000, 30_000, 59_000].map(steady)).not.toContain(true);
    expect(steady(60_000)).toBe(true);
  });

  test("stays caught up when it changes source or lags later", () => {
    const look = watched();
    look(0, 9, 9);
    look(2000, 9, 9);
    expect(look(2500, 9, 9, { connected: false }).caughtUp).toBe(true);
    look(3000, 9000, 9);
    expect(look(9000, 9000, 10).caughtUp).toBe(true);
  });

  test("has caught up immediately when it becomes the primary", () => {
    expect(watched()(0, 9, 9, { connected: false, writable: true }).caughtUp).toBe(true);
  });
});
