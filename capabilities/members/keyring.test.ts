import { expect, test } from "vitest";
import type { KeyringStatus, MemberStatus } from "../../api/wire/memberStatus";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { sample } from "../../testkit/controller/fakes";
import type { Facts } from "../run/status/facts";
import { causeOf } from "./cause";
import { keyringFindings } from "./keyring";

const ENCRYPTED: MySQLClusterSpec = { encryption: { keyring: { secretName: "vault" } } };

function said(spec: MySQLClusterSpec, ...keyrings: readonly KeyringStatus[]): string[] {
  const answers = keyrings.map((keyring, at) => ({ name: `shop-${at}`, keyring }) as unknown as MemberStatus);
  const facts = { cluster: sample(spec), members: { answers } } as unknown as Facts;
  return keyringFindings(facts).map(({ type, reason, message }) => `${type} ${reason}: ${message}`);
}

test("reports nothing if all members use the same key or encryption is off", () => {
  expect(said(ENCRYPTED, { closedBy: "a" }, { closedBy: "a" }, {})).toEqual([]);
  expect(said({}, { closedBy: "a", problem: "x" }, { closedBy: "b" })).toEqual([]);
});

test("reports a missing key Secret while all members are still running", () => {
  const problem = "Secret vault is missing, or has no key";
  expect(said(ENCRYPTED, { closedBy: "a", problem }, { closedBy: "a", problem })).toEqual([
    `Stalled SecretIncomplete: ${problem}: shop-0, shop-1 would not start again. Put the key back.`,
  ]);
});

test("asks to keep the previous key while members use different keys", () => {
  expect(said(ENCRYPTED, { closedBy: "a" }, { closedBy: "b" })).toEqual([
    "Reconciling Updating: The key of the data is being replaced: keep the former one as key.former until this is over.",
  ]);
});

test("a member without its key says what to do, and no option is to blame", () => {
  const cause =
    "Secret vault is missing, or has no key. Put that key back, or beside the new one as key.former";
  expect(causeOf([{ name: "shop-0", cause } as unknown as MemberStatus])).toBe(`shop-0: ${cause}`);
});
