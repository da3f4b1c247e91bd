import { beforeAll, describe, expect, test } from "vitest";
import { issueCertificate, createCertificateAuthority } from "../cluster/secrets/certificates";
import {
  joinPemCertificates,
  decideWebhookCertificateStep,
  type WebhookCertificateState,
} from "./certificates";
import { WEBHOOK_SERVICE_HOST } from "../../../api/kinds/installationNames";

const DAY_MS = 86_400_000;
const NOW = new Date("2026-11-21T12:00:00Z");
const inDays = (days: number) => new Date(NOW.getTime() + days * DAY_MS);

/** Creates a leaf and its CA, both valid between `from` and `to` days from now. */
async function createPair(from: number, to: number, name: string = WEBHOOK_SERVICE_HOST) {
  const [notBefore, notAfter] = [inDays(from), inDays(to)];
  const authority = await createCertificateAuthority(`CA ${from} ${to}`, notBefore, notAfter);
  const leaf = await issueCertificate(authority, {
    commonName: "x",
    dnsNames: [name],
    usages: ["server"],
    notBefore,
    notAfter,
  });
  return { leaf: leaf.certificate, authority: authority.certificate };
}

type Pair = Awaited<ReturnType<typeof createPair>>;
let inUse: Pair, fresh: Pair, ending: Pair, ended: Pair, foreign: Pair, older: Pair;

beforeAll(async () => {
  [inUse, fresh, ending, ended, foreign, older] = await Promise.all([
    createPair(-10, 80),
    createPair(-0.01, 90),
    createPair(-61, 29),
    createPair(-91, -1),
    createPair(-10, 80, "elsewhere.svc"),
    createPair(-20, 70),
  ]);
});

const facts = (pair: Pair | undefined, ...caBundles: string[]): WebhookCertificateState => ({
  ...(pair && { stored: { certificate: pair.leaf, authority: pair.authority } }),
  caBundles,
  hosts: [WEBHOOK_SERVICE_HOST],
  now: NOW,
});
const both = (bundle: string) => [bundle, bundle] as const;

describe("the webhook certificate", () => {
  const cases: readonly (readonly [string, () => WebhookCertificateState, string])[] = [
    ["there is none", () => facts(undefined), "no certificate exists"],
    ["it is malformed", () => ({ ...facts(inUse), stored: { certificate: "x" } }), "cannot be parsed"],
    [
      "it is for another host",
      () => facts(foreign, ...both(foreign.authority)),
      `is not valid for ${WEBHOOK_SERVICE_HOST}`,
    ],
    [
      "a third of its lifetime remains",
      () => facts(ending, ...both(ending.authority)),
      "certificate's expiry date is Dec 20",
    ],
    ["it has expired", () => facts(ended, ...both(ended.authority)), "certificate's expiry date is Nov 20"],
    [
      "its CA is lost",
      () => ({ ...facts(inUse, ...both(fresh.authority)), stored: { certificate: inUse.leaf } }),
      "the certificate's CA is unknown",
    ],
  ];
  test.each(cases)("is renewed when %s", (_case, given, reason) => {
    expect(decideWebhookCertificateStep(given())).toMatchObject({
      action: "renew",
      reason: expect.stringContaining(reason) as string,
    });
  });
});

test("keeps every trusted CA that has not expired during a renewal", () => {
  const bundle = joinPemCertificates([ending.authority, older.authority, ended.authority]);
  const step = decideWebhookCertificateStep(facts(ending, ...both(bundle)));
  expect(step).toMatchObject({
    action: "renew",
    trustedCas: [ending.authority, older.authority].map((pem) => pem.trim()),
  });
});

test("does nothing when the certificate is valid and only its CA is trusted", () => {
  expect(decideWebhookCertificateStep(facts(inUse, ...both(inUse.authority)))).toEqual({ action: "nothing" });
  // Webhooks that are not installed yet need nothing either.
  expect(decideWebhookCertificateStep(facts(inUse))).toEqual({ action: "nothing" });
});

describe("the webhooks' CA bundle", () => {
  const trusted = (pairs: readonly Pair[]) => pairs.map(({ authority }) => authority.trim()).join("\n");
  const bundleAfter = (given: WebhookCertificateState) => {
    const step = decideWebhookCertificateStep(given);
    return step.action === "trust" ? step.caBundle.trim() : step.action;
  };
  test("is set on a webhook that has none", () => {
    expect(bundleAfter(facts(inUse, "", inUse.authority))).toBe(trusted([inUse]));
  });
  test("is corrected from the Secret if it holds another CA", () => {
    expect(bundleAfter(facts(inUse, ...both(older.authority)))).toBe(trusted([inUse]));
  });
  test("keeps the previous CA for a day, because a pod may still serve its leaf", () => {
    const bundle = joinPemCertificates([fresh.authority, inUse.authority]);
    expect(bundleAfter(facts(fresh, ...both(bundle)))).toBe("nothing");
    expect(bundleAfter(facts(fresh, inUse.authority, bundle))).toBe(trusted([fresh, inUse]));
  });
  test("keeps a new CA whose leaf is about to be stored", () => {
    const bundle = joinPemCertificates([inUse.authority, fresh.authority]);
    expect(bundleAfter(facts(inUse, ...both(bundle)))).toBe("nothing");
  });
  test("drops the previous CA after a day", () => {
    const bundle = joinPemCertificates([inUse.authority, older.authority]);
    expect(bundleAfter(facts(inUse, ...both(bundle)))).toBe(trusted([inUse]));
  });
});
