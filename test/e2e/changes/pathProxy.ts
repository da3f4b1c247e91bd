import { readFileSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:https";
import type { AddressInfo } from "node:net";
import { API_SERVER, paths } from "../../../sandbox/config";
import { pki } from "../../../sandbox/pki";

/**
 * Imitates Rancher's API proxy: the cluster is served under a path prefix, and clients use the proxy's token.
 * Other paths return 404.
 */
export interface PathProxy {
  /** The path of a kubeconfig file that points at the proxy. */
  readonly kubeconfig: string;
  /** Requests that lacked the path prefix or the token. */
  readonly astray: readonly string[];
  readonly close: () => void;
}

const PREFIX = "/k8s/clusters/c-m-1";
const TOKEN = "token-of-the-proxy";

export async function startPathProxy(): Promise<PathProxy> {
  const astray: string[] = [];
  const client = { cert: readFileSync(pki.cert("admin")), key: readFileSync(pki.key("admin")) };
  const ca = readFileSync(pki.cert("ca"));
  const own = { cert: readFileSync(pki.cert("apiserver")), key: readFileSync(pki.key("apiserver")) };
  const server = createServer(own, (incoming, answer) => {
    const path = incoming.url ?? "";
    const isKnown = incoming.headers.authorization === `Bearer ${TOKEN}`;
    if (!path.startsWith(`${PREFIX}/`) || !isKnown) {
      astray.push(`${incoming.method} ${path}`);
      answer.writeHead(isKnown ? 404 : 401).end();
      return;
    }
    const headers = { ...incoming.headers };
    delete headers.authorization;
    const url = `${API_SERVER}${path.slice(PREFIX.length)}`;
    const onward = request(url, { ...client, ca, method: incoming.method, headers }, (found) => {
      answer.writeHead(found.statusCode ?? 502, found.headers);
      found.pipe(answer);
    });
    onward.on("error", () => answer.destroy());
    answer.on("close", () => onward.destroy());
    incoming.pipe(onward);
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  const { port } = server.address() as AddressInfo;
  const kubeconfig = `${paths().state}/path-proxy.kubeconfig`;
  writeFileSync(kubeconfig, kubeconfigOf(`https://127.0.0.1:${port}${PREFIX}`, ca), { mode: 0o600 });
  return {
    kubeconfig,
    astray,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

function kubeconfigOf(server: string, ca: Buffer): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": "rancher",
    clusters: [{ name: "rancher", cluster: { server, "certificate-authority-data": ca.toString("base64") } }],
    users: [{ name: "rancher", user: { token: TOKEN } }],
    contexts: [{ name: "rancher", context: { cluster: "rancher", user: "rancher" } }],
  });
}
