/**
 * Strict clients require key identifiers (RFC 5280, 4.2.1). Certificates from earlier releases gain them
 * while the cluster runs, and clients with the old CA file can still connect. For a test with openssl, Python
 * and a real mysqld, see test/process/long/tls/strictX509.test.ts.
 */
import { X509Certificate } from "node:crypto";
import { beforeEach, expect, test } from "vitest";
import { createLegacyCa, issueLegacyCertificate } from "../../test/samples/legacyCertificates";
import { decideWebhookCertificateStep } from "../core/startup/certificates";
import { createWebhookCertificate } from "../core/startup/renewal";
import { WEBHOOK_SERVICE_HOST } from "../../api/kinds/installationNames";
import { decodeSecretValue } from "../core/cluster/secrets/secrets";
import { ClusterTestHarness } from "../../test/kit/controller/clusterHarness";
import {
  hasKeyIdentifiers,
  addKeyIdentifiersToCa,
  issueCertificate,
  createCertificateAuthority,
  type CertificateKeyPair,
} from "../core/cluster/secrets/certificates";
import { listAgentCertificateNames, listServerCertificateNames } from "./names";
import type { Secret } from "../../lib/kube/objects";

const DAY_MS = 86_400_000;
const SECRETS = ["shop-ca", "shop-tls", "shop-agent"] as const;
let harness: ClusterTestHarness;
let ca: CertificateKeyPair;

const validity = () => ({
  notBefore: new Date(harness.nowMs - 10 * DAY_MS),
  notAfter: new Date(harness.nowMs + 80 * DAY_MS),
});
const secret = (name: string): Secret => harness.kube.find<Secret>(`Secret retail/${name}`)!;
const certificate = (name: string): string => decodeSecretValue(secret(name), "tls.crt");
const parsed = (pem: string) => new X509Certificate(pem);

async function store(name: string, pair: CertificateKeyPair, authority: string): Promise<void> {
  const values = { "tls.crt": pair.certificate, "tls.key": pair.key, "ca.crt": authority };
  const data = Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
  const { kind, apiVersion, metadata } = secret(name);
  const ref = { kind, apiVersion, namespace: "retail", name: metadata.name };
  await harness.kube.patch(ref, { data: Object.fromEntries(data) as object });
}

/** Starts a ready cluster with the certificates of an earlier release. */
beforeEach(async () => {
  harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const { notBefore } = validity();
  ca = await createLegacyCa("porpoise retail/shop", notBefore, new Date(harness.nowMs + 3_640 * DAY_MS));
  await store("shop-ca", ca, ca.certificate);
  const names = {
    "shop-tls": listServerCertificateNames("shop", "retail", "cluster.local"),
    "shop-agent": listAgentCertificateNames("shop", "retail", "cluster.local"),
  };
  for (const [name, dnsNames] of Object.entries(names)) {
    const request = { commonName: "x", dnsNames, usages: [], ...validity() };
    await store(name, await issueLegacyCertificate(ca, request), ca.certificate);
  }
});

test("reissues certificates without key identifiers, keeping the CA compatible with the old one", async () => {
  const former = Object.fromEntries(SECRETS.map((name) => [name, certificate(name)]));
  expect(Object.values(former).map(hasKeyIdentifiers)).toEqual([false, false, false]);
  const pods = harness.kube.all("Pod").map(({ metadata }) => metadata.uid);
  await harness.reconcile();
  expect(SECRETS.map(certificate).map(hasKeyIdentifiers)).toEqual([true, true, true]);
  const [before, after] = [parsed(ca.certificate), parsed(certificate("shop-ca"))];
  expect(decodeSecretValue(secret("shop-ca"), "tls.key")).toBe(ca.key);
  for (const field of ["subject", "issuer", "validFrom", "validTo"] as const)
    expect(after[field]).toBe(before[field]);
  expect(after.serialNumber).not.toBe(before.serialNumber);
  for (const name of ["shop-tls", "shop-agent"]) {
    const [old, next] = [parsed(former[name] ?? ""), parsed(certificate(name))];
    expect([old.checkIssued(after), next.checkIssued(before), next.checkIssued(after)]).toEqual([
      true,
      true,
      true,
    ]);
    expect([old.verify(after.publicKey), next.verify(before.publicKey)]).toEqual([true, true]);
    expect(decodeSecretValue(secret(name), "ca.crt")).toBe(certificate("shop-ca"));
  }
  expect(harness.events("CertificateRenewed").sort()).toEqual(
    [...SECRETS]
      .sort()
      .map((name) => `Renewed the certificate in Secret ${name} because it had no key identifiers.`),
  );
  expect(harness.kube.all("Pod").map(({ metadata }) => metadata.uid)).toEqual(pods);
  expect(harness.condition("Ready").status).toBe("True");
  const once = SECRETS.map(certificate);
  await harness.reconcile();
  expect(SECRETS.map(certificate)).toEqual(once);
  expect(decodeSecretValue(secret("shop-app"), "ca.crt")).toBe(certificate("shop-ca"));
});

