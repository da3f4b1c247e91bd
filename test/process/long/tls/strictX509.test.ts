/**
 * Tests clients that use OpenSSL's -x509_strict, as Python does by default since 3.13. They reject the
 * certificates of an earlier release, so these are replaced while mysqld runs, without affecting existing
 * connections.
 *
 * `PYTHON` selects the interpreter. Versions before 3.13 are configured to be equally strict.
 */
import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createWebhookCertificate } from "../../../../capabilities/core/startup/renewal";
import {
  addKeyIdentifiersToCa,
  issueCertificate,
  createCertificateAuthority,
  type CertificateKeyPair,
  type LeafCertificateRequest,
} from "../../../../capabilities/core/cluster/secrets/certificates";
import { createLegacyCa, issueLegacyCertificate } from "../../../samples/legacyCertificates";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";

const DAY_MS = 86_400_000;
const validity = { notBefore: new Date(Date.now() - DAY_MS), notAfter: new Date(Date.now() + 30 * DAY_MS) };
const NAME = "shop-primary.retail.svc";
const request: LeafCertificateRequest = {
  commonName: "shop.retail",
  dnsNames: [NAME],
  ipAddresses: ["127.0.9.11"],
  usages: ["server", "client"],
  ...validity,
};

let lab: MysqldLab;
let files: string;
let member: LabMember;
let former: { readonly ca: CertificateKeyPair; readonly leaf: CertificateKeyPair };
let next: { readonly ca: CertificateKeyPair; readonly leaf: CertificateKeyPair };

beforeAll(async () => {
  lab = await MysqldLab.open();
  files = join(lab.directory, "tls");
  const ca = await createLegacyCa("porpoise retail/shop", validity.notBefore, validity.notAfter);
  former = { ca, leaf: await issueLegacyCertificate(ca, request) };
  const renewed = (await addKeyIdentifiersToCa(ca))!;
  next = { ca: renewed, leaf: await issueCertificate(renewed, request) };
  mount(former);
  member = await lab.memberWithData(1, { limits: { secretPollMs: 200 } });
  await member.startMysqld(0);
}, 300_000);
afterAll(() => lab.close());

/** Writes the files as the kubelet mounts a Secret. */
function mount({ ca, leaf }: typeof former): void {
  const content = { "ca.crt": ca.certificate, "tls.crt": leaf.certificate, "tls.key": leaf.key };
  for (const [name, text] of Object.entries(content)) writeFileSync(join(files, name), text);
}

function file(name: string, text: string): string {
  const directory = join(lab.directory, "clients");
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

/** Returns "OK" or OpenSSL's verification errors. */
function verifyWithOpenssl(ca: string, leaf: string, ...strict: readonly string[]): string {
  const args = ["verify", ...strict, "-CAfile", file("a.crt", ca), file("b.crt", leaf)];
  try {
    execFileSync("openssl", args, { stdio: "pipe" });
    return "OK";
  } catch (error) {
    const output = String((error as { stderr?: Buffer }).stderr);
    return [...output.matchAll(/error \d+.*?: (.*)/g)].map(([, reason]) => reason).join("; ");
  }
}

/** Sends MySQL's SSLRequest packet and leaves the handshake to Python. */
const CLIENT = `
import socket, ssl, struct, sys
ca, host, port, name = sys.argv[1:]
context = ssl.create_default_context(cafile=ca)
if sys.version_info < (3, 13):
    context.verify_flags |= ssl.VERIFY_X509_STRICT | ssl.VERIFY_X509_PARTIAL_CHAIN
server = socket.create_connection((host, int(port)), 20)
header = server.recv(4, socket.MSG_WAITALL)
server.recv(int.from_bytes(header[:3], "little"), socket.MSG_WAITALL)
body = struct.pack("<IIB23x", 0x200 | 0x800 | 0x8000, 1 << 24, 45)
server.sendall(len(body).to_bytes(3, "little") + bytes([1]) + body)
try:
    context.wrap_socket(server, server_hostname=name)
    print("connected")
except ssl.SSLCertVerificationError as error:
    print(error.verify_message)
`;

async function python(ca: string): Promise<string> {
  const args = ["-c", CLIENT, file("python.crt", ca), member.host, String(member.port), NAME];
  const { stdout } = await promisify(execFile)(process.env["PYTHON"] ?? "python3", args);
  return stdout.trim();
}

/** Connects with ordinary, non-strict certificate verification. */
const connect = (ca: string): Promise<Connection> =>
  createConnection({
    host: member.host,
    port: member.port,
    ssl: { ca },
    user: "porpoise_repl",
    password: LAB_SECRETS.system.password,
  });

describe("openssl verify", () => {
  test("accepts the cluster certificate with -x509_strict", async () => {
    const ca = await createCertificateAuthority(
      "porpoise retail/shop",
      validity.notBefore,
      validity.notAfter,
    );
    const leaf = await issueCertificate(ca, request);
    expect(verifyWithOpenssl(ca.certificate, leaf.certificate, "-x509_strict")).toBe("OK");
  });
  test("accepts the webhook certificate with -x509_strict", async () => {
    const { leaf, authority } = await createWebhookCertificate(new Date());
    expect(verifyWithOpenssl(authority, leaf.certificate, "-x509_strict")).toBe("OK");
  });
  test("rejects an earlier release's certificates with -x509_strict until both are renewed", () => {
    const strict = (ca: CertificateKeyPair, leaf: CertificateKeyPair) =>
      verifyWithOpenssl(ca.certificate, leaf.certificate, "-x509_strict");
    expect(strict(former.ca, former.leaf)).toMatch(/Missing (Authority|Subject) Key Identifier/i);
    expect(strict(next.ca, next.leaf)).toBe("OK");
  });
  test("treats the original and the renewed CA as interchangeable", () => {
    expect(verifyWithOpenssl(former.ca.certificate, next.leaf.certificate)).toBe("OK");
    expect(verifyWithOpenssl(next.ca.certificate, former.leaf.certificate)).toBe("OK");
  });
});

test("strict clients can connect after certificate renewal, without a restart or dropped connections", async () => {
  expect(await python(former.ca.certificate)).toMatch(/Missing (Authority|Subject) Key Identifier/i);
  const connected = await connect(former.ca.certificate);
  const pid = await member.pid();
  const loads = (): number =>
    member.logLines.filter((line) => line.startsWith("loaded the server certificate")).length;
  await waitUntil("the first certificate to be loaded", () => loads() > 0);
  const before = loads();
  mount(next);
  await waitUntil("it is loaded", () => loads() > before);
  expect(await python(next.ca.certificate)).toBe("connected");
  // An application may still have the previous CA file.
  for (const ca of [former.ca, next.ca]) (await connect(ca.certificate)).destroy();
  expect((await connected.query("SELECT 1 one"))[0]).toEqual([{ one: 1 }]);
  connected.destroy();
  expect(await member.pid()).toBe(pid);
});
