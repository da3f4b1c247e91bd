import { X509Certificate, createPrivateKey } from "node:crypto";
import { createServer, request } from "node:https";
import type { AddressInfo } from "node:net";
import { beforeAll, expect, test } from "vitest";
import {
  issueCertificate,
  createCertificateAuthority,
  inspectCertificate,
  type CertificateKeyPair,
} from "../core/cluster/secrets/certificates";
import { decodeSecretValue } from "../core/cluster/secrets/secrets";
import { ClusterTestHarness } from "../../test/kit/controller/clusterHarness";
import type { Secret } from "../../lib/kube/objects";
import { listAgentCertificateNames, listServerCertificateNames } from "./names";
import {
  findCertificateRenewalReason,
  computeValidityFromDays,
} from "../core/cluster/secrets/certificateRenewal";

const now = new Date();
let ca: CertificateKeyPair;
let agent: CertificateKeyPair;

beforeAll(async () => {
  const { notBefore, notAfter } = computeValidityFromDays(3650, now);
  ca = await createCertificateAuthority("porpoise retail/shop", notBefore, notAfter);
  const names = listAgentCertificateNames("shop", "retail", "cluster.local");
  agent = await issueCertificate(ca, {
    commonName: "x",
    dnsNames: names,
    usages: ["server", "client"],
    ...computeValidityFromDays(90, now),
  });
});

test("OpenSSL accepts the chain, key, names and usages of an issued certificate", () => {
  const certificate = new X509Certificate(agent.certificate);
  expect(certificate.verify(new X509Certificate(ca.certificate).publicKey)).toBe(true);
  expect(certificate.checkIssued(new X509Certificate(ca.certificate))).toBe(true);
  expect(certificate.checkPrivateKey(createPrivateKey(agent.key))).toBe(true);
  expect(certificate.checkHost("shop-0-0.shop-instances.retail.svc")).toBeDefined();
  expect(certificate.checkHost("shop-0-0.other-instances.retail.svc")).toBeUndefined();
  expect(certificate.keyUsage).toEqual(["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"]);
  expect(certificate.ca).toBe(false);
  expect(new X509Certificate(ca.certificate).ca).toBe(true);
});

test("mutual TLS succeeds with the agent certificate and fails without one", async () => {
  const { certificate: cert, key } = agent;
  const server = createServer(
    { cert, key, ca: ca.certificate, requestCert: true, rejectUnauthorized: true },
    (_, r) => r.end("ok"),
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const host = "shop-1-0.shop-instances.retail.svc";
  const call = (credentials: object) =>
    new Promise<number | string>((resolve) => {
      const options = { host: "127.0.0.1", port, servername: host, ca: ca.certificate, ...credentials };
      request(options, (response) => resolve(response.statusCode ?? 0))
        .on("error", (error) => resolve(error.message))
        .end();
    });
  expect(await call({ cert, key })).toBe(200);
  expect(await call({})).not.toBe(200);
  server.close();
});

/** Returns the time `days` after issuance, with renewal due 30 days before expiry. */
const at = (days: number) => ({
  now: new Date(now.getTime() + days * 86_400_000),
  renewBeforeMs: 30 * 86_400_000,
});

test("a certificate is renewed when it is missing, untrusted, expiring or without a required name", async () => {
  const names = listAgentCertificateNames("shop", "retail", "cluster.local");
  const facts = await inspectCertificate(agent.certificate, ca.certificate);
  expect(facts?.issuer).toBe("CN=porpoise retail/shop");
  expect(findCertificateRenewalReason(facts, names, at(0))).toBeUndefined();
  expect(findCertificateRenewalReason(undefined, names, at(0))).toBe("missing");
  expect(findCertificateRenewalReason(facts, [...names, "new"], at(0))).toBe("names");
  expect(findCertificateRenewalReason(facts, names, at(59))).toBeUndefined();
  expect(findCertificateRenewalReason(facts, names, at(61))).toBe("expiring");
  const other = await createCertificateAuthority("porpoise retail/shop", now, new Date(now.getTime() + 1e9));
  const untrusted = await inspectCertificate(agent.certificate, other.certificate);
  expect(findCertificateRenewalReason(untrusted, names, at(0))).toBe("untrusted");
  expect(await inspectCertificate("nonsense", ca.certificate)).toBeUndefined();
});

test("mysqld's certificate covers every name that a client may use", () => {
  const names = listServerCertificateNames("shop", "retail", "cluster.local");
  expect(names).toEqual(
    expect.arrayContaining([
      "shop",
      "shop.retail.svc",
      "shop-primary.retail.svc.cluster.local",
      "shop-replicas.retail",
      "*.shop-instances.retail.svc.cluster.local",
      "localhost",
    ]),
  );
});

test("the certificate honours spec.tls.sans and spec.tls.duration", async () => {
  const harness = new ClusterTestHarness();
  const tls = {
    sans: ["mysql.example.com", "2001:0DB8::0005", "10.1.2.3"],
    duration: "48h",
    renewBefore: "12h",
  };
  await harness.createCluster({ tls });
  const shown = async () => {
    const pem = decodeSecretValue(harness.kube.find<Secret>("Secret retail/shop-tls"), "tls.crt");
    return inspectCertificate(pem, pem);
  };
  const made = await shown();
  expect(made?.subjectAltNames).toEqual(
    expect.arrayContaining(["mysql.example.com", "2001:db8::5", "10.1.2.3"]),
  );
  expect((made?.notAfter.getTime() ?? 0) - harness.nowMs).toBe(48 * 3_600_000);
  await harness.reconcile();
  expect(await shown()).toEqual(made);
});
