/** Agent responses are untrusted: malformed ones are rejected and long values are truncated. */
import { describe, expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { buildSampleMemberStatus } from "../../test/kit/controller/fakes";
import {
  parseIntentResponse,
  parseAgentUpgradeResponse,
  parseMemberStatusResponse,
  parseRestoreResponse,
  parseSwitchoverResponse,
  parseAgentErrorReason,
} from "./parseResponses";

const FULL_STATUS: MemberStatus = buildSampleMemberStatus("shop-0", {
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

const parseWith = (status: object): MemberStatus =>
  parseMemberStatusResponse(JSON.stringify({ ...FULL_STATUS, ...status }));

test("parses a complete status and drops fields from later releases", () => {
  expect(parseWith({})).toEqual(FULL_STATUS);
  expect(parseWith({ advanceSeconds: { than: "this" } })).toEqual(FULL_STATUS);
});

test("accepts a status from another release with missing fields or an unknown role", () => {
  const { name, memberId, generation, role, term, ready, phase, mysqld, errant } = FULL_STATUS;
  const minimal = { name, memberId, generation, role, term, ready, phase, mysqld, errant };
  expect(parseMemberStatusResponse(JSON.stringify(minimal))).toEqual(minimal);
  expect(parseWith({ role: "arbiter" }).role).toBe("unknown");
  expect("lagMs" in parseWith({ lagMs: null })).toBe(false);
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
    expect(() => parseWith(status)).toThrow(new Error(reason));
  });

  test.each(["[]", "null", '"ready"', "5"])("%s", (body) => {
    expect(() => parseMemberStatusResponse(body)).toThrow("the message is not a JSON object");
  });
});

test("truncates strings at 1 KB except GTID sets, and limits lists and maps", () => {
  const long = "x y. ".repeat(50_000);
  const {
    phase,
    options,
    formerClusterIds = [],
  } = parseWith({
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
  expect(parseWith({ executed: gtids, errant: gtids })).toMatchObject({ executed: gtids, errant: gtids });
  expect(parseWith({ errant: "a:1,".repeat(100_000) }).errant).toHaveLength(1_024);
});

test("parses the responses to an intent, a switchover and an agent upgrade", () => {
  expect(parseIntentResponse('{"generation": 5}')).toEqual({ generation: 5 });
  expect(() => parseIntentResponse("{}")).toThrow("generation must be");
  expect(parseSwitchoverResponse('{"accepted": true, "term": 7}')).toEqual({ accepted: true, term: 7 });
  const refused = { accepted: false, reason: "it lags", waits: true };
  expect(parseSwitchoverResponse(JSON.stringify(refused))).toEqual(refused);
  expect(() => parseSwitchoverResponse('{"accepted": true}')).toThrow("term must be");
  expect(() => parseSwitchoverResponse('{"accepted": false}')).toThrow("reason must be");
  expect(parseAgentUpgradeResponse(200, '{"sha256": "ab", "restarts": true}')).toEqual({
    sha256: "ab",
    restarts: true,
  });
  expect(() => parseAgentUpgradeResponse(409, '{"reason": "too old"}')).toThrow("too old");
  expect(() => parseAgentUpgradeResponse(503, "<html>")).toThrow("HTTP 503");
  expect([
    parseAgentErrorReason('{"reason": 5}'),
    parseAgentErrorReason("no"),
    parseAgentErrorReason("null"),
  ]).toEqual([undefined, undefined, undefined]);
});

test.each([
  ['{"reason":"no data","code":"DataMissing"}', { refusal: "no data", code: "DataMissing" }],
  ['{"reason":"busy","code":"Other"}', { refusal: "busy" }],
  ["null", { refusal: "HTTP 409" }],
])("the refusal %s of a data swap keeps only a known code", (body, expected) => {
  expect(parseRestoreResponse(409, body)).toEqual(expected);
});
