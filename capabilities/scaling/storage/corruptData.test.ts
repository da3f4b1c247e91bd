/** StorageHealthy names corrupt tables, and a remedy that suits the cluster. */
import { expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import {
  buildSampleCluster,
  buildSampleMemberStatus,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import { computeTestClusterStatus } from "../../../test/kit/controller/status";
import type { ClusterStatus } from "../../core/reconciler/statusFacts";

const corrupt = (...tables: string[]) => ({ corruption: { since: "2026-11-21T11:00:00Z", tables } });

/** shop-0 is the primary, and `null` stands for a member that does not respond. */
function computeStatus(members: readonly (Partial<MemberStatus> | null)[], before?: ClusterStatus) {
  const instances = members.map((status, index) => ({
    name: `shop-${index}`,
    isInSpec: true,
    kind: "voter" as const,
    group: "",
    pod: { uid: "u", ip: "10.0.0.1", phase: "Running", terminating: false },
    ...(status && {
      member: buildSampleMemberStatus(`shop-${index}`, {
        role: index === 0 ? "primary" : "replica",
        ...status,
      }),
    }),
  }));
  const cluster = { ...buildSampleCluster({ instances: members.length }), status: before };
  return computeTestClusterStatus(cluster, {
    clusterId: "c",
    formerClusterIds: [],
    initialised: true,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date("2026-11-21T12:00:00Z"),
    observed: { instances, options: {} },
  });
}
const findCondition = ({ conditions }: ClusterStatus) =>
  conditions?.find(({ type }) => type === "StorageHealthy");

test.each([
  [
    "a replica",
    [{}, corrupt("shop.orders"), {}],
    /on shop-1, in "shop\.orders"\. Check the node's disk.*porpoise rebuild shop-1 -n retail --accept-loss$/,
  ],
  ["the primary", [corrupt("a.b"), {}, {}], /on shop-0, in "a\.b".*porpoise switchover shop/],
  ["a primary without a successor", [corrupt("a.b"), { applierError: "1062" }], /drop each corrupt table/],
  ["a single instance", [corrupt("a.b")], /Drop each corrupt table.*restore a backup/],
  ["a table whose name has control characters", [corrupt("a.\u001b[2J")], /"a\.\\u001b\[2J"/],
  ["a member that cannot start", [{}, corrupt(), {}], /a tablespace that its log identifies/],
  [
    "a member with a full disk",
    [{ ...corrupt("a.b"), disk: { freeBytes: 0, totalBytes: 2 ** 30 } }],
    /100% full.*"a\.b"/,
  ],
])("reports the corruption of %s", (_, members, message) => {
  expect(findCondition(computeStatus(members))).toMatchObject({
    status: "False",
    reason: "Corrupt",
    message: expect.stringMatching(message),
  });
});

test("the report stays while the member does not respond, and ends when it is intact", () => {
  const before = computeStatus([{}, corrupt("a.b"), {}]);
  expect(findCondition(computeStatus([{}, null, {}], before))).toEqual({
    ...findCondition(before),
    message: findCondition(before)?.message.split(" Next step: ")[0],
  });
  expect(findCondition(computeStatus([{}, {}, null], before))?.status).toBe("True");
});

test("an unresponsive member's corruption is remembered without the message, and beside another member's", () => {
  const before = { ...computeStatus([{}, corrupt("a.b"), {}]), conditions: [] };
  const after = computeStatus([{}, null, corrupt()], before);
  expect(after.members?.map(({ corruptTables }) => corruptTables)).toEqual([undefined, ["a.b"], []]);
  expect(findCondition(after)?.message).toMatch(/on shop-1, in "a\.b".*on shop-2/);
});
