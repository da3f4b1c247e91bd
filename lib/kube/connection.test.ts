/**
 * Sends requests and watches to a local server and proxy, using kubeconfig files that kubectl also accepts.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { connect, type AddressInfo, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { createTestCa, type TestCertificateAuthority } from "../../test/kit/certificates";
import { resolveHttpsProxy } from "./connection";
import { HttpKubeClient } from "./client";

let authority: TestCertificateAuthority;
let directory: string;
let server: https.Server;
let proxy: http.Server;
/** The requests that the server and the proxy have received. */
let requests: string[];
let connected: string[];

const getPort = (one: Server): number => (one.address() as AddressInfo).port;

const listening = (one: Server): Promise<void> => new Promise((up) => one.listen(0, "127.0.0.1", up));

/** An API server with one namespace, whose watch has one event. */
function handleRequest(request: http.IncomingMessage, response: http.ServerResponse): void {
  requests.push(`${request.headers.authorization ?? "nobody"} ${request.url?.split("?")[0]}`);
  const object = { metadata: { name: "retail", resourceVersion: "7" } };
  const isWatch = request.url?.includes("watch=true") === true;
  response.end(JSON.stringify(isWatch ? { type: "ADDED", object } : object) + (isWatch ? "\n" : ""));
}

beforeAll(async () => {
  authority = await createTestCa();
  const { certificate: cert, key } = await authority.issue(["kubernetes.localhost"]);
  server = https.createServer({ cert, key }, handleRequest);
  proxy = http.createServer().on("connect", (request, socket) => {
    connected.push(request.url ?? "");
    const upstream = connect(getPort(server), "127.0.0.1", () => {
      socket.write("HTTP/1.1 200 Connection established\r\n\r\n");
      upstream.pipe(socket).pipe(upstream);
    });
    for (const end of [upstream, socket])
      end.on("error", () => [upstream, socket].map((one) => one.destroy()));
  });
  await Promise.all([server, proxy].map(listening));
  directory = mkdtempSync(join(tmpdir(), "porpoise-kubeconfig-"));
});

beforeEach(() => {
  requests = [];
  connected = [];
  for (const name of ["HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"]) vi.stubEnv(name, undefined);
});
afterEach(() => vi.unstubAllEnvs());

afterAll(() => {
  for (const one of [server, proxy]) {
    one.closeAllConnections();
    one.close();
  }
  rmSync(directory, { recursive: true, force: true });
});

/** Creates a client from a kubeconfig with these cluster fields, the CA and a token. */
function createClient(cluster: object, withCa = true): HttpKubeClient {
  const ca = Buffer.from(authority.certificate).toString("base64");
  const file = join(directory, "config");
  const config = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": "it",
    contexts: [{ name: "it", context: { cluster: "it", user: "it" } }],
    clusters: [{ name: "it", cluster: { ...(withCa && { "certificate-authority-data": ca }), ...cluster } }],
    users: [{ name: "it", user: { token: "t0ken" } }],
  };
  writeFileSync(file, JSON.stringify(config));
  vi.stubEnv("KUBECONFIG", file);
  return HttpKubeClient.fromEnvironment();
}

const serverUrl = (path = ""): string => `https://127.0.0.1:${getPort(server)}${path}`;
const named = { "tls-server-name": "kubernetes.localhost" };
const retail = { apiVersion: "v1", kind: "Namespace", name: "retail" };

/** Returns the object names from one GET and one watch. */
async function getAndWatch(kube: HttpKubeClient): Promise<(string | undefined)[]> {
  const seen: string[] = [];
  const got = await kube.get(retail);
  await kube.watch({ apiVersion: "v1", kind: "Namespace" }, "7", {
    onOpen: () => undefined,
    onEvent: ({ object }) => void seen.push(object.metadata.name),
    signal: new AbortController().signal,
  });
  return [got?.metadata.name, ...seen];
}

