import { expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { statusLines, progressPrinter } from "./progress";
import type { View } from "./view";

const empty: View = { pods: [], members: new Map(), primary: { addresses: [] }, replicas: { addresses: [] } };
const pod = { name: "shop-0-0", instance: "shop-0", uid: "u", ready: false, deleting: false };
const says = (phase: string): View["members"] => new Map([["shop-0", { phase } as MemberStatus]]);
const said = (view: Partial<View>): string[] => [...statusLines({ ...empty, ...view }).values()];

test("describes each startup stage until the agent reports its own phase", () => {
  expect(said({})).toEqual(["applied"]);
  expect(said({ pods: [pod] })).toEqual(["applied", "waiting for a node"]);
  expect(said({ pods: [{ ...pod, node: "node1" }] })).toEqual(["applied", "starting on node1"]);
  const pods = [{ ...pod, node: "node1", ip: "10.244.1.2" }];
  expect(said({ pods })).toEqual(["applied", "starting the agent"]);
  expect(said({ pods, members: says("initialising") })).toEqual(["applied", "initialising"]);
});

test("includes the message of the Stalled condition", () => {
  const stalled = { type: "Stalled", status: "True", message: "pod shop-0-0: 0/1 nodes are available" };
  const status = { phase: "Creating", conditions: [stalled] };
  expect(said({ cluster: { status } as never })).toEqual([`Creating: ${stalled.message}`]);
});

test("prints each change once and ignores changes that affect only numbers", () => {
  const lines: string[] = [];
  let now = 0;
  const tell = progressPrinter(
    (line) => lines.push(line),
    () => now,
  );
  for (const phase of ["lags 5 ms", "lags 1.7 ms", "serves"]) {
    tell({ ...empty, pods: [pod], members: says(phase) });
    now += 1500;
  }
  expect(lines).toEqual([
    "  0.0 s  cluster  applied",
    "  0.0 s  shop-0   lags 5 ms",
    "  3.0 s  shop-0   serves",
  ]);
});
