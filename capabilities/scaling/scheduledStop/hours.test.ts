import { expect, test } from "vitest";
import { API_VERSION } from "../../../api/kinds/names";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { decideOperatingHoursAction, type OperatingHoursInput, type OperatingHoursAction } from "./decide";

const hours = [{ schedule: "0 7 * * 1-5", duration: "12h" }];
const [noon, evening, night] = ["12:00", "19:10", "21:30"].map(
  (time) => new Date(`2026-11-23T${time}:00Z`),
) as [Date, Date, Date];
const blockingActivity = "MySQLBackup nightly to finish";

test.each<[what: string, input: Partial<OperatingHoursInput>, step: OperatingHoursAction]>([
  ["does nothing without operating hours", { hours: undefined }, { do: "nothing" }],
  [
    "clears its state when the hours are removed",
    { hours: undefined, recordedState: "running" },
    { do: "recordState", state: undefined },
  ],
  [
    "does not stop the cluster immediately when hours are added",
    { now: evening },
    { do: "recordState", state: "manual" },
  ],
  ["does nothing during the operating hours", { recordedState: "running" }, { do: "nothing" }],
  [
    "stops the cluster when the hours end",
    { recordedState: "running", now: evening },
    { do: "write", stopped: true, state: "resting" },
  ],
  [
    "records a manual start outside the hours",
    { recordedState: "resting", now: evening },
    { do: "recordState", state: "manual" },
  ],
  [
    "does not stop a cluster again that a user started",
    { recordedState: "manual", now: evening },
    { do: "nothing" },
  ],
  [
    "remembers its own stop overnight",
    { recordedState: "resting", isStopped: true, now: night },
    { do: "nothing" },
  ],
  [
    "starts the cluster when the hours begin",
    { recordedState: "resting", isStopped: true },
    { do: "write", stopped: false, state: "running" },
  ],
  [
    "respects a manual stop during the hours",
    { recordedState: "running", isStopped: true },
    { do: "nothing" },
  ],
  [
    "records a manual stop when the hours end",
    { recordedState: "running", isStopped: true, now: evening },
    { do: "recordState", state: "manual" },
  ],
  [
    "delays the stop while a backup is running",
    { recordedState: "running", now: evening, blockingActivity },
    { do: "wait", waitsFor: blockingActivity },
  ],
  [
    "never delays a start",
    { recordedState: "resting", isStopped: true, blockingActivity },
    { do: "write", stopped: false, state: "running" },
  ],
  [
    "skips a stop that is blocked for more than two hours",
    { recordedState: "running", now: night, blockingActivity },
    {
      do: "recordState",
      state: "manual",
      skipReason: `Skipped the scheduled stop after waiting two hours for ${blockingActivity}. The cluster keeps running until the next scheduled stop.`,
    },
  ],
])("the schedule %s", (_, input, step) => {
  const defaults = { hours, recordedState: undefined, isStopped: false, blockingActivity: undefined };
  expect(decideOperatingHoursAction({ ...defaults, now: noon, ...input })).toEqual(step);
});

test("stops a cluster in the evening once it is healthy, and starts it in the morning", async () => {
  const harness = new ClusterTestHarness();
  const at = (time: string) => void (harness.nowMs = Date.parse(time));
  const isStopped = () => harness.cluster().spec.stopped === true;
  at("2026-11-23T12:00:00Z");
  await harness.createReadyCluster({ maintenance: { hours } });
  expect(harness.cluster().metadata.annotations).toMatchObject({ "porpoise.dev/hours": "running" });
  at("2026-11-23T19:00:00Z");
  harness.agents.updateMember("shop-2", { ready: false });
  await harness.reconcile();
  expect(isStopped()).toBe(false);
  expect(harness.cluster().status?.pending?.[0]).toContain(
    "Stopping the cluster on schedule: waiting for shop-2",
  );
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(isStopped()).toBe(true);
  at("2026-11-24T07:00:00Z");
  await harness.reconcile();
  expect(isStopped()).toBe(false);
  expect(harness.cluster().apiVersion).toBe(API_VERSION);
});

test("does not start a cluster that a user has stopped", async () => {
  const harness = new ClusterTestHarness();
  harness.nowMs = noon.getTime();
  await harness.createReadyCluster({ maintenance: { hours } });
  harness.applySpec({ ...harness.cluster().spec, stopped: true });
  for (const time of [noon, evening, new Date("2026-11-24T07:00:00Z")]) {
    harness.nowMs = time.getTime();
    await harness.reconcile();
    expect(harness.cluster().spec.stopped).toBe(true);
  }
});
