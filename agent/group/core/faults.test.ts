/** Common Group Replication failure scenarios, tested against the decisions of agent/group/core. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import { decideBootstrapVote, buildBootstrapVote } from "./bootstrapVote";
import { decideGroupAction, hasGroupDissolved } from "./decide";
import { computeLastGroup } from "./lastGroup";
import type {
  GroupPeerReport,
  ReceivedGroupReport,
  LastKnownGroup,
  GroupAction,
  DesiredGroupState,
} from "./types";
import { getCrdSchema, type CrdManifest } from "../../../scripts/generate/schema";

const [A, B, C] = ["shop-0.a", "shop-1.b", "shop-2.c"] as const;
const UUID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const rows = (n: number): string => `${UUID}:1-${n}`;
const NOW = 100_000;

const ALL: LastKnownGroup = { term: 3, view: 7, members: [A, B, C] };
const DESIRED_STATE: DesiredGroupState = {
  members: ["shop-0", "shop-1", "shop-2"],
  initialised: true,
  stopped: false,
  awaitsRestore: false,
  lastObservedGtids: "",
};

/** The report of a member with `n` transactions that has been outside any group since a complete outage. */
const out = (from: string, n: number, more: Partial<GroupPeerReport> = {}): GroupPeerReport => ({
  from,
  term: 3,
  standing: "out",
  has: rows(n),
  group: ALL,
  ...more,
});
const inside = (from: string, n: number, lists: readonly string[] = [A, B, C]): GroupPeerReport =>
  out(from, n, { standing: "in", lists, primary: lists[0] });

/** A report that was received recently and has been stable for a while. */
const asReceived = (
  account: GroupPeerReport,
  more: Partial<ReceivedGroupReport> = {},
): ReceivedGroupReport => ({ ...account, receivedAt: NOW - 200, changedAt: NOW - 10_000, ...more });

const next = (
  ownReport: GroupPeerReport,
  others: readonly GroupPeerReport[],
  wanted: Partial<DesiredGroupState> = {},
): GroupAction =>
  decideGroupAction({
    ownReport,
    peerReports: others.map((one) => asReceived(one)),
    desired: { ...DESIRED_STATE, ...wanted },
    now: NOW,
  });
const getReason = (order: GroupAction): string => ("reason" in order ? order.reason : order.do);

test("a partitioned member closes itself while the group continues", () => {
  expect(next(out(C, 9, { standing: "lost" }), [])).toEqual({
    do: "close",
    reason: "rejecting clients because a majority of the group is unreachable",
  });
  expect(next(inside(A, 9), [inside(B, 9)])).toEqual({ do: "open" });
  // After leaving the group, the member still assumes that others may have later commits.
  expect(getReason(next(out(C, 9), []))).toMatch(
    /^waiting for shop-0, shop-1, which may have the only copy of the last commits/,
  );
});

test("a slow recovery keeps its bootstrap member, and no member joins a group with less data", () => {
  const chosen = buildBootstrapVote(A, 4);
  const agreed = { term: 4, agreedTo: A, group: chosen.group };
  // B and C have voted for A, which is unresponsive while it bootstraps.
  expect(getReason(next(out(B, 9, agreed), [out(C, 9, agreed)]))).toMatch(/^waiting for shop-0/);
  const asking = out(C, 9, { asks: { term: 5, since: { term: 3, view: 7 }, needed: [B, C] } });
  expect(decideBootstrapVote(out(B, 9, agreed), [asReceived(asking)], NOW)).toBeUndefined();
  // A member never joins a group that has fewer transactions.
  expect(getReason(next(out(B, 9), [inside(A, 2, [A])]))).toBe(
    `diverged: has errant transactions ${UUID}:3-9; staying out of the group to preserve them`,
  );
});

test("a group is not bootstrapped with fewer transactions than the cluster last reported", () => {
  const others = [out(B, 5), out(C, 5)];
  expect(getReason(next(out(A, 5), others, { lastObservedGtids: rows(9) }))).toBe(
    `cannot bootstrap the group because all members are missing transactions that the cluster had: ${UUID}:6-9`,
  );
  expect(next(out(A, 5), others, { lastObservedGtids: rows(5) }).do).toBe("requestVotes");
});

test("a restarted member must request permission to bootstrap the group again", () => {
  const agreed = { term: 4, agreedTo: A, group: buildBootstrapVote(A, 4).group };
  const others = [out(B, 9, agreed), out(C, 9, agreed)];
  const asks = { term: 4, since: { term: 3, view: 7 }, needed: [A, B, C] };
  expect(next(out(A, 9, { ...agreed, asks }), others)).toEqual({ do: "bootstrap", term: 4 });
  expect(next(out(A, 9, agreed), others)).toMatchObject({ do: "requestVotes", request: { term: 5 } });
  // A request from an old term gets no vote.
  expect(
    decideBootstrapVote(out(B, 9, { ...agreed, term: 5 }), [asReceived(out(A, 9, { asks }))], NOW),
  ).toBeUndefined();
});

test("after a complete outage, the GTID sets determine the bootstrap member", () => {
  expect(next(out(B, 9), [out(A, 7), out(C, 8)])).toMatchObject({
    do: "requestVotes",
    request: { needed: [A, B, C] },
  });
  expect(getReason(next(out(A, 7), [out(B, 9), out(C, 8)]))).toMatch(
    /^waiting for shop-1, which has the most transactions/,
  );
  // If no member has all transactions, an administrator must decide.
  const [odd, even] = [`${UUID}:1-5:7`, `${UUID}:1-6`];
  expect(getReason(next(out(A, 0, { has: odd }), [out(B, 0, { has: even }), out(C, 5)]))).toMatch(
    /^cannot bootstrap the group because no member has all transactions: shop-1 has .*:6, which shop-0 is missing/,
  );
});

