import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { issue, makeAuthority, type KeyPair, type LeafRequest } from "../cluster/certificates";
import { certificatesIn, judge, type GivenData } from "./given";

const now = new Date("2026-12-01T00:00:00Z");
const at = (days: number): Date => new Date(now.getTime() + days * 86_400_000);
const names = ["db.example.com"];
let root: KeyPair;
let leaf: KeyPair;
let directory: string;

const leafOf = (
  ca: KeyPair,
  {
    dnsNames = names,
    from = -1,
    to = 90,
    usages = ["server"],
  }: Partial<LeafRequest> & { from?: number; to?: number } = {},
): Promise<KeyPair> =>
  issue(ca, { commonName: "x", dnsNames, usages, notBefore: at(from), notAfter: at(to) });

beforeAll(async () => {
  root = await makeAuthority("Example Corp", at(-10), at(3_650));
  leaf = await leafOf(root);
  directory = mkdtempSync(join(tmpdir(), "given-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

const judged = (data: Partial<GivenData>, publicAuthorities: readonly string[] = []) =>
  judge(
    { from: "Secret corp", ...leaf, authority: root.certificate, ...data },
    { names, now, publicAuthorities },
  );

test("accepts a key pair with its CA, and publishes only the CA to clients", () => {
  expect(judged({})).toMatchObject({ clients: certificatesIn(root.certificate), notAfter: at(90) });
});

test("publishes the public root CA when ca.crt is empty", async () => {
  const other = await makeAuthority("Other", at(-10), at(3_650));
  const found = judged({ authority: "" }, [other.certificate, root.certificate]);
  expect(found).toMatchObject({ clients: certificatesIn(root.certificate) });
});

test("reports each certificate problem with a remedy", async () => {
  const other = await makeAuthority("Other", at(-10), at(3_650));
  const rows: [Partial<GivenData>, string][] = [
    [{ certificate: "" }, "tls.crt contains no certificate. Store"],
    [{ key: "" }, "tls.key contains no readable private key. Store"],
    [{ key: other.key }, "tls.key does not match the certificate in tls.crt. Store"],
    [await leafOf(root, { dnsNames: ["x"] }), "the certificate is not valid for db.example.com. Request"],
    [
      await leafOf(root, { usages: ["client"] }),
      "the certificate does not allow server authentication. Request",
    ],
    [await leafOf(root, { to: -0.5 }), "CN=x expired at 2026-11-30T12:00:00.000Z. Renew"],
    [
      await leafOf(root, { from: 1 }),
      "CN=x is not valid before 2026-12-02T00:00:00.000Z. It will be used from that time",
    ],
    [
      { authority: "" },
      "the certificate chain is missing the issuer of CN=x. Add the certificate of CN=Example Corp to ca.crt",
    ],
    [{ authority: other.certificate }, "the certificate chain is missing the issuer of CN=x. Add"],
  ];
  for (const [data, text] of rows)
    expect(judged(data)).toEqual({ problem: expect.stringContaining(`Secret corp: ${text}`) as string });
});

/**
 * These tests need openssl, because Porpoise's own code creates only root CAs and the leaves that they sign.
 */
const openssl = (...args: string[]) => execFileSync("openssl", args, { cwd: directory, stdio: "pipe" });
const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
const text = (file: string): string => readFileSync(join(directory, file), "utf8");

test("treats a self-signed certificate from cert-manager as its own root", () => {
  const extensions = ["subjectAltName=DNS:db.example.com", "keyUsage=critical,digitalSignature"];
  const added = [...extensions, "basicConstraints=critical,CA:FALSE"].flatMap((one) => ["-addext", one]);
  const files = ["-keyout", "self.key", "-out", "self.crt", "-days", "9", "-subj", "/CN=db"];
  openssl("req", "-x509", ...key, ...files, ...added);
  const [certificate, authority] = [text("self.crt"), text("self.crt")];
  const data = { from: "Secret corp", key: text("self.key"), certificate, authority };
  const found = judge(data, { names, now: new Date(), publicAuthorities: [] });
  expect(found).toMatchObject({ clients: certificatesIn(authority), chain: certificatesIn(authority) });
});

test("gives intermediate certificates to mysqld but not to clients", () => {
  openssl("req", "-x509", ...key, "-keyout", "r.key", "-out", "r.crt", "-days", "9", "-subj", "/CN=Root");
  writeFileSync(join(directory, "ca"), "basicConstraints=critical,CA:TRUE\n");
  writeFileSync(join(directory, "san"), "subjectAltName=DNS:db.example.com\n");
  for (const [name, by, extensions] of [
    ["i", "r", "ca"],
    ["l", "i", "san"],
  ] as const) {
    openssl("req", ...key, "-keyout", `${name}.key`, "-out", `${name}.csr`, "-subj", `/CN=${name}`);
    const sign = ["-CA", `${by}.crt`, "-CAkey", `${by}.key`, "-CAcreateserial", "-extfile", extensions];
    openssl("x509", "-req", "-in", `${name}.csr`, ...sign, "-days", "9", "-out", `${name}.crt`);
  }
  const data = { from: "Secret corp", key: text("l.key"), certificate: text("l.crt") + text("i.crt") };
  const today = { names, now: new Date(), publicAuthorities: [] };
  const found = judge({ ...data, authority: text("r.crt") }, today);
  expect(found).toMatchObject({
    clients: certificatesIn(text("r.crt")),
    chain: certificatesIn(text("i.crt") + text("r.crt")),
  });
  expect(judge({ ...data, authority: text("i.crt") }, today)).toEqual({
    problem:
      "Secret corp: the certificate chain is missing the issuer of CN=i. Add the certificate of CN=Root to ca.crt.",
  });
});
