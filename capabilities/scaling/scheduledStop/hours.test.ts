import { expect, test } from "vitest";
import { API_VERSION } from "../../../api/kinds/names";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { decideOperatingHoursAction, type OperatingHoursInput, type OperatingHoursAction } from "./decide";

const hours = [{ schedule: "0 7 * * 1-5", duration: "12h" }];
const [noon, evening, night] = ["12:00", "19:10", "21:30"].map(
  (time) => new Date(`2026-11-23T${time}:00Z`),
) as [Date, Date, Date];
const busy = "MySQLBackup nightly to finish";

test.each<[what: string, input: Partial<OperatingHoursInput>, step: OperatingHoursAction]>([
  ["does nothing without operating hours", { hours: undefined }, { do: "nothing" }],
  [
    "clears its state when the hours are removed",
    { hours: undefined, noted: "running" },
    { do: "note", state: undefined },
  ],
  [
    "does not stop the cluster immediately when hours are added",
    { now: evening },
    { do: "note", state: "manual" },
  ],
  ["does nothing during the operating hours", { noted: "running" }, { do: "nothing" }],
  [
    "stops the cluster when the hours end",
    { noted: "running", now: evening },
    { do: "write", stopped: true, state: "resting" },
  ],
  [
    "records a manual start outside the hours",
    { noted: "resting", now: evening },
    { do: "note", state: "manual" },
  ],
  ["does not stop a cluster again that a user started", { noted: "manual", now: evening }, { do: "nothing" }],
  ["remembers its own stop overnight", { noted: "resting", isStopped: true, now: night }, { do: "nothing" }],
  [
    "starts the cluster when the hours begin",
    { noted: "resting", isStopped: true },
    { do: "write", stopped: false, state: "running" },
  ],
  ["respects a manual stop during the hours", { noted: "running", isStopped: true }, { do: "nothing" }],
  [
    "records a manual stop when the hours end",
    { noted: "running", isStopped: true, now: evening },
    { do: "note", state: "manual" },
  ],
  [
    "delays the stop while a backup is running",
    { noted: "running", now: evening, busy },
    { do: "wait", waitsFor: busy },
  ],
  [
    "never delays a start",
    { noted: "resting", isStopped: true, busy },
    { do: "write", stopped: false, state: "running" },
  ],
  [
    "skips a stop that is blocked for more than two hours",
    { noted: "running", now: night, busy },
    {
      do: "note",
      state: "manual",
      why: `Skipped the scheduled stop after waiting two hours for ${busy}. The cluster keeps running until the next scheduled stop.`,
    },
  ],
])("the schedule %s", (_, input, step) => {
  expect(
    decideOperatingHoursAction({
      hours,
      noted: undefined,
      isStopped: false,
      busy: undefined,
      now: noon,
      ...input,
    }),
  ).toEqual(step);
});

test("stops a cluster in the evening once it is healthy, and starts it in the morning", async () => {
  const played = new ClusterTestHarness();
  const at = (time: string) => void (played.nowMs = Date.parse(time));
  const isStopped = () => played.cluster().spec.stopped === true;
  at("2026-11-23T12:00:00Z");
  await played.createReadyCluster({ maintenance: { hours } });
  expect(played.cluster().metadata.annotations).toMatchObject({ "porpoise.dev/hours": "running" });
  at("2026-11-23T19:00:00Z");
  const ill = played.agents.members.get("shop-2")!;
  played.agents.members.set("shop-2", { ...ill, ready: false });
  await played.run();
  expect(isStopped()).toBe(false);
  expect(played.cluster().status?.pending?.[0]).toContain(
    "Stopping the cluster on schedule: waiting for shop-2",
  );
  played.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  await played.run();
  expect(isStopped()).toBe(true);
  at("2026-11-24T07:00:00Z");
  await played.run();
  expect(isStopped()).toBe(false);
  expect(played.cluster().apiVersion).toBe(API_VERSION);
});

test("does not start a cluster that a user has stopped", async () => {
  const played = new ClusterTestHarness();
  played.nowMs = noon.getTime();
  await played.createReadyCluster({ maintenance: { hours } });
  played.applySpec({ ...played.cluster().spec, stopped: true });
  for (const time of [noon, evening, new Date("2026-11-24T07:00:00Z")]) {
    played.nowMs = time.getTime();
    await played.run();
    expect(played.cluster().spec.stopped).toBe(true);
  }
});
