import { readFileSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:https";
import type { AddressInfo } from "node:net";
import { SANDBOX_API_SERVER_URL, getSandboxPaths } from "../../../sandbox/config";
import { SANDBOX_PKI_FILES } from "../../../sandbox/pki";

/**
 * Imitates Rancher's API proxy: the cluster is served under a path prefix, and clients use the proxy's token.
 * Other paths return 404.
 */
export interface PathPrefixProxy {
  /** The path of a kubeconfig file that points at the proxy. */
  readonly kubeconfig: string;
  /** Requests that lacked the path prefix or the token. */
  readonly misdirectedRequests: readonly string[];
  readonly close: () => void;
}

const PREFIX = "/k8s/clusters/c-m-1";
const TOKEN = "token-of-the-proxy";

export async function startPathPrefixProxy(): Promise<PathPrefixProxy> {
  const misdirectedRequests: string[] = [];
  const client = {
    cert: readFileSync(SANDBOX_PKI_FILES.cert("admin")),
    key: readFileSync(SANDBOX_PKI_FILES.key("admin")),
  };
  const ca = readFileSync(SANDBOX_PKI_FILES.cert("ca"));
  const own = {
    cert: readFileSync(SANDBOX_PKI_FILES.cert("apiserver")),
    key: readFileSync(SANDBOX_PKI_FILES.key("apiserver")),
  };
  const server = createServer(own, (incoming, response) => {
    const path = incoming.url ?? "";
    const isKnown = incoming.headers.authorization === `Bearer ${TOKEN}`;
    if (!path.startsWith(`${PREFIX}/`) || !isKnown) {
      misdirectedRequests.push(`${incoming.method} ${path}`);
      response.writeHead(isKnown ? 404 : 401).end();
      return;
    }
    const headers = { ...incoming.headers };
    delete headers.authorization;
    const url = `${SANDBOX_API_SERVER_URL}${path.slice(PREFIX.length)}`;
    const onward = request(url, { ...client, ca, method: incoming.method, headers }, (found) => {
      response.writeHead(found.statusCode ?? 502, found.headers);
      found.pipe(response);
    });
    onward.on("error", () => response.destroy());
    response.on("close", () => onward.destroy());
    incoming.pipe(onward);
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  const { port } = server.address() as AddressInfo;
  const kubeconfig = `${getSandboxPaths().state}/path-proxy.kubeconfig`;
  writeFileSync(kubeconfig, buildKubeconfig(`https://127.0.0.1:${port}${PREFIX}`, ca), { mode: 0o600 });
  return {
    kubeconfig,
    misdirectedRequests,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

function buildKubeconfig(server: string, ca: Buffer): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": "rancher",
    clusters: [{ name: "rancher", cluster: { server, "certificate-authority-data": ca.toString("base64") } }],
    users: [{ name: "rancher", user: { token: TOKEN } }],
    contexts: [{ name: "rancher", context: { cluster: "rancher", user: "rancher" } }],
  });
}
