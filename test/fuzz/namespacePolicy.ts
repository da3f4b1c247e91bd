import assert from "node:assert/strict";
import { isRuleExempted, parseNamespacePolicy } from "../../api/policy/namespacePolicy";

export const POLICY_EXEMPTION_CORPUS = ["tls", "zones, shop/tls", "till/tls,image\n"].map((text) =>
  Buffer.from(text),
);

/** No text may turn the policy off, or exempt a rule that it does not name. */
export function checkNamespacePolicy(text: string): void {
  const policy = parseNamespacePolicy({
    name: "retail",
    labels: { "porpoise.dev/policy": text },
    annotations: { "porpoise.dev/policy-exemptions": text },
  });
  assert.equal(policy.mode, text === "warn" ? "warn" : "enforce");
  assert.equal(isRuleExempted(policy, "shop", "tls"), /(^|[\s,])(shop\/)?tls($|[\s,])/.test(text));
}
