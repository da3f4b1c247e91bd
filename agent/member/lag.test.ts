import { describe, expect, test } from "vitest";
import { parseGtidSet } from "../../api/mysql/gtid";
import {
  updateReplicationLag,
  UNKNOWN_REPLICATION_LAG,
  type ReplicationLagState,
  type ReplicationLagObservation,
} from "./lag";

const A = "aaaaaaaa-0000-4000-8000-000000000001";

/** Returns a function that feeds in one observation. `received` and `executed` are the last GTID numbers. */
function createLagTracker() {
  let lag: ReplicationLagState = UNKNOWN_REPLICATION_LAG;
  return (at: number, received: number, executed: number, more: Partial<ReplicationLagObservation> = {}) => {
    const sets = {
      received: parseGtidSet(`${A}:1-${received}`),
      executed: parseGtidSet(`${A}:1-${executed}`),
    };
    const replica = { connected: true, writable: false, behindSeconds: 0 };
    lag = updateReplicationLag(lag, { at, ...replica, ...sets, ...more });
    return lag;
  };
}

test("a former primary's lag counts from when it stepped down", () => {
  const observe = createLagTracker();
  observe(0, 1, 1);
  observe(60_000, 9, 9, { connected: false, writable: true });
  expect(observe(60_200, 9, 9, { connected: false }).lagMs).toBe(200);
});

test("lag is the age of the oldest unexecuted set, or of the transaction being applied", () => {
  const observe = createLagTracker();
  expect(observe(0, 1, 1).lagMs).toBe(0);
  expect(observe(200, 5, 1).lagMs).toBe(0); // The set has only just been received.
  expect(observe(400, 9, 4).lagMs).toBe(200);
  expect(observe(600, 9, 5).lagMs).toBe(200);
  expect(observe(800, 9, 9).lagMs).toBe(0);
  expect(observe(900, 9, 9, { behindSeconds: 8 }).lagMs).toBe(0); // Nothing is left to apply.
  expect(observe(1000, 99, 9, { behindSeconds: 1 }).lagMs).toBe(0);
  // The replica has just reconnected with a backlog of eight seconds.
  expect(observe(1200, 99, 12, { behindSeconds: 8 }).lagMs).toBe(7_000);
});

test("the time for which the receiver is disconnected counts as lag", () => {
  const observe = createLagTracker();
  observe(0, 9, 9);
  expect(observe(700, 9, 9, { connected: false }).lagMs).toBe(700);
});

describe("a replica", () => {
  test("has caught up after two seconds with little lag, even under continuous writes", () => {
    const observe = createLagTracker();
    expect([0, 500, 1000, 1500].map((at) => observe(at, at + 2, at + 1).caughtUp)).not.toContain(true);
    expect(observe(2000, 2002, 2001).caughtUp).toBe(true);
  });

  test("has caught up as soon as it has executed what its source recently reported", () => {
    const observe = createLagTracker();
    const held = (last: number, at: number) => ({ source: { at, gtids: parseGtidSet(`${A}:1-${last}`) } });
    expect(observe(0, 9, 9, held(40, 0)).caughtUp).toBe(false);
    expect(observe(200, 60, 30, held(50, 150)).caughtUp).toBe(false);
    expect(observe(400, 70, 60, held(60, -900)).caughtUp).toBe(false); // The report is too old.
    expect(observe(600, 90, 80, held(70, 550)).caughtUp).toBe(true);
  });

  test("has not caught up while it is applying its backlog", () => {
    const observe = createLagTracker();
    observe(0, 9, 9);
    observe(500, 9000, 9);
    expect(observe(2500, 9000, 4000, { behindSeconds: 60 })).toMatchObject({
      caughtUp: false,
      lagMs: 59_000,
    });
    expect(observe(9000, 9000, 9000, { behindSeconds: 60 }).caughtUp).toBe(true);
  });

  test("has caught up after a minute of steady lag caused by load", () => {
    const observe = createLagTracker();
    const steady = (at: number): boolean => observe(at, at + 5_000, at, { behindSeconds: 5 }).caughtUp;
    expect([0, 2_000, 30_000, 59_000].map(steady)).not.toContain(true);
    expect(steady(60_000)).toBe(true);
  });

  test("stays caught up when it changes source or lags later", () => {
    const observe = createLagTracker();
    observe(0, 9, 9);
    observe(2000, 9, 9);
    expect(observe(2500, 9, 9, { connected: false }).caughtUp).toBe(true);
    observe(3000, 9000, 9);
    expect(observe(9000, 9000, 10).caughtUp).toBe(true);
  });

  test("has caught up immediately when it becomes the primary", () => {
    expect(createLagTracker()(0, 9, 9, { connected: false, writable: true }).caughtUp).toBe(true);
  });
});
