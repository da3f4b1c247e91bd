/** Test certificates, issued by the controller's code and valid for one day. */
import { mkdir, writeFile } from "node:fs/promises";
import * as path from "node:path";
import {
  issueCertificate,
  createCertificateAuthority,
  type CertificateKeyPair,
} from "../../capabilities/core/cluster/secrets/certificates";

const DAY_MS = 86_400_000;
const buildValidityPeriod = () => ({
  notBefore: new Date(Date.now() - DAY_MS),
  notAfter: new Date(Date.now() + DAY_MS),
});

export interface TestCertificateAuthority extends CertificateKeyPair {
  /** Issues a server and client certificate for the given DNS names and IP addresses. */
  issue(names: readonly string[], addresses?: readonly string[]): Promise<CertificateKeyPair>;
}

export async function createTestCa(name = "test CA"): Promise<TestCertificateAuthority> {
  const { notBefore, notAfter } = buildValidityPeriod();
  const authority = await createCertificateAuthority(name, notBefore, notAfter);
  return {
    ...authority,
    issue: (dnsNames, ipAddresses = []) =>
      issueCertificate(authority, {
        commonName: dnsNames[0] ?? "leaf",
        dnsNames,
        ipAddresses,
        usages: ["server", "client"],
        ...buildValidityPeriod(),
      }),
  };
}

/** Writes tls.crt, tls.key and ca.crt, like a mounted TLS Secret. */
export async function writeCertificates(
  directory: string,
  pair: CertificateKeyPair,
  ca: string,
): Promise<void> {
  await mkdir(directory, { recursive: true });
  await writeFile(path.join(directory, "tls.crt"), pair.certificate);
  await writeFile(path.join(directory, "tls.key"), pair.key, { mode: 0o600 });
  await writeFile(path.join(directory, "ca.crt"), ca);
}
