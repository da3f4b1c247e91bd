import { expect, test } from "vitest";
import { hashMysqlPassword } from "../../api/mysql/passwordHash";
import { PASSWORDS_REQUEST_SCHEMA } from "../../api/wire/passwords";
import { parseAccountsRequest } from "./accountsRequest";

const HASH = hashMysqlPassword("secret");
const request = { clusterId: "c1", passwords: { [HASH]: "secret" } };

test("accepts passwords keyed by their hashes", () => {
  expect(parseAccountsRequest(PASSWORDS_REQUEST_SCHEMA, request, "c1")).toEqual(request);
});

test.each([
  ["no body", undefined, 400],
  ["no passwords", { clusterId: "c1" }, 400],
  ["a key that is not a hash", { clusterId: "c1", passwords: { secret: "secret" } }, 400],
  ["a password that is not a string", { clusterId: "c1", passwords: { [HASH]: ["secret"] } }, 400],
  ["no cluster ID", { passwords: { [HASH]: "secret" } }, 400],
  ["another cluster's ID", { ...request, clusterId: "c2" }, 409],
])("rejects a password request with %s without echoing it", (_, body, status) => {
  const answer = parseAccountsRequest(PASSWORDS_REQUEST_SCHEMA, body, "c1");
  expect(answer).toMatchObject({ status });
  expect(JSON.stringify(answer)).not.toMatch(/secret|\$A\$/);
});

test("rejects passwords while the member does not know its cluster ID", () => {
  expect(parseAccountsRequest(PASSWORDS_REQUEST_SCHEMA, request, undefined)).toMatchObject({ status: 409 });
});
