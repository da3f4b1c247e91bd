import { expect, test } from "vitest";
import { recordKubeEvents } from "./events";
import type { ControllerLogger } from "./log";
import type { KubeObject } from "./objects";
import { FakeKube, buildSampleCluster } from "../../test/kit/controller/fakes";

const at = (minute: number) => new Date(Date.UTC(2026, 10, 21, 12, minute));
const quorumLost = { reason: "QuorumLost", message: "1 of 3 voters answer, 2 are needed." } as const;

interface Event extends KubeObject {
  readonly count: number;
  readonly firstTimestamp: string;
  readonly lastTimestamp: string;
  readonly message: string;
}

test("increments the count of a repeated event, and creates a new one for another cluster or message", async () => {
  const kube = new FakeKube();
  const shop = buildSampleCluster();
  await recordKubeEvents({ kube }, shop, [quorumLost], at(0));
  await recordKubeEvents({ kube }, shop, [quorumLost], at(5));
  // A restarted controller has no memory of earlier events.
  await recordKubeEvents({ kube }, structuredClone(shop), [quorumLost], at(9));
  await recordKubeEvents(
    { kube },
    shop,
    [{ ...quorumLost, message: "0 of 3 voters answer, 2 are needed." }],
    at(10),
  );
  await recordKubeEvents({ kube }, buildSampleCluster({}, { uid: "another" }), [quorumLost], at(11));
  const events = kube.all<Event>("Event");
  expect(
    events.map(({ count, firstTimestamp, lastTimestamp }) => [count, firstTimestamp, lastTimestamp]),
  ).toEqual([
    [3, "2026-11-21T12:00:00Z", "2026-11-21T12:09:00Z"],
    [1, "2026-11-21T12:10:00Z", "2026-11-21T12:10:00Z"],
    [1, "2026-11-21T12:11:00Z", "2026-11-21T12:11:00Z"],
  ]);
});

test("logs each event, and does not fail if one cannot be stored", async () => {
  const lines: string[] = [];
  const line = (level: string) => (details: object, message: string) =>
    void lines.push(`${level} ${message} ${JSON.stringify(details)}`);
  const log: ControllerLogger = { info: line("info"), warn: line("warn"), error: line("error") };
  const kube = new FakeKube();
  kube.create = async () => {
    throw new Error("403");
  };
  await recordKubeEvents({ kube, log }, buildSampleCluster(), [quorumLost], at(0));
  expect(lines).toEqual([
    `warn ${quorumLost.message} {"cluster":"retail/shop","reason":"QuorumLost"}`,
    'warn failed to record the event {"cluster":"retail/shop","reason":"QuorumLost","error":"403"}',
  ]);
});