describe("kubeconfig handling matches kubectl", () => {
  test("keeps a server's path prefix, as Rancher needs", async () => {
    for (const path of ["/k8s/clusters/c-x", "/k8s/clusters/c-x/"])
      expect(
        await getAndWatch(createClient({ server: serverUrl(path), "insecure-skip-tls-verify": true }, false)),
      ).toEqual(["retail", "retail"]);
    const calls = ["/api/v1/namespaces/retail", "/api/v1/namespaces"];
    const expected = calls.map((path) => `Bearer t0ken /k8s/clusters/c-x${path}`);
    expect(requests).toEqual([...expected, ...expected]);
  });

  test("verifies the certificate against tls-server-name", async () => {
    expect(await getAndWatch(createClient({ server: serverUrl(), ...named }))).toEqual(["retail", "retail"]);
    await expect(getAndWatch(createClient({ server: serverUrl() }))).rejects.toThrow("127.0.0.1");
    await expect(
      getAndWatch(createClient({ server: serverUrl(), "tls-server-name": "other.example" })),
    ).rejects.toThrow("other.example");
  });

  test("accepts any certificate with insecure-skip-tls-verify", async () => {
    expect(
      await getAndWatch(createClient({ server: serverUrl(), "insecure-skip-tls-verify": true }, false)),
    ).toEqual(["retail", "retail"]);
  });

  test("tunnels through proxy-url without revealing the token to the proxy", async () => {
    const url = `http://127.0.0.1:${getPort(proxy)}`;
    const by = { server: serverUrl("/k8s/clusters/c-x"), ...named, "proxy-url": url };
    expect(await getAndWatch(createClient(by))).toEqual(["retail", "retail"]);
    expect(connected).toEqual(Array(2).fill(`127.0.0.1:${getPort(server)}`));
    expect(requests[0]).toBe("Bearer t0ken /k8s/clusters/c-x/api/v1/namespaces/retail");
  });

  test("tunnels through HTTPS_PROXY", async () => {
    // The proxy connects every host name to the local server.
    vi.stubEnv("HTTPS_PROXY", `127.0.0.1:${getPort(proxy)}`);
    expect(await getAndWatch(createClient({ server: "https://kubernetes.localhost" }))).toEqual([
      "retail",
      "retail",
    ]);
    expect(connected).toEqual(Array(2).fill("kubernetes.localhost:443"));
  });
});

describe("HTTPS_PROXY and NO_PROXY", () => {
  const resolveProxy = (server: string, direct?: string) =>
    resolveHttpsProxy(server, {
      HTTPS_PROXY: "bastion:8888",
      ...(direct !== undefined && { no_proxy: direct }),
    });

  test.each([
    ["https://api.example", undefined],
    ["https://api.example", "other.example,.api.example"],
    ["https://10.9.8.7:6443", "10.9.9.0/24,10.0.0.0/16,10.9.8.7:443"],
    ["https://notexample.org", "example.org"],
    ["https://[fd00::1]", "10.0.0.0/8,fd01::/16"],
  ])("uses the proxy for %s with NO_PROXY=%s", (server, direct) =>
    expect(resolveProxy(server, direct)).toBe("http://bastion:8888"),
  );

  test.each([
    ["https://api.example", "*"],
    ["https://api.example", "x, API.example"],
    ["https://api.example:6443", "api.example:6443"],
    ["https://api.k8s.example", ".example"],
    ["https://api.k8s.example", "k8s.example"],
    ["https://10.9.8.7", "10.0.0.0/8"],
    ["https://[fd00::1]", "fd00::/8"],
    ["https://127.0.0.1:6443", undefined],
    ["https://localhost:6443", undefined],
    ["http://api.example", undefined],
  ])("connects directly to %s with NO_PROXY=%s", (server, direct) =>
    expect(resolveProxy(server, direct)).toBeUndefined(),
  );

  test("connects directly if HTTPS_PROXY is not set", () =>
    expect(resolveHttpsProxy("https://api.example", {})).toBeUndefined());
});
