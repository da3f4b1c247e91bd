/** Validation errors must never echo a value that was sent as a password, hash or token. */
import { describe, expect, test } from "vitest";
import { TOLD_PASSWORDS } from "./passwords";
import { RECOVER_REQUEST } from "./recovery";
import { messageIn } from "./schema";
import { WANTED_ACCOUNTS } from "./users";

const HASH = `$A$005$${"x".repeat(63)}`;
const SECRET = "hunter2";

/** `fits` is a valid value, which shows that the rest of the message is valid. */
const PLACES = [
  {
    place: "a user's password hashes",
    field: "users[0].hashes",
    schema: WANTED_ACCOUNTS,
    fits: [HASH],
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
    place: "a login's password hashes",
    field: "logins[0].hashes",
    schema: WANTED_ACCOUNTS,
    fits: [HASH],
    message: (hashes: unknown) => ({
      clusterId: "c",
      revision: "r",
      databases: [],
      users: [],
      logins: [{ owner: "Secret shop-app", name: "app", hashes }],
    }),
  },
  {
    place: "passwords",
    field: "passwords",
    schema: TOLD_PASSWORDS,
    fits: { [HASH]: SECRET },
    message: (passwords: unknown) => ({ clusterId: "c", passwords }),
  },
  {
    place: "the recovery token",
    field: "token",
    schema: RECOVER_REQUEST,
    fits: SECRET,
    message: (token: unknown) => ({ step: "execute", token, acceptDataLoss: true }),
  },
] as const;

describe.each(PLACES)("$place", ({ field, schema, fits, message }) => {
  test("accepts a valid value", () => expect(messageIn(schema, message(fits))).toEqual(message(fits)));

  test.each(
    [
      [undefined, 5, null, true, {}, [SECRET], [[SECRET]], [HASH, SECRET], [HASH, HASH, HASH]],
      [{ [SECRET]: HASH }, { [HASH]: [SECRET] }, { [SECRET]: SECRET }, [{ password: SECRET }]],
    ].flat(),
  )("does not echo %j in an error", (wrong) => {
    const answer = messageIn(schema, message(wrong));
    if (typeof answer !== "string") return expect(answer).toEqual(message(wrong));
    expect(answer).toMatch(`${field} must be `);
    expect(answer).not.toMatch(/hunter2|xxx|\$A/);
  });
});
