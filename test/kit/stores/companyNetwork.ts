/** A network on loopback in which servers are reachable only through Tinyproxy, and have a private CA. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, type AddressInfo } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer, type Server } from "node:tls";
import type { StoreProxyConfig } from "../../../api/wire/backups";
import { findFreePorts, startBackgroundProcess, waitForProcessReady } from "../apiserver/backgroundProcess";
import { createTestCa } from "../certificates";
import { DebianPackageSet } from "../debian";
import { acceptsConnections, writeMountedSecret } from "./servers";

const TINYPROXY = new DebianPackageSet("tinyproxy", ["tinyproxy-bin"]);
/** The source address of the proxy's connections. */
const PROXY_SOURCE = "127.0.0.77";
export const PROXY_LOGIN = { username: "backups", password: "ProxyPasswordThatMustNotLeak" } as const;

export interface CompanyNetwork {
  readonly httpsProxy: Required<StoreProxyConfig>;
  /** The same proxy behind TLS, with a certificate that covers only the name localhost. */
  readonly secureProxyUrl: string;
  /** Returns an HTTPS URL for a plain HTTP URL on loopback. Only the proxy may connect to it. */
  publish(url: string): Promise<string>;
  stop(): Promise<void>;
}

/** The proxy refuses every destination except 127.0.0.1. */
export async function startCompanyNetwork(directory: string): Promise<CompanyNetwork> {
  await TINYPROXY.install();
  const [port = 0] = await findFreePorts(1);
  const settings = [
    `Port ${port}`,
    "Listen 127.0.0.1",
    `Bind ${PROXY_SOURCE}`,
    `BasicAuth ${PROXY_LOGIN.username} ${PROXY_LOGIN.password}`,
    `Filter "${join(directory, "allowed")}"`,
    "FilterDefaultDeny Yes",
  ];
  writeFileSync(join(directory, "allowed"), "^127\\.0\\.0\\.1$\n");
  writeFileSync(join(directory, "tinyproxy.conf"), `${settings.join("\n")}\n`);
  const command = [...TINYPROXY.buildCommand("usr/bin/tinyproxy"), "-d", "-c", "tinyproxy.conf"];
  const child = startBackgroundProcess({ name: "tinyproxy", directory, command });
  await waitForProcessReady(child, 60_000, () => acceptsConnections(port));

  const authority = await createTestCa();
  const credentials = writeMountedSecret(
    directory,
    { ...PROXY_LOGIN, "ca.crt": authority.certificate },
    "proxy",
  );
  const listeners: Server[] = [];
  const terminateTls = async (
    target: number,
    source: string,
    pair: { certificate: string; key: string },
  ): Promise<number> => {
    const listener = createServer({ cert: pair.certificate, key: pair.key }, (client) => {
      if (client.remoteAddress !== source) client.destroy();
      else pipeline(client, connect(target, "127.0.0.1"), client, () => undefined);
    });
    listeners.push(listener);
    await once(listener.listen(0, "127.0.0.1"), "listening");
    return (listener.address() as AddressInfo).port;
  };
  const securePort = await terminateTls(port, "127.0.0.1", await authority.issue(["localhost"]));
  const serverPair = await authority.issue(["store"], ["127.0.0.1"]);
  return {
    httpsProxy: { url: `http://127.0.0.1:${port}`, credentials, ca: join(credentials, "ca.crt") },
    secureProxyUrl: `https://localhost:${securePort}`,
    publish: async (url) => {
      const plain = new URL(url);
      return url.replace(
        plain.origin,
        `https://127.0.0.1:${await terminateTls(Number(plain.port), PROXY_SOURCE, serverPair)}`,
      );
    },
    stop: async () => {
      for (const listener of listeners) listener.close();
      await child.stop("SIGKILL");
    },
  };
}
