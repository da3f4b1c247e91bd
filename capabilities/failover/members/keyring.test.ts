import { expect, test } from "vitest";
import type { KeyringStatus, MemberStatus } from "../../../api/wire/memberStatus";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import type { ClusterStatusContext } from "../../core/reconciler/statusFacts";
import { describeMemberErrors } from "./cause";
import { buildKeyringConditions } from "./keyring";

const ENCRYPTED: MySQLClusterSpec = { encryption: { keyring: { secretName: "vault" } } };

function formatConditions(spec: MySQLClusterSpec, ...keyrings: readonly KeyringStatus[]): string[] {
  const statuses = keyrings.map(
    (keyring, at) => ({ name: `shop-${at}`, keyring }) as unknown as MemberStatus,
  );
  const facts = {
    cluster: buildSampleCluster(spec),
    members: { statuses },
  } as unknown as ClusterStatusContext;
  return buildKeyringConditions(facts).map(({ type, reason, message }) => `${type} ${reason}: ${message}`);
}

test("reports nothing if all members use the same key or encryption is off", () => {
  expect(formatConditions(ENCRYPTED, { closedBy: "a" }, { closedBy: "a" }, {})).toEqual([]);
  expect(formatConditions({}, { closedBy: "a", problem: "x" }, { closedBy: "b" })).toEqual([]);
});

test("reports a missing key Secret while all members are still running", () => {
  const problem = "Secret vault is missing, or has no key";
  expect(formatConditions(ENCRYPTED, { closedBy: "a", problem }, { closedBy: "a", problem })).toEqual([
    `Stalled SecretIncomplete: ${problem}. Restore the key, or shop-0, shop-1 may be unable to restart.`,
  ]);
});

test("reports a key that looks accidental without stalling the cluster", () => {
  expect(formatConditions(ENCRYPTED, { closedBy: "a" }, { closedBy: "b", hasSuspectKey: true })).toEqual([
    expect.stringMatching(/^Encrypted SuspectKey: The encryption key that shop-1 read from Secret vault/),
  ]);
});

test.each([
  { causeReason: "KeyringUnavailable", cause: "the key is missing", hasAdvice: false },
  { causeReason: "Other", cause: "Secret vault is missing", hasAdvice: true },
  { causeReason: "Other", cause: "ENOSPC", disk: { freeBytes: 0, totalBytes: 2 ** 30 }, hasAdvice: false },
  { causeReason: "FutureReason", cause: "Secret vault is missing", hasAdvice: true },
])("chooses the remedy by reason $causeReason, regardless of the text", ({ hasAdvice, ...status }) => {
  const message = describeMemberErrors([{ name: "shop-0", ...status } as unknown as MemberStatus], "retail");
  expect(message?.includes("spec.config")).toBe(hasAdvice);
});
