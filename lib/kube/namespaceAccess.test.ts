import { beforeEach, expect, test } from "vitest";
import { NamespaceAccessTracker } from "./namespaceAccess";
import { KubeError } from "./port";

const MINUTE = 60_000;
const refusal = new KubeError(403, "list MySQLCluster", "forbidden");

let nowMs: number;
let lines: { level: string; details: object }[];
let tracker: NamespaceAccessTracker;

beforeEach(() => {
  nowMs = 0;
  lines = [];
  const line = (level: string) => (details: object) => void lines.push({ level, details });
  const log = { info: line("info"), warn: line("warn"), error: line("error") };
  tracker = new NamespaceAccessTracker(["retail", "shop"], log, () => nowMs);
});

test("logs a forbidden namespace immediately, then at intervals of 5, 10, 20 and 40 minutes", () => {
  const loggedAt: number[] = [];
  for (; nowMs <= 100 * MINUTE; nowMs += MINUTE / 2) {
    const before = lines.length;
    tracker.onDenied("retail", "clusters", refusal);
    if (lines.length > before) loggedAt.push(nowMs / MINUTE);
  }
  expect(loggedAt).toEqual([0, 5, 15, 35, 75]);
  expect(lines.at(-1)).toMatchObject({
    level: "warn",
    details: { namespace: "retail", refused: ["clusters"], forSeconds: 75 * 60 },
  });
});

test("a namespace recovers once every denied request has succeeded, and can be denied again", () => {
  tracker.onDenied("retail", "clusters", refusal);
  tracker.onDenied("retail", "pods", refusal);
  tracker.onGranted("retail", "clusters");
  tracker.onGranted("retail", "services"); // This request was never denied.
  tracker.onGranted("shop", "clusters");
  const refused = () => tracker.states.filter((one) => one.isDenied).map(({ namespace }) => namespace);
  expect(refused()).toEqual(["retail"]);
  nowMs = MINUTE;
  tracker.onGranted("retail", "pods");
  expect(refused()).toEqual([]);
  tracker.onDenied("retail", "clusters", refusal);
  expect(lines.map(({ level }) => level)).toEqual(["warn", "info", "warn"]);
  expect(lines[1]).toEqual({ level: "info", details: { namespace: "retail", forSeconds: 60 } });
});
