/** A CA and one certificate for the loopback addresses the members of a test listen on. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { issueCertificate } from "../../../capabilities/core/cluster/secrets/certificates";

/** Creates `<directory>/{ca.crt,tls.crt,tls.key}`. */
export function createLoopbackCertificates(directory: string, addresses: readonly string[]): void {
  mkdirSync(directory, { recursive: true });
  const openssl = (...args: string[]): void =>
    void execFileSync("openssl", args, { cwd: directory, stdio: "pipe" });
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  openssl(
    "req",
    "-x509",
    ...key,
    "-keyout",
    "ca.key",
    "-out",
    "ca.crt",
    "-days",
    "2",
    "-subj",
    "/CN=test CA",
  );
  openssl("req", ...key, "-keyout", "tls.key", "-out", "tls.csr", "-subj", "/CN=member");
  writeFileSync(join(directory, "san"), `subjectAltName=${addresses.map((ip) => `IP:${ip}`).join(",")}\n`);
  const sign = ["-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial", "-days", "2", "-extfile", "san"];
  openssl("x509", "-req", "-in", "tls.csr", ...sign, "-out", "tls.crt");
}

/** Replaces the certificate with a new one from the same CA for the same addresses. */
export async function renewLoopbackCertificate(
  directory: string,
  { commonName, validityMs = 86_400_000 }: { readonly commonName: string; readonly validityMs?: number },
): Promise<void> {
  const text = (name: string): string => readFileSync(join(directory, name), "utf8");
  const leaf = {
    commonName,
    dnsNames: [],
    ipAddresses: [...text("san").matchAll(/IP:([^,\s]+)/g)].map(([, ip = ""]) => ip),
    usages: ["server", "client"] as const,
    notBefore: new Date(Date.now() - 86_400_000),
    notAfter: new Date(Date.now() + validityMs),
  };
  const { certificate, key } = await issueCertificate(
    { certificate: text("ca.crt"), key: text("ca.key") },
    leaf,
  );
  writeFileSync(join(directory, "tls.crt"), certificate);
  writeFileSync(join(directory, "tls.key"), key);
}

/** Returns the common name of the certificate that mysqld presents to a new connection. */
export function readPresentedCommonName({
  host,
  port,
}: {
  readonly host: string;
  readonly port: number;
}): string {
  const args = ["s_client", "-starttls", "mysql", "-connect", `${host}:${port}`];
  const { stdout } = spawnSync("openssl", args, { input: "", encoding: "utf8", timeout: 10_000 });
  return /^subject=CN ?= ?(.*)$/m.exec(stdout)?.[1] ?? stdout;
}
