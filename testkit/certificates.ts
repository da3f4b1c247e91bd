/** Test certificates, issued by the controller's code and valid for one day. */
import { mkdir, writeFile } from "node:fs/promises";
import * as path from "node:path";
import { issue, makeAuthority, type KeyPair } from "../capabilities/cluster/certificates";

const DAY_MS = 86_400_000;
const period = () => ({ notBefore: new Date(Date.now() - DAY_MS), notAfter: new Date(Date.now() + DAY_MS) });

export interface TestAuthority extends KeyPair {
  /** Issues a server and client certificate for the given DNS names and IP addresses. */
  issue(names: readonly string[], addresses?: readonly string[]): Promise<KeyPair>;
}

export async function testAuthority(name = "test CA"): Promise<TestAuthority> {
  const { notBefore, notAfter } = period();
  const authority = await makeAuthority(name, notBefore, notAfter);
  return {
    ...authority,
    issue: (dnsNames, ipAddresses = []) =>
      issue(authority, {
        commonName: dnsNames[0] ?? "leaf",
        dnsNames,
        ipAddresses,
        usages: ["server", "client"],
        ...period(),
      }),
  };
}

/** Writes tls.crt, tls.key and ca.crt, like a mounted TLS Secret. */
export async function writeCertificates(directory: string, pair: KeyPair, ca: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await writeFile(path.join(directory, "tls.crt"), pair.certificate);
  await writeFile(path.join(directory, "tls.key"), pair.key, { mode: 0o600 });
  await writeFile(path.join(directory, "ca.crt"), ca);
}
