import { expect, test } from "vitest";
import {
  createCertificateAuthority,
  inspectCertificate,
  issueCertificate,
  parseAnyCertificate,
  parsePlainCertificate,
  type LeafCertificateRequest,
} from "./certificates";

const REQUEST: LeafCertificateRequest = {
  commonName: "shop.retail",
  dnsNames: ["shop.retail.svc", "*.shop-instances.retail.svc"],
  ipAddresses: ["127.0.0.1"],
  usages: ["server"],
  notBefore: new Date("2026-01-02T03:04:05Z"),
  notAfter: new Date("2056-11-12T13:14:15Z"),
};
const createAuthority = () =>
  createCertificateAuthority("porpoise retail/shop", REQUEST.notBefore, REQUEST.notAfter);

test("both parsers agree on the certificates that Porpoise issues", async () => {
  const authority = await createAuthority();
  for (const { certificate } of [authority, await issueCertificate(authority, REQUEST)]) {
    const expected = await parseAnyCertificate(certificate, authority.certificate);
    expect(expected?.isTrusted).toBe(true);
    expect(parsePlainCertificate(certificate, authority.certificate)).toEqual(expected);
  }
});

test.each<[string, Partial<LeafCertificateRequest>]>([
  ["an IPv6 address", { ipAddresses: ["fd00::1"] }],
  ["a name that looks like two", { dnsNames: ["a.example, DNS:b.example"] }],
  ["an organisation", { commonName: "shop, O=Retail" }],
])("uses the general parser for a certificate with %s", async (_what, change) => {
  const authority = await createAuthority();
  const { certificate } = await issueCertificate(authority, { ...REQUEST, ...change });
  expect(parsePlainCertificate(certificate, authority.certificate)).toBeUndefined();
  expect(await inspectCertificate(certificate, authority.certificate)).toMatchObject({ isTrusted: true });
});

test("does not trust a certificate from another CA with the same name", async () => {
  const { certificate } = await issueCertificate(await createAuthority(), REQUEST);
  expect(await inspectCertificate(certificate, (await createAuthority()).certificate)).toMatchObject({
    isTrusted: false,
  });
});
