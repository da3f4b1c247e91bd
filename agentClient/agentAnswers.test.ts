/** Agent responses are untrusted: malformed ones are rejected and long values are truncated. */
import { describe, expect, test } from "vitest";
import type { MemberStatus } from "../api/wire/memberStatus";
import { member } from "../testkit/controller/fakes";
import { readIntentAnswer, readRenewAnswer, readStatus, readTransferAnswer, reasonIn } from "./agentAnswers";

const WHOLE: MemberStatus = member("shop-0", {
  role: "primary",
  epoch: 5,
  clusterId: "id",
  formerClusterIds: ["old"],
  leader: "shop-0.1",
  configuration: { term: 1, version: 2, voters: ["shop-0.1"], witnesses: [], k: 1 },
  membership: {
    kind: "add",
    member: "shop-1.1",
    stage: "copies",
    since: "2026-11-21T12:00:00Z",
    waitsFor: "it",
  },
  peers: [
    { memberId: "shop-1.1", name: "shop-1", role: "voter", receiving: true, answeredMsAgo: 3, lagMs: 2 },
  ],
  writesBlocked: { since: "2026-11-21T12:00:00Z", by: "connection 5" },
  quorum: { voters: 3, needed: 2, alive: 3 },
  lastFailover: {
    at: "2026-11-21T12:00:00Z",
    term: 1,
    to: "shop-0",
    reason: "bootstrap",
    phasesMs: { voting: 90 },
  },
  discarded: { at: "2026-11-21T12:00:00Z", gtids: "u:1", how: "rewind" },
  disk: { freeBytes: 5, totalBytes: 10, ownBytes: 3 },
  pid: { agent: 7 },
  rssBytes: { agent: 5 },
  options: { pending: false, refused: { max_connections: "no" } },
  bundle: { sha256: "ab", refused: "too old" },
});

const said = (status: object): MemberStatus => readStatus(JSON.stringify({ ...WHOLE, ...status }));

test("parses a complete status and drops fields from later releases", () => {
  expect(said({})).toEqual(WHOLE);
  expect(said({ later: { than: "this" } })).toEqual(WHOLE);
});

test("accepts a status from another release with missing fields or an unknown role", () => {
  const { name, memberId, generation, role, term, ready, phase, mysqld, errant } = WHOLE;
  const least = { name, memberId, generation, role, term, ready, phase, mysqld, errant };
  expect(readStatus(JSON.stringify(least))).toEqual(least);
  expect(said({ role: "arbiter" }).role).toBe("unknown");
  expect("lagMs" in said({ lagMs: null })).toBe(false);
});

describe("rejects a malformed status and names the problem", () => {
  test.each<[string, object]>([
    ['term must be a number; got "7"', { term: "7" }],
    ["errant must be a string; got nothing", { errant: undefined }],
    ["phase must be a string; got an object", { phase: { long: "story" } }],
    [
      'configuration.voters must be a list; got "all"',
      { configuration: { term: 1, version: 1, voters: "all", witnesses: [], k: 1 } },
    ],
    ["quorum.needed must be a number; got nothing", { quorum: { voters: 3 } }],
    ['disk.freeBytes must be a number; got "much"', { disk: { freeBytes: "much", totalBytes: 1 } }],
    ["options.refused.x must be a string; got 5", { options: { refused: { x: 5 } } }],
    [
      "lastFailover.phasesMs must be a map; got a list of 0",
      { lastFailover: { at: "", term: 1, to: "x", reason: "transfer", phasesMs: [] } },
    ],
  ])("%s", (reason, status) => {
    expect(() => said(status)).toThrow(new Error(reason));
  });

  test.each(["[]", "null", '"ready"', "5"])("%s", (body) => {
    expect(() => readStatus(body)).toThrow("the message is not a JSON object");
  });
});

test("truncates strings at 1 KB except GTID sets, and limits lists and maps", () => {
  const long = "x y. ".repeat(50_000);
  const {
    phase,
    options,
    formerClusterIds = [],
  } = said({
    phase: long,
    options: { refused: Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`o${i}`, long])) },
    formerClusterIds: Array.from({ length: 2_000 }, () => "id"),
  });
  expect(phase).toHaveLength(1_024);
  expect(Object.keys(options?.refused ?? {})).toHaveLength(500);
  expect(Object.values(options?.refused ?? {}).every(({ length }) => length === 1_024)).toBe(true);
  expect(formerClusterIds).toHaveLength(500);
  const gtids = Array.from({ length: 300 }, (_, i) => `3e11fa47-71ca-11e1-9e33-c80aa9429562:${i * 2}`).join(
    ",",
  );
  expect(said({ executed: gtids, errant: gtids })).toMatchObject({ executed: gtids, errant: gtids });
  expect(said({ errant: "a:1,".repeat(100_000) }).errant).toHaveLength(1_024);
});

test("parses the responses to an intent, a switchover and an agent upgrade", () => {
  expect(readIntentAnswer('{"generation": 5}')).toEqual({ generation: 5 });
  expect(() => readIntentAnswer("{}")).toThrow("generation must be");
  expect(readTransferAnswer('{"accepted": true, "term": 7}')).toEqual({ accepted: true, term: 7 });
  const refused = { accepted: false, reason: "it lags", waits: true };
  expect(readTransferAnswer(JSON.stringify(refused))).toEqual(refused);
  expect(() => readTransferAnswer('{"accepted": true}')).toThrow("term must be");
  expect(() => readTransferAnswer('{"accepted": false}')).toThrow("reason must be");
  expect(readRenewAnswer(200, '{"sha256": "ab", "restarts": true}')).toEqual({
    sha256: "ab",
    restarts: true,
  });
  expect(() => readRenewAnswer(409, '{"reason": "too old"}')).toThrow("too old");
  expect(() => readRenewAnswer(503, "<html>")).toThrow("HTTP 503");
  expect([reasonIn('{"reason": 5}'), reasonIn("no"), reasonIn("null")]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});
