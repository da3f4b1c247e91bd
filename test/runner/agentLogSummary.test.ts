import { expect, test } from "vitest";
import { summariseAgentLogs } from "./agentLogSummary";

const line = (time: string, fields: object): string =>
  `agent | ${JSON.stringify({ level: "info", time: `2026-12-20T02:13:${time}Z`, instance: "x", ...fields })}`;

const LOGS = [
  {
    pod: "shop-0-0",
    text: [
      line("51.100", { msg: "the event loop stalled", stalledMs: 413 }),
      line("51.400", { msg: "verb started", verb: "follow" }),
      line("51.450", { msg: "starting a mysqld action", verb: "follow" }),
      "mysqld | ready for connections",
      'agent | {"level":"info","time":"2026-12-20T02:1',
      line("51.500", { msg: "discovered the primary", leader: "shop-1.a" }),
    ].join("\n"),
  },
  { pod: "shop-1-0", text: line("51.300", { msg: "opening -> open", from: "opening", to: "open", term: 4 }) },
];

test("merges the agents' logs by time and omits routine lines", () => {
  expect(summariseAgentLogs(LOGS, 10)).toEqual([
    "02:13:51.100 shop-0-0 the event loop stalled stalledMs=413",
    "02:13:51.300 shop-1-0 opening -> open term=4",
    '02:13:51.500 shop-0-0 discovered the primary leader="shop-1.a"',
  ]);
});

test("the agent log summary keeps changes of primary, however old they are", () => {
  const text = [
    line("40.000", { msg: "event Fenced", event: "the lease ended" }),
    ...["41", "42", "43", "44", "45"].map((at) => line(`${at}.000`, { msg: "replicas published" })),
  ].join("\n");
  expect(summariseAgentLogs([{ pod: "shop-0-0", text }], 4)).toEqual([
    '02:13:40.000 shop-0-0 event Fenced event="the lease ended"',
    "02:13:43.000 shop-0-0 replicas published",
    "02:13:44.000 shop-0-0 replicas published",
    "02:13:45.000 shop-0-0 replicas published",
  ]);
});

test("the agent log summary keeps the newest lines when it exceeds its limit", () => {
  expect(summariseAgentLogs(LOGS, 1)).toEqual([
    '02:13:51.500 shop-0-0 discovered the primary leader="shop-1.a"',
  ]);
  expect(summariseAgentLogs([], 1)).toEqual([]);
});
