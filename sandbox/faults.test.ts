import { describe, expect, test } from "vitest";
import { findMissingAptPackages } from "../scripts/lib/apt";
import { parseContainerdTasks } from "./containers";
import { buildPartitionRules, buildWriteLimit, findCgroupFreezer, matchesProcessName } from "./faults";
import { parsePodReference } from "./kube";

describe("matching a fault's target process by name", () => {
  const node = (script: string) => ({
    comm: "node",
    cmdline: ["/porpoise/node", "--max-old-space-size=64", script],
  });
  test.each([
    { name: "mysqld", process: { comm: "mysqld", cmdline: ["/usr/sbin/mysqld"] }, matches: true },
    { name: "mysqld", process: node("/porpoise/agent.js"), matches: false },
    { name: "agent", process: node("/porpoise/agent.js"), matches: true },
    { name: "agent", process: node("/porpoise/agent.next.js"), matches: true },
    { name: "agent", process: node("/porpoise/supervisor.js"), matches: false },
    { name: "supervisor", process: node("/porpoise/supervisor.js"), matches: true },
    {
      name: "supervisor",
      process: { comm: "bash", cmdline: ["bash", "-c", "echo supervisor"] },
      matches: false,
    },
  ])("$name: $process.cmdline → $matches", ({ name, process, matches }) => {
    expect(matchesProcessName(process, name)).toBe(matches);
  });
});

describe("a pod's network partition", () => {
  test("drops only incoming traffic from the given peer", () => {
    expect(buildPartitionRules("in", "10.244.1.7")).toEqual([
      ["INPUT", "!", "-i", "lo", "-s", "10.244.1.7", "-j", "DROP"],
    ]);
  });
  test("exempts loopback traffic in both directions, so that the agent can reach mysqld", () => {
    expect(buildPartitionRules("both")).toEqual([
      ["INPUT", "!", "-i", "lo", "-j", "DROP"],
      ["OUTPUT", "!", "-o", "lo", "-j", "DROP"],
    ]);
  });
});

test("ignores containerd tasks that are not running", () => {
  const table = "TASK    PID      STATUS    \nabc     4711     RUNNING\ndef     4712     STOPPED\n";
  expect(parseContainerdTasks(table)).toEqual(new Map([["abc", 4711]]));
});

test("a pod reference without a namespace uses the default namespace", () => {
  expect(parsePodReference("c-0-0")).toEqual({ namespace: "default", name: "c-0-0" });
  expect(parsePodReference("team/c-0-0")).toEqual({ namespace: "team", name: "c-0-0" });
});

test("only packages whose files are missing are installed", () => {
  expect(findMissingAptPackages(() => true)).toEqual([]);
  expect(findMissingAptPackages((file) => file !== "/usr/bin/mmdebstrap")).toEqual(["mmdebstrap"]);
});

test("a pod's freezer is found with cgroup v1 and v2, and no cgroup outside the sandbox is frozen", () => {
  expect(findCgroupFreezer("6:freezer:/pp-node1/a\n0::/\n").file).toBe(
    "/sys/fs/cgroup/freezer/pp-node1/a/freezer.state",
  );
  expect(findCgroupFreezer("0::/pp-node1/a\n").file).toBe("/sys/fs/cgroup/pp-node1/a/cgroup.freeze");
  expect(() => findCgroupFreezer("6:freezer:/\n")).toThrow("does not belong to the sandbox");
});

test("a write limit is set and removed with cgroup v1 and v2, and only inside the sandbox", () => {
  expect(buildWriteLimit("7:blkio:/pp-node1/a\n0::/\n", "7:3", 20)).toEqual({
    file: "/sys/fs/cgroup/blkio/pp-node1/a/blkio.throttle.write_iops_device",
    line: "7:3 20",
  });
  expect(buildWriteLimit("0::/pp-node1/a\n", "7:3", undefined).line).toBe("7:3 wiops=max");
  expect(() => buildWriteLimit("7:blkio:/\n", "7:3", 20)).toThrow("does not belong to the sandbox");
});
