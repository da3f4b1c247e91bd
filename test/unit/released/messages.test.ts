/**
 * During an upgrade, released agents and controllers run alongside the current ones, so both must understand
 * each other's messages. The released messages and validators in released/messages/testdata/ were recorded
 * with `node --import tsx test/released/messages/record.ts COMMIT`.
 */
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import fc from "fast-check";
import { beforeAll, describe, expect, test } from "vitest";
import { parseRaftMessage } from "../../../agent/raft/loop/messages";
import { parseMemberStatusResponse } from "../../../lib/agentClient/parseResponses";
import { CLUSTER_INTENT_SCHEMA, INTENT_RESPONSE_SCHEMA } from "../../../api/wire/intent";
import { MEMBER_STATUS_SCHEMA } from "../../../api/wire/memberStatus";
import { PUBLISH_REQUEST_SCHEMA } from "../../../api/wire/publish";
import { RAFT_MESSAGE_SCHEMAS } from "../../../api/wire/raft";
import { QUORUM_RECOVERY_REQUEST_SCHEMA } from "../../../api/wire/recovery";
import { AGENT_UPDATE_RESPONSE_SCHEMA } from "../../../api/wire/agentUpdate";
import { IN_PLACE_RESTORE_RESPONSE_SCHEMA, IN_PLACE_RESTORE_REQUEST_SCHEMA } from "../../../api/wire/restore";
import { parseWireMessage, type InferMessage } from "../../../api/wire/schema";
import { SWITCHOVER_REQUEST_SCHEMA, SWITCHOVER_RESPONSE_SCHEMA } from "../../../api/wire/transfer";
import { ACCOUNTS_REPORT_SCHEMA } from "../../../api/wire/accountsReport";
import { DESIRED_ACCOUNTS_SCHEMA } from "../../../api/wire/users";
import renamedSchemas from "../../released/messages/renamedSchemas.json";
import { arbitraryMessage } from "../../released/messages/arbitrary";
import { chooseTestSize } from "../../kit/variants";

type Schema = Parameters<typeof parseWireMessage>[0];
type Check = (body: unknown, more?: unknown) => unknown;

/**
 * Agents before 0.4.0 reject keep-alive messages, which only costs them the tolerance for slow disks. A leader
 * query goes only to a leader that reports `canSuspend`, and its reply only to the member that asked.
 */
const {
  keepAlive: _request,
  keepAliveReply: _reply,
  leaderQuery: _query,
  notLeader: _answer,
  ...RELEASED_RAFT_SCHEMAS
} = RAFT_MESSAGE_SCHEMAS;

const FOLDER = join(__dirname, "../../released/messages/testdata");
const recorded = (commit: string) =>
  JSON.parse(readFileSync(join(FOLDER, `${commit}.json`), "utf8")) as Readonly<Record<string, object[]>>;
const checksOf = (commit: string) =>
  createRequire(__filename)(join(FOLDER, `${commit}.cjs`)) as Readonly<Record<string, Check>>;

const CLUSTER = "11111111-1111-1111-1111-111111111111";

/** Asserts that every field that the receiver knows has the value that was sent. */
function expectParsedUnchanged(sent: unknown, read: unknown): void {
  expect(read, JSON.stringify(sent)).toBeTypeOf("object");
  const known = Object.entries(sent as object).filter(([field]) => field in (read as object));
  expect(known.length).toBeGreaterThan(0);
  // JSON has no Infinity.
  expect(JSON.parse(JSON.stringify(read))).toMatchObject(Object.fromEntries(known));
}

