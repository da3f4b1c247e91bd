import { expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { toldToAll } from "./status";

test("the unauthenticated status omits the fingerprint of the encryption key", () => {
  const keyring = { closedBy: "3f2a", rotation: "2026-12-21T14:02:07Z" };
  const told = toldToAll({ name: "shop-0", keyring } as MemberStatus);
  expect(JSON.parse(JSON.stringify(told))).toEqual({
    name: "shop-0",
    keyring: { rotation: keyring.rotation },
  });
});