test("leaves a user-supplied CA and certificate unchanged and reports no problem", async () => {
  const bare = { labels: { "porpoise.dev/cluster": null }, ownerReferences: null };
  for (const name of ["shop-ca", "shop-tls"]) {
    const { apiVersion, kind } = secret(name);
    await harness.kube.patch({ apiVersion, kind, namespace: "retail", name }, { metadata: bare });
  }
  const before = [certificate("shop-ca"), certificate("shop-tls")];
  await harness.reconcile();
  expect([certificate("shop-ca"), certificate("shop-tls")]).toEqual(before);
  expect(hasKeyIdentifiers(certificate("shop-agent"))).toBe(true); // Managed by Porpoise, signed by the user's CA.
  expect(harness.condition("Stalled").status).toBe("False");
  expect(harness.condition("TLSValid").status).toBe("True");
});

test("reissues a CA only if Porpoise created it and its key matches", async () => {
  const { notBefore, notAfter } = validity();
  const [foreign, other] = [
    await createLegacyCa("Example Corp", notBefore, notAfter),
    await createLegacyCa("porpoise retail/other", notBefore, notAfter),
  ];
  const mixed = { certificate: ca.certificate, key: other.key };
  for (const pair of [foreign, mixed, { certificate: "x", key: "y" }])
    expect(await addKeyIdentifiersToCa(pair)).toBeUndefined();
  expect(
    await addKeyIdentifiersToCa(await createCertificateAuthority("porpoise a/b", notBefore, notAfter)),
  ).toBeUndefined();
  expect(await addKeyIdentifiersToCa(ca)).toMatchObject({ key: ca.key });
});

test("renews a webhook certificate without key identifiers", async () => {
  const now = new Date(harness.nowMs);
  const request = { commonName: "x", dnsNames: [WEBHOOK_SERVICE_HOST], usages: [], ...validity() };
  const leaf = await issueLegacyCertificate(ca, request);
  const facts = (of: string, authority: string) => ({
    stored: { certificate: of, authority },
    caBundles: [authority, authority],
    hosts: [WEBHOOK_SERVICE_HOST],
    now,
  });
  expect(decideWebhookCertificateStep(facts(leaf.certificate, ca.certificate))).toMatchObject({
    action: "renew",
    reason: "the certificate has no key identifiers",
    trustedCas: [ca.certificate.trim()],
  });
  const made = await createWebhookCertificate(now);
  expect(decideWebhookCertificateStep(facts(made.leaf.certificate, made.authority))).toEqual({
    action: "nothing",
  });
});

test("a leaf certificate uses its issuer's key identifier, even a custom one", async () => {
  const { notBefore, notAfter } = validity();
  const request = { commonName: "x", dnsNames: ["x"], usages: ["server"], notBefore, notAfter } as const;
  const own = await createLegacyCa("Example Corp", notBefore, notAfter, "0102030405");
  for (const signer of [own, ca, (await addKeyIdentifiersToCa(ca))!]) {
    const leaf = await issueCertificate(signer, request);
    expect(parsed(leaf.certificate).checkIssued(parsed(signer.certificate))).toBe(true);
  }
});
