import { expect, test } from "vitest";
import { MemberPositionTracker, type ReaderReport } from "./memberPositions";

const members = [
  { name: "shop-0", role: "voter" },
  { name: "shop-1", role: "learner" },
  { name: "shop-2", role: "witness" },
] as const;
const PRIMARY = { isPrimary: true };
const MINUTE_MS = 60_000;
const seen = { memberId: "shop-1.a", executed: "first" };

test.each([
  {
    name: "that responds has its current position",
    replies: [seen, { ...seen, executed: "second" }],
    position: "second",
  },
  { name: "that is down keeps its last position", replies: [seen, undefined], position: "first" },
  {
    name: "whose mysqld is down keeps its last position",
    replies: [seen, { memberId: "shop-1.a" }],
    position: "first",
  },
  { name: "that has never responded has nothing", replies: [undefined], position: "" },
  { name: "on a new volume has nothing", replies: [seen, { memberId: "shop-1.b" }, undefined], position: "" },
  { name: "that is being rebuilt has nothing", replies: [seen], rebuilding: ["shop-1"], position: "" },
])("a member $name", async ({ replies, rebuilding, position }) => {
  const pending = [...replies];
  const tracker = new MemberPositionTracker(
    "shop-0",
    async () => pending.shift() ?? Promise.reject(new Error("down")),
    () => 0,
  );
  while (pending.length > 1) await tracker.read(PRIMARY, { members });
  expect((await tracker.read(PRIMARY, { members, rebuilding })).members).toEqual({ "shop-1": position });
});

/** Returns a function that polls at the given minute, with this reply from shop-1. */
function startTracker() {
  let current: { at: number; reply?: object } = { at: 0 };
  const fetchStatus = async () =>
    current.reply ? { ...seen, ...current.reply } : Promise.reject(new Error("down"));
  const tracker = new MemberPositionTracker("shop-0", fetchStatus, () => current.at);
  const earlyPurge = { usedPercent: 85, replicaClusters: {}, expiryMs: 60 * MINUTE_MS };
  return (minute: number, reply: object | undefined, own: ReaderReport = { isPrimary: false }) => {
    current = { at: minute * MINUTE_MS, reply };
    return tracker.read(own, { members, earlyPurge });
  };
}

test("a member that has been down for the expiry period is forgotten until it returns", async () => {
  const poll = startTracker();
  await poll(0, {});
  expect((await poll(59, undefined)).members).toEqual({ "shop-1": "first" });
  expect((await poll(60, undefined)).members).toEqual({});
  expect((await poll(61, {})).members).toEqual({ "shop-1": "first" });
});

const reading = (ids: number[], gtids: string) => ({ role: "primary", externalReaders: { ids, gtids } });

test("the position of the primary's CDC clients advances, and stays for five minutes when one of them leaves", async () => {
  const poll = startTracker();
  await poll(0, reading([7, 8], "a"));
  expect((await poll(1, reading([7, 8], "b"))).readers).toEqual(["b"]);
  expect((await poll(2, reading([8], "z"))).readers).toEqual(["z", "b"]);
  expect((await poll(7, reading([8], "z"))).readers).toEqual(["z"]);
});

test("the position of a lost primary's CDC client outlasts a failover of any length", async () => {
  const poll = startTracker();
  await poll(0, reading([7], "a"));
  for (const minute of [1, 20, 40]) expect((await poll(minute, undefined)).readers).toEqual(["a"]);
  expect((await poll(41, undefined, PRIMARY)).readers).toEqual(["a"]);
  const own = { ...PRIMARY, readers: { ids: [3], gtids: "b" } };
  expect((await poll(45, undefined, own)).readers).toEqual(["b"]);
});