const HASH = "5e1f".repeat(16);
const ENDPOINT = { instance: "shop-0", pod: "shop-0-0", ip: "10.0.0.1", node: "a" };
const SIGNED = { leader: "shop-0.1", clusterId: CLUSTER, formerClusterIds: [CLUSTER] };
/** Samples of the messages for which the releases have no builder function. */
const WRITTEN: Readonly<Record<string, readonly object[]>> = {
  transfers: [{ reason: "rolling restart" }, { to: "shop-1", reason: "switchover", spare: true }],
  publishes: [
    { service: "primary", ...SIGNED, term: 7, endpoints: [ENDPOINT] },
    { service: "replicas.second", ...SIGNED, term: 7, endpoints: [] },
  ],
  recoveries: [{ step: "plan" }, { step: "execute", token: "5e1f", acceptDataLoss: true }],
  restores: [
    { step: "swap", take: "prepared", clusterId: CLUSTER },
    { step: "discard", what: "former" },
  ],
  intentAnswers: [{ generation: 0 }],
  transferAnswers: [
    { accepted: true, term: 7, loses: "a transaction of 5 s" },
    { accepted: false, reason: "shop-1 lags by 4 s", waits: true },
  ],
  renewAnswers: [
    { sha256: HASH, restarts: true, transferredTo: "shop-1" },
    { sha256: HASH, restarts: false },
  ],
  restoreAnswers: [{ done: true }],
  reports: [
    { isComplete: false, users: [], databases: [] },
    {
      revision: "5e1f",
      isComplete: true,
      waitsFor: "mysqld to run",
      users: [{ owner: "retail/api", state: "applied", hasPasswords: true, hosts: ["%"] }],
      databases: [{ owner: "retail/shop", state: "refused", why: "it is taken" }],
    },
  ],
};

describe.each(["23bafbb", "c43395c4", "182b52a9", "72e30824", "87626221"])(
  "messages from %s are accepted",
  (commit) => {
    const sent = { ...WRITTEN, ...recorded(commit) };

    test("by members", () => {
      const types = new Set(sent["raft"]?.map((message) => (message as { type: string }).type));
      const schemas = checksOf(commit)["RAFT_MESSAGES"] ?? RELEASED_RAFT_SCHEMAS;
      expect([...types].sort()).toEqual(Object.keys(schemas).sort());
      for (const message of sent["raft"] ?? []) expect(parseRaftMessage(message, "")).toEqual({ message });
    });

    test("by the controller", () => {
      expect(sent["statuses"]?.length).toBeGreaterThan(0);
      for (const status of sent["statuses"] ?? [])
        expect(parseMemberStatusResponse(JSON.stringify(status))).toEqual(status);
    });

    test.each<[string, Schema]>([
      ["intents", CLUSTER_INTENT_SCHEMA],
      ["accounts", DESIRED_ACCOUNTS_SCHEMA],
      ["transfers", SWITCHOVER_REQUEST_SCHEMA],
      ["publishes", PUBLISH_REQUEST_SCHEMA],
      ["recoveries", QUORUM_RECOVERY_REQUEST_SCHEMA],
      ["restores", IN_PLACE_RESTORE_REQUEST_SCHEMA],
      ["intentAnswers", INTENT_RESPONSE_SCHEMA],
      ["transferAnswers", SWITCHOVER_RESPONSE_SCHEMA],
      ["renewAnswers", AGENT_UPDATE_RESPONSE_SCHEMA],
      ["restoreAnswers", IN_PLACE_RESTORE_RESPONSE_SCHEMA],
      ["reports", ACCOUNTS_REPORT_SCHEMA],
    ])("%s", (kind, schema) => {
      for (const message of sent[kind] ?? []) expect(parseWireMessage(schema, message)).toEqual(message);
    });
  },
);

/** Runs a check on random messages, with a fixed seed. */
const each = <Of extends Schema>(schema: Of, take: (message: InferMessage<Of>) => void): void =>
  fc.assert(fc.property(arbitraryMessage(schema), take), {
    seed: 1,
    numRuns: chooseTestSize({ quick: 20, full: 100 }),
  });

