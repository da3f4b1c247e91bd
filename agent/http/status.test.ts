import { expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { redactMemberStatus } from "./status";

test("the unauthenticated status omits the fingerprint of the encryption key", () => {
  const keyring = { closedBy: "3f2a", rotation: "2026-12-21T14:02:07Z" };
  const redacted = redactMemberStatus({ name: "shop-0", keyring } as MemberStatus);
  expect(JSON.parse(JSON.stringify(redacted))).toEqual({
    name: "shop-0",
    keyring: { rotation: keyring.rotation },
  });
});
