import { expect, test } from "vitest";
import { passwordHash } from "../../api/mysql/passwordHash";
import { TOLD_PASSWORDS } from "../../api/wire/passwords";
import { messageOfCluster } from "./ofCluster";

const HASH = passwordHash("secret");
const told = { clusterId: "c1", passwords: { [HASH]: "secret" } };

test("accepts passwords keyed by their hashes", () => {
  expect(messageOfCluster(TOLD_PASSWORDS, told, "c1")).toEqual(told);
});

test.each([
  ["no body", undefined, 400],
  ["no passwords", { clusterId: "c1" }, 400],
  ["a key that is not a hash", { clusterId: "c1", passwords: { secret: "secret" } }, 400],
  ["a password that is not a string", { clusterId: "c1", passwords: { [HASH]: ["secret"] } }, 400],
  ["no cluster ID", { passwords: { [HASH]: "secret" } }, 400],
  ["another cluster's ID", { ...told, clusterId: "c2" }, 409],
])("rejects a password request with %s without echoing it", (_, body, status) => {
  const answer = messageOfCluster(TOLD_PASSWORDS, body, "c1");
  expect(answer).toMatchObject({ status });
  expect(JSON.stringify(answer)).not.toMatch(/secret|\$A\$/);
});

test("rejects passwords while the member does not know its cluster ID", () => {
  expect(messageOfCluster(TOLD_PASSWORDS, told, undefined)).toMatchObject({ status: 409 });
});
