import { expect, test } from "vitest";
import type { PrimaryServiceState } from "../options";
import { LateWriterGate } from "./lateWriters";

interface Scenario {
  readonly writableUntil?: number;
  readonly service?: (ms: number) => PrimaryServiceState;
  readonly rejected?: (ms: number) => number;
}

const HERE: PrimaryServiceState = { routes: "here" };
const NEVER: PrimaryServiceState = { routes: "elsewhere", since: -Infinity };
const leavesAt =
  (since: number) =>
  (ms: number): PrimaryServiceState =>
    ms < since ? HERE : { routes: "elsewhere", since };

function createGate({ writableUntil = -Infinity, service = () => NEVER, rejected = () => 7 }: Scenario) {
  const clock = { ms: 0, forgotAt: Infinity };
  const gate = new LateWriterGate({
    service: { state: () => service(clock.ms), clearMarker: () => void (clock.forgotAt = clock.ms) },
    writableUntil: () => writableUntil,
    routingDelayMs: 5_000,
    countRejectedLogins: () =>
      Number.isNaN(rejected(clock.ms))
        ? Promise.reject(new Error("mysqld is not responding"))
        : Promise.resolve(rejected(clock.ms)),
    now: () => clock.ms,
  });
  /** Returns when the gate first admits readers, or Infinity if it does not within ten minutes. */
  const pollUntilAdmitted = async (): Promise<number> => {
    for (; clock.ms < 600_000; clock.ms += 100) if ((await gate.poll()) === "admit") return clock.ms;
    return Infinity;
  };
  return { gate, clock, pollUntilAdmitted };
}

test.each<[string, Scenario, number]>([
  ["immediately if it was never in the primary Service", {}, 0],
  ["1.5 s after it was the primary if no writer connects", { writableUntil: 0 }, 1_500],
  [
    "1.5 s after the last writer connects",
    { writableUntil: 0, rejected: (ms) => Math.min(ms, 1_000) },
    2_500,
  ],
  ["after 5 s if writers keep connecting", { writableUntil: 0, rejected: (ms) => ms }, 5_000],
  ["after 5 s if the counter cannot be read", { writableUntil: 0, rejected: () => NaN }, 5_000],
  [
    "1.5 s after a slow failover has moved the Service",
    { writableUntil: 0, service: leavesAt(90_000) },
    91_500,
  ],
  [
    "5 s after the Service has moved if writers keep connecting, even without a memory of having led",
    { service: leavesAt(90_000), rejected: (ms) => ms },
    95_000,
  ],
  ["never while the Service routes to it", { service: () => HERE }, Infinity],
  [
    "once a new agent has read the Service",
    { service: (ms) => (ms < 300 ? { routes: "unknown" } : NEVER) },
    300,
  ],
])("a member admits readers %s", async (_what, scenario, ms) => {
  const { clock, pollUntilAdmitted } = createGate(scenario);
  expect(await pollUntilAdmitted()).toBe(ms);
  expect(clock.forgotAt).toBe(ms);
});

test("a new agent does not disconnect readers before it has read the Service", () => {
  expect(createGate({ service: () => ({ routes: "unknown" }) }).gate.decide()).toBe("unknown");
});

test("the wait starts again if the Service routes to the member again", async () => {
  const { gate, clock, pollUntilAdmitted } = createGate({
    service: (ms) => leavesAt(ms < 2_000 ? 0 : 3_000)(ms),
  });
  expect([await pollUntilAdmitted(), gate.decide()]).toEqual([1_500, "admit"]);
  clock.ms = 2_000;
  expect([gate.decide(), await pollUntilAdmitted()]).toEqual(["reject", 4_500]);
});
