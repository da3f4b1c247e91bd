/**
 * Creates the cluster's certificates and kubeconfigs at each `up`. They are valid for a year.
 * testkit/apiserver uses this module too.
 */
import { webcrypto } from "node:crypto";
import { join } from "node:path";
import "reflect-metadata"; // @peculiar/x509 throws without this import.
import * as x509 from "@peculiar/x509";
import { API_SERVER, CONTROL_PLANE, NETWORK, NODES, paths } from "./config";
import { put } from "./run";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const YEAR_MS = 365 * 24 * 3600 * 1000;
/** A clock set back a little must not make a new certificate "not yet valid". */
const BACKDATED_MS = 3600 * 1000;

export interface KeyPair {
  readonly cert: x509.X509Certificate;
  readonly keys: webcrypto.CryptoKeyPair;
}

export interface Leaf {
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

const LEAVES: readonly Leaf[] = [
  {
    file: "apiserver",
    cn: "kube-apiserver",
    dns: ["kubernetes", "kubernetes.default", "kubernetes.default.svc", "localhost"],
    ips: [CONTROL_PLANE.ip, NETWORK.apiService, "127.0.0.1"],
  },
  { file: "apiserver-kubelet", cn: "kube-apiserver-kubelet-client", group: MASTERS },
  { file: "admin", cn: "porpoise-sandbox-admin", group: MASTERS },
  { file: "controller-manager", cn: "system:kube-controller-manager" },
  { file: "scheduler", cn: "system:kube-scheduler" },
  { file: "kube-proxy", cn: "system:kube-proxy" },
  { file: "addons", cn: "porpoise-sandbox-addons", group: MASTERS },
  ...NODES.map((node) => ({ file: node.name, cn: `system:node:${node.name}`, group: "system:nodes" })),
];

export interface PkiFiles {
  readonly cert: (name: string) => string;
  readonly key: (name: string) => string;
  readonly kubeconfig: (name: string) => string;
}

export const pkiIn = (directory: string): PkiFiles => ({
  cert: (name) => join(directory, `${name}.crt`),
  key: (name) => join(directory, `${name}.key`),
  kubeconfig: (name) => join(directory, `${name}.kubeconfig`),
});

export const pki = pkiIn(paths().pki);

/** Creates the CA, all certificates and all kubeconfigs, including the administrator's. */
export async function createPki(): Promise<void> {
  const ca = await makePki(pki, LEAVES, API_SERVER);
  const admin = LEAVES.find((leaf) => leaf.file === "admin");
  if (admin) put(paths().kubeconfig, await kubeconfig(ca, admin.cn, await issue(ca, admin)), 0o600);
}

/**
 * Writes a CA, its leaf certificates, the service account key, and a kubeconfig per client that points to the
 * URL `server`.
 */
export async function makePki(files: PkiFiles, leaves: readonly Leaf[], server: string): Promise<KeyPair> {
  x509.cryptoProvider.set(webcrypto);
  const ca = await authority();
  await write(files, "ca", ca);
  await writeServiceAccountKey(files);
  for (const leaf of leaves) {
    const made = await issue(ca, leaf);
    await write(files, leaf.file, made);
    if (!leaf.ips) put(files.kubeconfig(leaf.file), await kubeconfig(ca, leaf.cn, made, server), 0o600);
  }
  return ca;
}

const newKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);

async function authority(): Promise<KeyPair> {
  const keys = await newKeys();
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity(),
    name: "CN=porpoise-sandbox-ca",
    signingAlgorithm: ALGORITHM,
    keys: keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.digitalSignature, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert, keys };
}

async function issue(ca: KeyPair, leaf: Leaf): Promise<KeyPair> {
  const keys = await newKeys();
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

async function pem(label: string, format: "pkcs8" | "spki", key: webcrypto.CryptoKey): Promise<string> {
  const der = Buffer.from(await webcrypto.subtle.exportKey(format, key)).toString("base64");
  return `-----BEGIN ${label}-----\n${der.replace(/(.{64})/g, "$1\n").trimEnd()}\n-----END ${label}-----\n`;
}

async function write(files: PkiFiles, name: string, pair: KeyPair): Promise<void> {
  put(files.cert(name), `${pair.cert.toString("pem")}\n`);
  put(files.key(name), await pem("PRIVATE KEY", "pkcs8", pair.keys.privateKey), 0o600);
}

async function writeServiceAccountKey(files: PkiFiles): Promise<void> {
  const keys = await newKeys();
  put(files.key("service-account"), await pem("PRIVATE KEY", "pkcs8", keys.privateKey), 0o600);
  put(files.cert("service-account"), await pem("PUBLIC KEY", "spki", keys.publicKey));
}

async function kubeconfig(ca: KeyPair, user: string, client: KeyPair, server = API_SERVER): Promise<string> {
  const key = await pem("PRIVATE KEY", "pkcs8", client.keys.privateKey);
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
  const { server = API_SERVER } = client;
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
