/**
 * During an upgrade, the previous release's agents and controller run alongside the current ones, so both must
 * understand each other's messages. test/released/messages/record.ts records its messages and schemas.
 */
import { readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import * as fc from "fast-check";
import { beforeAll, describe, expect, test } from "vitest";
import { parseRaftMessage } from "../../../agent/raft/loop/messages";
import { parseMemberStatusResponse } from "../../../lib/agentClient/parseResponses";
import { CLUSTER_INTENT_SCHEMA } from "../../../api/wire/intent";
import { RAFT_MESSAGE_SCHEMAS } from "../../../api/wire/raft";
import { parseWireMessage, type InferMessage } from "../../../api/wire/schema";
import { DESIRED_ACCOUNTS_SCHEMA } from "../../../api/wire/users";
import { arbitraryMessage } from "../../released/messages/arbitrary";
import sent from "../../released/messages/testdata/9a3ef729a.json";
import { chooseTestSize } from "../../kit/variants";

type Schema = Parameters<typeof parseWireMessage>[0];

const {
  parseWireMessage: parseReleased,
  RAFT_MESSAGE_SCHEMAS: raftSchemas,
  ...otherSchemas
} = createRequire(__filename)("../../released/messages/testdata/9a3ef729a.cjs");

/** The previous release's schemas have these fields, but neither it nor the current code depends on them. */
const UNREAD_FIELDS = new Set([
  "delayedRevocations",
  "fences",
  "keepsAccounts",
  "readsScrypt",
  "services",
  "takesBack",
]);

const omitUnreadFields = (message: unknown): object =>
  JSON.parse(JSON.stringify(message), (key, value) => (UNREAD_FIELDS.has(key) ? undefined : value));

describe("the previous release's messages are accepted", () => {
  test("by members", () => {
    const types = new Set(sent.raft.map(({ type }) => type));
    expect([...types].sort()).toEqual(Object.keys(raftSchemas).sort());
    for (const message of sent.raft) expect(parseRaftMessage(message, "")).toEqual({ message });
  });

  test("by the controller", () => {
    expect(sent.statuses.length).toBeGreaterThan(0);
    for (const status of sent.statuses)
      expect(omitUnreadFields(parseMemberStatusResponse(JSON.stringify(status)))).toEqual(
        omitUnreadFields(status),
      );
  });

  test.each<["intents" | "accounts", Schema]>([
    ["intents", CLUSTER_INTENT_SCHEMA],
    ["accounts", DESIRED_ACCOUNTS_SCHEMA],
  ])("by agents: %s", (kind, schema) => {
    expect(sent[kind].length).toBeGreaterThan(0);
    for (const message of sent[kind]) expect(parseWireMessage(schema, message)).toEqual(message);
  });
});

/** Runs a check on random messages, with a fixed seed. */
const each = <Of extends Schema>(schema: Of, take: (message: InferMessage<Of>) => void): Promise<void> =>
  fc.assert(fc.property(arbitraryMessage(schema), take), {
    seed: 1,
    numRuns: chooseTestSize({ quick: 20, full: 100 }),
  });

describe("the previous release's message schemas", () => {
  // An enumeration is no message, and is checked as a field of the messages that contain it.
  const released = Object.entries<Schema>({ ...raftSchemas, ...otherSchemas }).filter(
    ([, { type }]) => type !== "picklist",
  );
  const current: Record<string, Schema> = { ...RAFT_MESSAGE_SCHEMAS };
  beforeAll(async () => {
    const folder = join(__dirname, "../../../api/wire");
    for (const file of readdirSync(folder).filter((name) => /^\w+\.ts$/.test(name)))
      Object.assign(current, await import(join(folder, file)));
  });

  test.each(released)(
    "%s: the current code reads every field that the release can send",
    async (name, schema) => {
      await each(schema, (message) => {
        // JSON has no Infinity, which the parser reads from null.
        expect(JSON.parse(JSON.stringify(parseWireMessage(current[name], message)))).toMatchObject(
          omitUnreadFields(message),
        );
      });
    },
  );

  test.each(released)("%s: the release accepts what the current code can send", async (name, schema) => {
    await each(current[name], (message) => {
      const parsed = parseReleased(schema, message);
      expect(parsed, String(parsed)).toBeTypeOf("object");
      // The release drops fields that were added later, and must read the others unchanged.
      expect(message).toMatchObject(JSON.parse(JSON.stringify(parsed)));
    });
  });
});