test("a minority leaves its group before the most advanced member bootstraps a new one", () => {
  const rest = out(A, 9, { standing: "lost" });
  expect(next(rest, [out(B, 8), out(C, 8)])).toEqual({
    do: "leave",
    reason: "leaving the group because a majority of members is no longer in it",
  });
  expect(getReason(next(out(B, 8), [rest, out(C, 8)]))).toBe(
    "waiting for shop-0 to leave the previous group",
  );
  expect(next(out(A, 9), [out(B, 8), out(C, 8)]).do).toBe("requestVotes");
});

test("a group continues with a majority, but no member continues without one", () => {
  expect(next(inside(A, 9, [A, B]), [inside(B, 9, [A, B])])).toEqual({ do: "open" });
  expect(next(out(A, 9, { standing: "lost" }), []).do).toBe("close");
  expect(next(out(A, 9), [out(B, 9)]).do).toBe("wait");
});

test("a member abandons joining a group that has lost its majority", () => {
  const lost = asReceived(out(B, 9, { standing: "lost" }));
  expect(hasGroupDissolved([lost], NOW)).toBe(true);
  expect(hasGroupDissolved([{ ...lost, changedAt: NOW - 500 }], NOW)).toBe(false);
  expect(hasGroupDissolved([lost, asReceived(inside(C, 9))], NOW)).toBe(false);
  expect(hasGroupDissolved([], NOW)).toBe(false);
});

test("bootstrap waits for a member with unknown data, but not for one that is cloning", () => {
  const [copying, lost] = [out(C, 0, { has: undefined, isCopying: true }), out(C, 0, { has: undefined })];
  expect(next(out(A, 9), [out(B, 9), copying])).toMatchObject({
    do: "requestVotes",
    request: { needed: [A, B, C] },
  });
  const asking = asReceived(out(A, 9, { asks: { term: 4, since: { term: 3, view: 7 }, needed: [A, B, C] } }));
  expect(decideBootstrapVote(copying, [asking], NOW)).toMatchObject({ candidate: A });
  expect(getReason(next(out(A, 9), [out(B, 9), lost]))).toMatch(
    /^waiting for shop-2, which may have the only copy of the last commits/,
  );
  expect(decideBootstrapVote(lost, [asking], NOW)).toBeUndefined();
});

test("a stopped group cluster starts in the same way as after an outage", () => {
  const others = [out(B, 9), out(C, 9)];
  expect(getReason(next(out(A, 9), others, { stopped: true }))).toBe(
    "not bootstrapping the group because the cluster is stopped",
  );
  expect(next(out(A, 9), others).do).toBe("requestVotes");
});

test("a restarted member joins the existing group", () => {
  const group = { ...ALL, view: 8 };
  const there = [inside(B, 9, [B, C]), inside(C, 9, [B, C])].map((one) => ({ ...one, group }));
  expect(next(out(A, 9), there)).toEqual({ do: "join" });
  // The member waits while the group still lists its previous process.
  expect(getReason(next(out(A, 9), [inside(B, 9)]))).toBe(
    "waiting for the group to expel this member's previous mysqld",
  );
});

test("a member does not act on changing or outdated reports", () => {
  const decideWith = (peerReports: ReceivedGroupReport[]): string =>
    getReason(decideGroupAction({ ownReport: out(A, 9), peerReports, desired: DESIRED_STATE, now: NOW }));
  const changing = [asReceived(out(B, 9), { changedAt: NOW - 100 }), asReceived(out(C, 9))];
  expect(decideWith(changing)).toBe("waiting for the state of the other members to stabilise");
  const outdated = changing.map((one) => ({ ...one, receivedAt: NOW - 60_000 }));
  expect(decideWith(outdated)).toMatch(/^waiting for shop-1/);
});

test("the startup probe of a group member does not depend on the group", () => {
  const golden = readFileSync(
    join(__dirname, "../../../capabilities/scaling/instances/testdata/group.yaml"),
    "utf8",
  );
  expect(golden).toMatch(/startupProbe:\n\s+httpGet:\n\s+path: \/livez/);
  expect(golden).toMatch(/name: PORPOISE_TOPOLOGY\n\s+value: group/);
});

test("a multi-primary group routes clients to one writer by default", () => {
  const crd = load(readFileSync(join(__dirname, "../../../crds/mysqlcluster.yaml"), "utf8")) as CrdManifest;
  const group = getCrdSchema(crd).properties?.["spec"]?.properties?.["group"];
  expect(group?.properties?.["writers"]?.default).toBe("one");
});

test("a member from before a restore is not described as removed", () => {
  expect(getReason(next(out(A, 9), [], { members: [] }))).toContain("has to clone the new data");
});

test("the last group omits a member whose volume was replaced, unless its agent is still reporting", () => {
  const successor = asReceived(
    { from: "shop-1.new", term: 0, standing: "out", has: "" },
    { changedAt: NOW - 500 },
  );
  const listMembers = (receivedAt: number) =>
    computeLastGroup(
      ALL,
      { term: 3, viewNumber: 8, listedMembers: [A] },
      {
        peerReports: [
          asReceived(out(B, 9), { receivedAt }),
          asReceived(out(C, 9), { receivedAt }),
          successor,
        ],
        desired: DESIRED_STATE,
        now: NOW,
      },
    ).members;
  expect(listMembers(NOW - 1_000)).toEqual([A, "shop-1.new", C]);
  expect(listMembers(NOW - 300)).toEqual([A, B, "shop-1.new", C]);
});
