/** Creates certificates without key identifiers, as release 0.1.0 did. Clusters keep such a CA for years. */
import "reflect-metadata"; // The dependency injection in x509 requires this import to come first.
import { webcrypto } from "node:crypto";
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";
import type {
  CertificateKeyPair,
  LeafCertificateRequest,
} from "../../capabilities/core/cluster/secrets/certificates";

const { subtle } = webcrypto;
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const newKeys = () => subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
const exportPem = async (key: webcrypto.CryptoKey): Promise<string> =>
  PemConverter.encode(await subtle.exportKey("pkcs8", key), "PRIVATE KEY");

/** `keyId` is an arbitrary subject key identifier in hex, as a user-supplied CA may have. */
export async function createLegacyCa(
  commonName: string,
  notBefore: Date,
  notAfter: Date,
  keyId?: string,
): Promise<CertificateKeyPair> {
  const keys = await newKeys();
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: `CN=${commonName}`,
    notBefore,
    notAfter,
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      ...(keyId === undefined ? [] : [new SubjectKeyIdentifierExtension(keyId)]),
    ],
  });
  return { certificate: certificate.toString("pem"), key: await exportPem(keys.privateKey) };
}

export async function issueLegacyCertificate(
  authority: CertificateKeyPair,
  { commonName, dnsNames, ipAddresses = [], notBefore, notAfter }: LeafCertificateRequest,
): Promise<CertificateKeyPair> {
  const keys = await newKeys();
  const pkcs8 = PemConverter.decodeFirst(authority.key);
  const names = [
    ...dnsNames.map((value) => ({ type: "dns", value }) as const),
    ...ipAddresses.map((value) => ({ type: "ip", value }) as const),
  ];
  const certificate = await X509CertificateGenerator.create({
    subject: `CN=${commonName}`,
    issuer: new X509Certificate(authority.certificate).subject,
    notBefore,
    notAfter,
    publicKey: keys.publicKey,
    signingAlgorithm: ALGORITHM,
    signingKey: await subtle.importKey("pkcs8", pkcs8, ALGORITHM, false, ["sign"]),
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
      new SubjectAlternativeNameExtension(names),
    ],
  });
  return { certificate: certificate.toString("pem"), key: await exportPem(keys.privateKey) };
}
