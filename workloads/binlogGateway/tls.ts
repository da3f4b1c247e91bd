/**
 * Encrypts both sides of a session. The connection to MySQL is never stronger than the client's, so MySQL
 * itself enforces `tls_version`, its cipher lists and each account's REQUIRE clause.
 */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { connect, TLSSocket, type SecureVersion } from "node:tls";
import type { PacketChannel } from "./channel";
import { GatewayRefusal } from "./protocol";

/** The TLS 1.2 ciphers that every supported MySQL series accepts by default. */
const TLS_1_2_CIPHERS = "ECDHE+AESGCM";

export type ServerTlsFiles = Readonly<Record<"cert" | "key" | "ca", string>>;

/** The files are read for each connection, so a renewed certificate needs no restart. */
export async function readServerTlsFiles(folder: string): Promise<ServerTlsFiles> {
  const read = (file: string): Promise<string> => readFile(join(folder, file), "utf8");
  const [cert, key, ca] = await Promise.all([read("tls.crt"), read("tls.key"), read("ca.crt")]);
  return { cert, key, ca };
}

export async function acceptClientTls(
  client: PacketChannel,
  files: ServerTlsFiles,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const socket = new TLSSocket(client.socket, { ...files, isServer: true, ciphers: TLS_1_2_CIPHERS });
  client.useSocket(socket);
  await once(socket, "secure", { signal });
  return socket;
}

export async function startPrimaryTls(
  primary: PacketChannel,
  { cert, ca }: ServerTlsFiles,
  client: TLSSocket,
): Promise<void> {
  const version = client.getProtocol() as SecureVersion;
  const { name: cipher } = client.getCipher();
  const socket = connect({
    socket: primary.socket,
    ca,
    maxVersion: version,
    ciphers: version === "TLSv1.3" ? `${cipher}:${TLS_1_2_CIPHERS}` : cipher,
    // The certificate is checked below, before anything is sent.
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  primary.useSocket(socket);
  await once(socket, "secureConnect").catch((cause: unknown) => {
    if (!String((cause as NodeJS.ErrnoException).code).startsWith("ERR_SSL_")) throw cause;
    const message = `MySQL did not accept ${version} with ${cipher}. Check spec.tls.minVersion and MySQL's cipher options.`;
    throw new GatewayRefusal("badHandshake", message, { cause });
  });
  const presented = socket.getPeerX509Certificate();
  if (!presented || !isClusterCertificate(presented, new X509Certificate(cert), socket.authorized))
    throw new Error("the primary did not present this cluster's certificate");
}

/**
 * The gateway has mysqld's certificate, except during a renewal. A signature alone is not enough then, because
 * an external CA also signs for other servers (docs/adr/0017).
 */
export function isClusterCertificate(
  presented: X509Certificate,
  own: X509Certificate,
  isSignedByCa: boolean,
): boolean {
  if (presented.raw.equals(own.raw)) return true;
  return isSignedByCa && listNames(presented).some((name) => listNames(own).includes(name));
}

const LOOPBACK_NAMES = ["DNS:localhost", "IP Address:127.0.0.1", "IP Address:0:0:0:0:0:0:0:1"];

const listNames = ({ subjectAltName }: X509Certificate): string[] =>
  (subjectAltName?.split(", ") ?? []).filter((name) => !LOOPBACK_NAMES.includes(name));
