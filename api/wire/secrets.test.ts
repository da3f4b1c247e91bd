/** Validation errors must never echo a value that was sent as a password, hash or token. */
import { describe, expect, test } from "vitest";
import { PASSWORDS_REQUEST_SCHEMA } from "./passwords";
import { QUORUM_RECOVERY_REQUEST_SCHEMA } from "./recovery";
import { parseWireMessage } from "./schema";
import { DESIRED_ACCOUNTS_SCHEMA } from "./users";

const HASH = `$A$005$${"x".repeat(63)}`;
const SECRET = "hunter2";

/** `validValue` is a valid value, which shows that the rest of the message is valid. */
const SECRET_FIELDS = [
  {
    title: "a user's password hashes",
    field: "users[0].hashes",
    schema: DESIRED_ACCOUNTS_SCHEMA,
    validValue: [HASH],
    message: (hashes: unknown) => ({
      clusterId: "c",
      revision: "r",
      databases: [],
      users: [
        {
          owner: "retail/api",
          name: "api",
          present: true,
          adopt: false,
          hosts: ["%"],
          hashes,
          require: "none",
          grants: [],
          roles: [],
          locked: false,
          limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
        },
      ],
    }),
  },
  {
    title: "a login's password hashes",
    field: "logins[0].hashes",
    schema: DESIRED_ACCOUNTS_SCHEMA,
    validValue: [HASH],
    message: (hashes: unknown) => ({
      clusterId: "c",
      revision: "r",
      databases: [],
      users: [],
      logins: [{ owner: "Secret shop-app", name: "app", hashes }],
    }),
  },
  {
    title: "passwords",
    field: "passwords",
    schema: PASSWORDS_REQUEST_SCHEMA,
    validValue: { [HASH]: SECRET },
    message: (passwords: unknown) => ({ clusterId: "c", passwords }),
  },
  {
    title: "the recovery token",
    field: "token",
    schema: QUORUM_RECOVERY_REQUEST_SCHEMA,
    validValue: SECRET,
    message: (token: unknown) => ({ step: "execute", token, acceptDataLoss: true }),
  },
] as const;

describe.each(SECRET_FIELDS)("$title", ({ field, schema, validValue, message }) => {
  test("accepts a valid value", () =>
    expect(parseWireMessage(schema, message(validValue))).toEqual(message(validValue)));

  test.each(
    [
      [undefined, 5, null, true, {}, [SECRET], [[SECRET]], [HASH, SECRET], [HASH, HASH, HASH]],
      [{ [SECRET]: HASH }, { [HASH]: [SECRET] }, { [SECRET]: SECRET }, [{ password: SECRET }]],
    ].flat(),
  )("does not echo %j in an error", (wrong) => {
    const parsed = parseWireMessage(schema, message(wrong));
    if (typeof parsed !== "string") return expect(parsed).toEqual(message(wrong));
    expect(parsed).toMatch(`${field} must be `);
    expect(parsed).not.toMatch(/hunter2|xxx|\$A/);
  });
});
