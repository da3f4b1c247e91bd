import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import {
  parseAcknowledgedRows,
  computeWriteDowntimeMs,
  describeLostRows,
  buildQuickstartReaderPod,
  buildQuickstartWriterPod,
} from "./clients";

const rows = parseAcknowledgedRows([
  "1000 171 1",
  "1100 172 1",
  "mysql: nothing",
  "1900 171 2",
  "1950 172 2",
]);

test("write downtime is the longest gap between acknowledgements after the failure", () => {
  expect(computeWriteDowntimeMs(rows, 2)).toBe(800);
  expect(computeWriteDowntimeMs(rows, 3)).toBe(50);
  expect(computeWriteDowntimeMs([], 0)).toBe(0);
});

test("only acknowledged rows that are missing from an instance count as lost", () => {
  const all = ["171\t1", "172\t1", "171\t2", "172\t2"];
  expect(describeLostRows(rows, ["@shop-0", ...all, "171\t3", "@shop-1", ...all])).toEqual([]);
  expect(describeLostRows(rows, ["@shop-0", ...all, "@shop-1", ...all.slice(1)])).toEqual(["1 on shop-1"]);
});

test("the quickstart's client pods are unprivileged and run valid shell scripts", () => {
  const settings = { namespace: "demo", image: "mysql:9.7" };
  for (const pod of [
    buildQuickstartWriterPod(settings),
    buildQuickstartReaderPod(settings, { "shop-0": "10.0.0.1" }),
  ]) {
    const { securityContext, containers, automountServiceAccountToken } = pod.spec ?? {};
    expect(securityContext?.runAsNonRoot).toBe(true);
    expect(automountServiceAccountToken).toBe(false);
    expect(containers?.[0]?.securityContext?.capabilities).toEqual({ drop: ["ALL"] });
    const [, , script = ""] = containers?.[0]?.command ?? [];
    expect(spawnSync("sh", ["-n", "-c", script], { encoding: "utf8" }).stderr).toBe("");
  }
});
