/**
 * What users of other operators stumbled over with groups, each as a test by name. The members' words are
 * written as agents say them; who decides is agent/group.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import { agree, agreementOn } from "../agent/group/agree";
import { decide, isJoinInVain } from "../agent/group/decide";
import type { Account, Heard, LastGroup, Order, Wanted } from "../agent/group/types";
import { schemaOf, type Crd } from "../scripts/generate/schema";

const [A, B, C] = ["shop-0.a", "shop-1.b", "shop-2.c"] as const;
const UUID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const rows = (n: number): string => `${UUID}:1-${n}`;
const NOW = 100_000;

const ALL: LastGroup = { term: 3, view: 7, members: [A, B, C] };
const WANTED: Wanted = {
  ...{ members: ["shop-0", "shop-1", "shop-2"], initialised: true, stopped: false },
  ...{ lacksBackup: false, published: "" },
};

/** In no group since all were lost; `n` rows. */
const out = (from: string, n: number, more: Partial<Account> = {}): Account => ({
  ...{ from, term: 3, standing: "out", has: rows(n), group: ALL },
  ...more,
});
const inside = (from: string, n: number, lists: readonly string[] = [A, B, C]): Account =>
  out(from, n, { standing: "in", lists, primary: lists[0] });

/** It has said so for a while, and a moment ago. */
const heard = (account: Account, more: Partial<Heard> = {}): Heard => ({
  ...account,
  ...{ at: NOW - 200, since: NOW - 10_000 },
  ...more,
});

const next = (self: Account, others: readonly Account[], wanted: Partial<Wanted> = {}): Order =>
  decide({ self, others: others.map((one) => heard(one)), wanted: { ...WANTED, ...wanted }, now: NOW });
const reasonOf = (order: Order): string => ("reason" in order ? order.reason : order.do);

test("one member that is cut off declares no outage: it closes itself, and the group goes on", () => {
  expect(next(out(C, 9, { standing: "lost" }), [])).toEqual({
    do: "close",
    reason: "hears less than half of its group",
  });
  expect(next(inside(A, 9), [inside(B, 9)])).toEqual({ do: "open" });
  // Back on its own, it still knows that the last commits may be elsewhere.
  expect(reasonOf(next(out(C, 9), []))).toMatch(/^waits for shop-0, shop-1: the last commits may be there/);
});

test("a recovery that takes long goes on with the same member, and never into an emptier one", () => {
  const chosen = agreementOn(A, 4);
  const agreed = { term: 4, agreedTo: A, group: chosen.group };
  // A is silent while it begins; B and C have agreed to it.
  expect(reasonOf(next(out(B, 9, agreed), [out(C, 9, agreed)]))).toMatch(/^waits for shop-0/);
  const asking = out(C, 9, { asks: { term: 5, since: { term: 3, view: 7 }, needed: [B, C] } });
  expect(agree(out(B, 9, agreed), [heard(asking)], NOW)).toBeUndefined();
  // And a full member does not join an empty one, whoever began it.
  expect(reasonOf(next(out(B, 9), [inside(A, 2, [A])]))).toBe(
    `holds ${UUID}:3-9, which the group lacks; stays out of it, and keeps its data`,
  );
});

test("a group does not begin with less than the cluster was seen to hold", () => {
  const others = [out(B, 5), out(C, 5)];
  expect(reasonOf(next(out(A, 5), others, { published: rows(9) }))).toBe(
    `would begin with less than the cluster was seen to hold: all lack ${UUID}:6-9`,
  );
  expect(next(out(A, 5), others, { published: rows(5) }).do).toBe("ask");
});

test("the order to begin a group is no file: a member that was restarted has to ask again", () => {
  const agreed = { term: 4, agreedTo: A, group: agreementOn(A, 4).group };
  const others = [out(B, 9, agreed), out(C, 9, agreed)];
  const asks = { term: 4, since: { term: 3, view: 7 }, needed: [A, B, C] };
  expect(next(out(A, 9, { ...agreed, asks }), others)).toEqual({ do: "found", term: 4 });
  expect(next(out(A, 9, agreed), others)).toMatchObject({ do: "ask", request: { term: 5 } });
  // An old term begins nothing.
  expect(agree(out(B, 9, { ...agreed, term: 5 }), [heard(out(A, 9, { asks }))], NOW)).toBeUndefined();
});