describe.each(["23bafbb", "c43395c4"])("%s understands", (commit) => {
  const old = checksOf(commit);
  const check = (name: string): Check => old[name] ?? (() => expect.unreachable(`it has no ${name}`));

  test.each(Object.entries(RELEASED_RAFT_SCHEMAS))("members: %s", (_, schema) => {
    each(schema, (message) =>
      expectParsedUnchanged(
        message,
        (check("parseMessage")(message, "") as { readonly message: unknown }).message,
      ),
    );
  });

  test.each<[string, Schema]>([
    ["parseIntent", CLUSTER_INTENT_SCHEMA],
    ["parseTransfer", SWITCHOVER_REQUEST_SCHEMA],
    ["parsePublish", PUBLISH_REQUEST_SCHEMA],
    ["parseRecover", QUORUM_RECOVERY_REQUEST_SCHEMA],
  ])("current requests, with %s", (name, schema) => {
    each(schema, (message) => expectParsedUnchanged(message, check(name)(message)));
  });
});

/** The 0.1.0 controller validates no responses, and reads only fields that 0.2.0 requires. */
test.each<[string, Schema]>([
  ["readStatus", MEMBER_STATUS_SCHEMA],
  ["readIntentAnswer", INTENT_RESPONSE_SCHEMA],
  ["readTransferAnswer", SWITCHOVER_RESPONSE_SCHEMA],
  ["readAccountsReport", ACCOUNTS_REPORT_SCHEMA],
])("the 0.2.0 controller parses current agent reports with %s", (name, schema) => {
  each(schema, (message) =>
    expectParsedUnchanged(message, checksOf("c43395c4")[name]?.(JSON.stringify(message))),
  );
});

test.each<[string, Schema]>([
  ["readRenewAnswer", AGENT_UPDATE_RESPONSE_SCHEMA],
  ["readRestoreAnswer", IN_PLACE_RESTORE_RESPONSE_SCHEMA],
])("the 0.2.0 controller parses current agent responses with %s", (name, schema) => {
  each(schema, (message) =>
    expectParsedUnchanged(message, checksOf("c43395c4")[name]?.(200, JSON.stringify(message))),
  );
});

test.each<[string, Schema]>([
  ["parseRestore", IN_PLACE_RESTORE_REQUEST_SCHEMA],
  ["parseAccounts", DESIRED_ACCOUNTS_SCHEMA],
])("0.2.0 agents parse current controller requests with %s", (name, schema) => {
  each(schema, (message) => {
    const { clusterId = CLUSTER } = message as { readonly clusterId?: string };
    expectParsedUnchanged(message, checksOf("c43395c4")[name]?.(message, clusterId));
  });
});

describe.each(["182b52a9", "72e30824", "87626221"])("the message schemas of %s", (commit) => {
  const { messageIn: parseReleased, RAFT_MESSAGES: raft, ...others } = checksOf(commit);
  const released = Object.entries({ ...raft, ...others }) as unknown as [string, Schema][];
  const current: Record<string, Schema> = { ...RAFT_MESSAGE_SCHEMAS };
  beforeAll(async () => {
    const folder = join(__dirname, "../../../api/wire");
    for (const file of readdirSync(folder).filter((name) => /^\w+\.ts$/.test(name)))
      Object.assign(current, await import(join(folder, file)));
    for (const name of Object.keys(others))
      current[name] = current[renamedSchemas[name] ?? `${name}_SCHEMA`] ?? current[name];
  });

  test.each(released)("%s: the current code reads every field that the release can send", (name, schema) => {
    each(schema, (message) => {
      // JSON has no Infinity, which the parser reads from null.
      expect(JSON.parse(JSON.stringify(parseWireMessage(current[name], message)))).toMatchObject(
        message as object,
      );
    });
  });

  test.each(released)("%s: the release accepts what the current code can send", (name, schema) => {
    each(current[name], (message) => {
      const parsed = parseReleased(schema, message);
      expect(parsed, String(parsed)).toBeTypeOf("object");
      // The release drops fields that were added later, and must read the others unchanged.
      expect(message).toMatchObject(JSON.parse(JSON.stringify(parsed)));
    });
  });
});
