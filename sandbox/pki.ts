/**
 * Creates the cluster's certificates and kubeconfigs at each `up`. They are valid for a year.
 * test/kit/apiserver uses this module too.
 */
import { webcrypto } from "node:crypto";
import { join } from "node:path";
import "reflect-metadata"; // @peculiar/x509 throws without this import.
import * as x509 from "@peculiar/x509";
import {
  SANDBOX_API_SERVER_URL,
  SANDBOX_CONTROL_PLANE,
  SANDBOX_NETWORK,
  SANDBOX_NODES,
  getSandboxPaths,
} from "./config";
import { writeFileWithParents } from "../scripts/lib/run";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const YEAR_MS = 365 * 24 * 3600 * 1000;
/** A clock set back a little must not make a new certificate "not yet valid". */
const BACKDATED_MS = 3600 * 1000;

export interface CertificateWithKeys {
  readonly cert: x509.X509Certificate;
  readonly keys: webcrypto.CryptoKeyPair;
}

export interface LeafCertificateSpec {
  readonly file: string;
  /** User name for a client, host name for a server. */
  readonly cn: string;
  /** Group of a client. */
  readonly group?: string;
  /** Alternative names of a server. */
  readonly dns?: readonly string[];
  readonly ips?: readonly string[];
}

const MASTERS = "system:masters";

const LEAVES: readonly LeafCertificateSpec[] = [
  {
    file: "apiserver",
    cn: "kube-apiserver",
    dns: ["kubernetes", "kubernetes.default", "kubernetes.default.svc", "localhost"],
    ips: [SANDBOX_CONTROL_PLANE.ip, SANDBOX_NETWORK.apiService, "127.0.0.1"],
  },
  { file: "apiserver-kubelet", cn: "kube-apiserver-kubelet-client", group: MASTERS },
  { file: "admin", cn: "porpoise-sandbox-admin", group: MASTERS },
  { file: "controller-manager", cn: "system:kube-controller-manager" },
  { file: "scheduler", cn: "system:kube-scheduler" },
  { file: "kube-proxy", cn: "system:kube-proxy" },
  { file: "addons", cn: "porpoise-sandbox-addons", group: MASTERS },
  ...SANDBOX_NODES.map((node) => ({
    file: node.name,
    cn: `system:node:${node.name}`,
    group: "system:nodes",
  })),
];

export interface PkiFilePaths {
  readonly cert: (name: string) => string;
  readonly key: (name: string) => string;
  readonly kubeconfig: (name: string) => string;
}

export const getPkiFilePaths = (directory: string): PkiFilePaths => ({
  cert: (name) => join(directory, `${name}.crt`),
  key: (name) => join(directory, `${name}.key`),
  kubeconfig: (name) => join(directory, `${name}.kubeconfig`),
});

export const SANDBOX_PKI_FILES = getPkiFilePaths(getSandboxPaths().pki);

/** Creates the CA, all certificates and all kubeconfigs, including the administrator's. */
export async function createSandboxPki(): Promise<void> {
  const ca = await createKubernetesPki(SANDBOX_PKI_FILES, LEAVES, SANDBOX_API_SERVER_URL);
  const admin = LEAVES.find((leaf) => leaf.file === "admin");
  if (admin)
    writeFileWithParents(
      getSandboxPaths().kubeconfig,
      await buildKubeconfig(ca, admin.cn, await issueCertificate(ca, admin)),
      0o600,
    );
}

/**
 * Writes a CA, its leaf certificates, the service account key, and a kubeconfig per client that points to the
 * URL `server`.
 */
export async function createKubernetesPki(
  files: PkiFilePaths,
  leaves: readonly LeafCertificateSpec[],
  server: string,
): Promise<CertificateWithKeys> {
  x509.cryptoProvider.set(webcrypto);
  const ca = await createCa();
  await writeCertificateAndKey(files, "ca", ca);
  await writeServiceAccountKey(files);
  for (const leaf of leaves) {
    const made = await issueCertificate(ca, leaf);
    await writeCertificateAndKey(files, leaf.file, made);
    if (!leaf.ips)
      writeFileWithParents(
        files.kubeconfig(leaf.file),
        await buildKubeconfig(ca, leaf.cn, made, server),
        0o600,
      );
  }
  return ca;
}

const generateKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);

async function createCa(): Promise<CertificateWithKeys> {
  const keys = await generateKeys();
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity(),
    name: "CN=porpoise-sandbox-ca",
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.digitalSignature, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert, keys };
}

async function issueCertificate(
  ca: CertificateWithKeys,
  leaf: LeafCertificateSpec,
): Promise<CertificateWithKeys> {
  const keys = await generateKeys();
  const names = [
    ...(leaf.dns ?? []).map((value) => ({ type: "dns" as const, value })),
    ...(leaf.ips ?? []).map((value) => ({ type: "ip" as const, value })),
  ];
  const usage = leaf.ips ? x509.ExtendedKeyUsage.serverAuth : x509.ExtendedKeyUsage.clientAuth;
  const cert = await x509.X509CertificateGenerator.create({
    ...validity(),
    subject: [{ CN: [leaf.cn] }, ...(leaf.group ? [{ O: [leaf.group] }] : [])],
    issuer: ca.cert.subject,
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey: ca.keys.privateKey,
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([usage]),
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return { cert, keys };
}

const validity = () => ({
  serialNumber: Buffer.from(webcrypto.getRandomValues(new Uint8Array(12))).toString("hex"),
  notBefore: new Date(Date.now() - BACKDATED_MS),
  notAfter: new Date(Date.now() + YEAR_MS),
});

async function exportPem(label: string, format: "pkcs8" | "spki", key: webcrypto.CryptoKey): Promise<string> {
  const der = Buffer.from(await webcrypto.subtle.exportKey(format, key)).toString("base64");
  return `-----BEGIN ${label}-----\n${der.replace(/(.{64})/g, "$1\n").trimEnd()}\n-----END ${label}-----\n`;
}

async function writeCertificateAndKey(
  files: PkiFilePaths,
  name: string,
  pair: CertificateWithKeys,
): Promise<void> {
  writeFileWithParents(files.cert(name), `${pair.cert.toString("pem")}\n`);
  writeFileWithParents(files.key(name), await exportPem("PRIVATE KEY", "pkcs8", pair.keys.privateKey), 0o600);
}

async function writeServiceAccountKey(files: PkiFilePaths): Promise<void> {
  const keys = await generateKeys();
  writeFileWithParents(
    files.key("service-account"),
    await exportPem("PRIVATE KEY", "pkcs8", keys.privateKey),
    0o600,
  );
  writeFileWithParents(files.cert("service-account"), await exportPem("PUBLIC KEY", "spki", keys.publicKey));
}

async function buildKubeconfig(
  ca: CertificateWithKeys,
  user: string,
  client: CertificateWithKeys,
  server = SANDBOX_API_SERVER_URL,
): Promise<string> {
  const key = await exportPem("PRIVATE KEY", "pkcs8", client.keys.privateKey);
  const texts = { ca: ca.cert.toString("pem"), cert: client.cert.toString("pem"), key };
  return renderKubeconfig({ user, ...texts, server });
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** Renders a self-contained kubeconfig for one client certificate, so the file can be copied anywhere. */
export function renderKubeconfig(client: {
  user: string;
  ca: string;
  cert: string;
  key: string;
  /** The API server's URL. Defaults to the sandbox's. */
  server?: string;
}): string {
  const { server = SANDBOX_API_SERVER_URL } = client;
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "sandbox", cluster: { server, "certificate-authority-data": base64(client.ca) } }],
    users: [
      {
        name: client.user,
        user: { "client-certificate-data": base64(client.cert), "client-key-data": base64(client.key) },
      },
    ],
    contexts: [{ name: "sandbox", context: { cluster: "sandbox", user: client.user } }],
    "current-context": "sandbox",
  };
  return `${JSON.stringify(config, null, 2)}\n`;
}
