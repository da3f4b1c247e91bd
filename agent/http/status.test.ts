import { expect, test } from "vitest";
import { MEMBER_STATUS_SCHEMA, type MemberStatus } from "../../api/wire/memberStatus";
import { parseWireMessageJson } from "../../api/wire/schema";
import { redactMemberStatus } from "./status";

const PUBLIC = {
  name: "shop-0",
  memberId: "shop-0.1",
  agentVersion: "0.7.0",
  generation: 3,
  clusterId: "c",
  role: "primary",
  term: 2,
  ready: true,
  mysqld: "running",
  executed: "c:1-9",
  errant: "",
  lagMs: 5,
  load: { isIdle: true },
  disk: { freeBytes: 1, totalBytes: 2 },
} as const;

test("the unauthenticated status has only listed fields, and backup Jobs can still parse it", () => {
  const text = "private";
  const status: MemberStatus = {
    ...PUBLIC,
    phase: text,
    cause: text,
    crowd: text,
    lagsFor: text,
    applierError: text,
    startupFailure: text,
    writesBlocked: { since: "", by: text },
    writeProbe: { latencyMs: 4, error: text },
    lastEnd: { at: "", how: "", errors: [text] },
    keyring: { closedBy: text },
    options: { refused: { init_connect: text } },
    bundle: { sha256: "ab", refused: text },
  };
  const served = JSON.stringify(redactMemberStatus({ ...status, addedLater: text } as MemberStatus));
  const expected = { ...PUBLIC, phase: "", writeProbe: { latencyMs: 4 }, bundle: { sha256: "ab" } };
  expect(JSON.parse(served)).toEqual(expected);
  expect(parseWireMessageJson(MEMBER_STATUS_SCHEMA, served)).toEqual(expected);
});
