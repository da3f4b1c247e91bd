import { expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { describeClusterProgress, createClusterProgressPrinter } from "./progress";
import type { ClusterStateSnapshot } from "./snapshot";

const empty: ClusterStateSnapshot = {
  pods: [],
  members: new Map(),
  primary: { addresses: [] },
  replicas: { addresses: [] },
};
const pod = { name: "shop-0-0", instance: "shop-0", uid: "u", ready: false, deleting: false };
const membersInPhase = (phase: string): ClusterStateSnapshot["members"] =>
  new Map([["shop-0", { phase } as MemberStatus]]);
const describeLines = (view: Partial<ClusterStateSnapshot>): string[] => [
  ...describeClusterProgress({ ...empty, ...view }).values(),
];

test("describes each startup stage until the agent reports its own phase", () => {
  expect(describeLines({})).toEqual(["applied"]);
  expect(describeLines({ pods: [pod] })).toEqual(["applied", "waiting for a node"]);
  expect(describeLines({ pods: [{ ...pod, node: "node1" }] })).toEqual(["applied", "starting on node1"]);
  const pods = [{ ...pod, node: "node1", ip: "10.244.1.2" }];
  expect(describeLines({ pods })).toEqual(["applied", "starting the agent"]);
  expect(describeLines({ pods, members: membersInPhase("initialising") })).toEqual([
    "applied",
    "initialising",
  ]);
});

test("includes the message of the Stalled condition", () => {
  const stalled = { type: "Stalled", status: "True", message: "pod shop-0-0: 0/1 nodes are available" };
  const status = { phase: "Creating", conditions: [stalled] };
  expect(describeLines({ cluster: { status } as never })).toEqual([`Creating: ${stalled.message}`]);
});

test("prints each change once and ignores changes that affect only numbers", () => {
  const lines: string[] = [];
  let now = 0;
  const printProgress = createClusterProgressPrinter(
    (line) => lines.push(line),
    () => now,
  );
  for (const phase of ["lags 5 ms", "lags 1.7 ms", "serves"]) {
    printProgress({ ...empty, pods: [pod], members: membersInPhase(phase) });
    now += 1500;
  }
  expect(lines).toEqual([
    "  0.0 s  cluster  applied",
    "  0.0 s  shop-0   lags 5 ms",
    "  3.0 s  shop-0   serves",
  ]);
});