test("after a reboot of all servers the data themselves say who has most, not a note of a clean stop", () => {
  expect(next(out(B, 9), [out(A, 7), out(C, 8)])).toMatchObject({
    do: "ask",
    request: { needed: [A, B, C] },
  });
  expect(reasonOf(next(out(A, 7), [out(B, 9), out(C, 8)]))).toMatch(/^waits for shop-1, which has most/);
  // None has all: a person decides.
  const [odd, even] = [`${UUID}:1-5:7`, `${UUID}:1-6`];
  expect(reasonOf(next(out(A, 0, { has: odd }), [out(B, 0, { has: even }), out(C, 5)]))).toMatch(
    /^sees no member that has all that the others have: shop-1 has .*:6, which shop-0 lacks/,
  );
});

test("what is left of a group without its majority is told to leave it; then the best begins anew", () => {
  const rest = out(A, 9, { standing: "lost" });
  expect(next(rest, [out(B, 8), out(C, 8)])).toEqual({
    do: "leave",
    reason: "most members are in no group any more",
  });
  expect(reasonOf(next(out(B, 8), [rest, out(C, 8)]))).toBe(
    "waits for shop-0 to leave what is left of the group",
  );
  expect(next(out(A, 9), [out(B, 8), out(C, 8)]).do).toBe("ask");
});

test("killed members are not waited for while most are there; with most of them gone nobody goes on alone", () => {
  expect(next(inside(A, 9, [A, B]), [inside(B, 9, [A, B])])).toEqual({ do: "open" });
  expect(next(out(A, 9, { standing: "lost" }), []).do).toBe("close");
  expect(next(out(A, 9), [out(B, 9)]).do).toBe("wait");
});

test("who joins a group that has just ended gives up, and keeps nobody waiting", () => {
  const lost = heard(out(B, 9, { standing: "lost" }));
  expect(isJoinInVain([lost], NOW)).toBe(true);
  expect(isJoinInVain([{ ...lost, since: NOW - 500 }], NOW)).toBe(false);
  expect(isJoinInVain([lost, heard(inside(C, 9))], NOW)).toBe(false);
  expect(isJoinInVain([], NOW)).toBe(false);
});

test("a member that takes a copy is not waited for; one whose data were lost is", () => {
  const [copying, lost] = [out(C, 0, { has: undefined, isCopying: true }), out(C, 0, { has: undefined })];
  expect(next(out(A, 9), [out(B, 9), copying])).toMatchObject({ do: "ask", request: { needed: [A, B, C] } });
  const asking = heard(out(A, 9, { asks: { term: 4, since: { term: 3, view: 7 }, needed: [A, B, C] } }));
  expect(agree(copying, [asking], NOW)).toMatchObject({ to: A });
  expect(reasonOf(next(out(A, 9), [out(B, 9), lost]))).toMatch(/^waits for shop-2: the last commits/);
  expect(agree(lost, [asking], NOW)).toBeUndefined();
});

test("a cluster that was stopped and started comes back by the same way as after an outage", () => {
  const others = [out(B, 9), out(C, 9)];
  expect(reasonOf(next(out(A, 9), others, { stopped: true }))).toBe(
    "the cluster is stopped: no group begins",
  );
  expect(next(out(A, 9), others).do).toBe("ask");
});

test("after a restart no member picks its primary: it joins the one group there is", () => {
  const group = { ...ALL, view: 8 };
  const there = [inside(B, 9, [B, C]), inside(C, 9, [B, C])].map((one) => ({ ...one, group }));
  expect(next(out(A, 9), there)).toEqual({ do: "join" });
  // Not while its former process is still on the list.
  expect(reasonOf(next(out(A, 9), [inside(B, 9)]))).toBe("waits until the group has noticed its former end");
});

test("views that change are no ground to act on", () => {
  const others = [heard(out(B, 9), { since: NOW - 100 }), heard(out(C, 9))];
  const order = decide({ self: out(A, 9), others, wanted: WANTED, now: NOW });
  expect(reasonOf(order)).toBe("has just heard news of the others");
  // What was said long ago is no view at all.
  const old = others.map((one) => ({ ...one, at: NOW - 60_000 }));
  expect(reasonOf(decide({ self: out(A, 9), others: old, wanted: WANTED, now: NOW }))).toMatch(
    /^waits for shop-1/,
  );
});

test("one machine with all members: a pod counts as started whatever its group does", () => {
  const golden = readFileSync(join(__dirname, "../capabilities/instances/testdata/group.yaml"), "utf8");
  expect(golden).toMatch(/startupProbe:\n\s+httpGet:\n\s+path: \/livez/);
  expect(golden).toMatch(/name: PORPOISE_TOPOLOGY\n\s+value: group/);
});

test("with several writers clients are led to one of them, unless somebody asks for all", () => {
  const crd = load(readFileSync(join(__dirname, "../crds/mysqlcluster.yaml"), "utf8")) as Crd;
  const group = schemaOf(crd).properties?.["spec"]?.properties?.["group"];
  expect(group?.properties?.["writers"]?.default).toBe("one");
});
