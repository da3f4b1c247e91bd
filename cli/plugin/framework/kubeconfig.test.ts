import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingHttpHeaders, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { CliError } from "./errors";
import { connectWithKubeconfig } from "./kubeconfig";
import { parseCommandLine } from "./commandLine";
import { KUBECTL_PLUGIN_PROGRAM } from "./program";
import { helpCommand } from "../commands/help";

let server: Server;
let folder: string;
let file: string;
let requests: { readonly url: string; readonly headers: IncomingHttpHeaders }[];
const warnings: string[] = [];

beforeEach(async () => {
  requests = [];
  warnings.length = 0;
  server = createServer((request, response) => {
    requests.push({ url: request.url ?? "", headers: request.headers });
    response.setHeader("warning", [
      '299 - "plan: restarts \\"shop-0\\""',
      Buffer.from('299 - "advice: think …"').toString("latin1"),
    ]);
    response.end(Buffer.from(JSON.stringify({ kind: "Thing", metadata: {} })));
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  folder = mkdtempSync(join(tmpdir(), "kubeconfig-"));
  file = join(folder, "config");
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const cluster = (name: string) => ({ name, cluster: { server: `${address}/${name}` } });
  const config = {
    clusters: [cluster("east"), cluster("west")],
    users: [{ name: "ann", user: { token: "secret" } }],
    contexts: [
      { name: "day", context: { cluster: "east", user: "ann", namespace: "retail" } },
      { name: "night", context: { cluster: "west", user: "ann" } },
    ],
    "current-context": "day",
  };
  writeFileSync(file, JSON.stringify(config));
});

afterEach(() => {
  server.close();
  server.closeAllConnections();
  rmSync(folder, { recursive: true });
});

const connect = (...line: readonly string[]) =>
  connectWithKubeconfig(
    parseCommandLine(helpCommand, [`--kubeconfig=${file}`, ...line]).globalFlags,
    {},
    { ...KUBECTL_PLUGIN_PROGRAM, onWarning: (text) => void warnings.push(text) },
  );

test("the connection uses the current context unless flags override it", async () => {
  expect(connect()).toMatchObject({ context: "day", namespace: "retail" });
  expect(connect("--context=night")).toMatchObject({ context: "night", namespace: "default" });
  expect(connect("-n", "other")).toMatchObject({ namespace: "other" });
  await connect().api.read("/version");
  await connect("--cluster=west").api.read("/version");
  expect(requests.map(({ url }) => url)).toEqual(["/east/version", "/west/version"]);
});

test("the connection passes on admission warnings", async () => {
  await connect().api.read("/version");
  expect(warnings).toEqual(['plan: restarts "shop-0"', "advice: think …"]);
});

test("the connection sends no credentials without TLS, like kubectl", async () => {
  await connect("--as=ben").api.read("/version");
  expect(requests.flatMap(({ headers }) => Object.keys(headers))).not.toContain("authorization");
});

test.each([
  [["--context=noon"], "context noon not found in the kubeconfig; available contexts: day, night"],
  [["--cluster=noon"], "cluster noon not found in the kubeconfig; available clusters: east, west"],
  [["--user=noon"], "user noon not found in the kubeconfig; available users: ann"],
  [["--as-group=staff"], "--as-group needs --as"],
  [["--request-timeout=soon"], "--request-timeout: invalid duration"],
])("rejects the connection flags %j", (line, message) => {
  expect(() => connect(...line)).toThrow(CliError);
  expect(() => connect(...line)).toThrow(message);
});
