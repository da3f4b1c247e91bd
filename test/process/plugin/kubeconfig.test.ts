/**
 * The CLI resolves a kubeconfig as kubectl does. Each case is given to the real kubectl, too: first to
 * `kubectl config view --minify`, then as a request to a local server that reports the credentials it received.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TLSSocket } from "node:tls";
import { promisify } from "node:util";
import { dump } from "js-yaml";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { parseCommandLine } from "../../../cli/plugin/framework/commandLine";
import { CliError } from "../../../cli/plugin/framework/errors";
import { connectWithKubeconfig } from "../../../cli/plugin/framework/kubeconfig";
import { KUBECTL_PLUGIN_PROGRAM } from "../../../cli/plugin/framework/program";
import { resolveKubeconfig } from "../../../cli/plugin/kubeconfig/resolve";
import { helpCommand } from "../../../cli/plugin/commands/help";
import { getSandboxBinaryPath } from "../../../sandbox/binaries";
import { createTestCa } from "../../kit/certificates";
import { buildKubectlPlugin } from "../../kit/plugin/program";

type Files = Record<string, string | Buffer>;
let home: string;
let env: Record<string, string>;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "porpoise-kubeconfig-"));
  env = { HOME: home, PATH: "/usr/bin:/bin" };
});
afterEach(() => rmSync(home, { recursive: true }));

function write(files: Files, list: string): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), content, { mode: 0o700 });
  }
  env["KUBECONFIG"] = list.replace(/[^:]+/g, (name) => join(home, name));
}

async function kubectl(...args: string[]) {
  return JSON.parse((await promisify(execFile)(getSandboxBinaryPath("kubectl"), args, { env })).stdout);
}

const parseFlags = (flags: string[]) => parseCommandLine(helpCommand, flags).globalFlags;

describe("kubectl config view --minify", () => {
  const config = (name: string, mark = name) => ({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server: `https://127.0.0.1/${mark}` } }],
    users: [{ name, user: { token: `secret-${mark}` } }],
    contexts: [{ name, context: { cluster: name, user: name, namespace: mark } }],
    "current-context": name,
  });
  const dev = dump(config("dev"));
  const utf16 = () => Buffer.from(`\ufeff${dev.replaceAll("\n", "\r\n")}`, "utf16le");
  const withClusterField = (field: string, text = dev) => text.replace("server:", `${field}\n      server:`);
  const FILES: Files = {
    dev,
    prod: dump(config("prod")),
    ".kube/config": dump(config("home")),
    "same-names": withClusterField("tls-server-name: other", dump(config("dev", "other"))),
    "no-current": dump({ ...config("dev"), "current-context": "" }),
    "only-current": "current-context: prod",
    "only-context": "current-context: mix\ncontexts: [{name: mix, context: {cluster: prod, user: dev}}]",
    incomplete: "clusters: [{name: a, cluster: {}}]\ncontexts: [{name: b, context: {}}]\nusers: null",
    empty: "",
    comment: "# Nothing yet.\n",
    crlf: dev.replaceAll("\n", "\r\n"),
    "utf8-bom": `\ufeff${dev}`,
    utf16le: utf16(),
    utf16be: utf16().swap16(),
    json: JSON.stringify(config("dev"), null, "\t"),
    concatenated: dump(config("prod")) + dev,
    documents: `---\n${dev}---\n${dump(config("prod"))}`,
    "yaml-1.1": withClusterField("insecure-skip-tls-verify: yes"),
    anchors: `base: &base {tls-server-name: api}\n${withClusterField("<<: *base")}`,
    date: dev.replace("namespace: dev", "namespace: 2026-01-02"),
    "duplicate-name": dump({
      ...config("dev"),
      users: [...config("dev").users, ...config("dev", "b").users],
    }),
    "bad-yaml": dev.replace("token: secret-dev", "token: secret-dev: x"),
    "quoted-boolean": withClusterField('insecure-skip-tls-verify: "false"'),
    "other-kind": "apiVersion: v1\nkind: Secret",
    "plain-text": "secret-dev",
  };
  const SAVED_AS = [
    "crlf",
    "utf8-bom",
    "utf16le",
    "utf16be",
    "json",
    "concatenated",
    "documents",
    "yaml-1.1",
    "anchors",
    "date",
  ];

  test.each<[list: string, flag: string, context: string]>([
    ["dev:prod", "", "dev"],
    ["prod:dev", "", "prod"],
    ["dev:same-names", "", "dev"],
    ["same-names:dev", "", "dev"],
    ["dev:prod:dev", "", "dev"],
    [":missing::dev:", "", "dev"],
    ["empty:comment:incomplete:dev", "", "dev"],
    ["no-current:prod", "", "prod"],
    ["only-current:dev:prod", "", "prod"],
    ["dev:only-context:prod", "--context=mix", "mix"],
    ["dev:prod", "--context=", "dev"],
    ["dev:bad-yaml", "--kubeconfig=HOME/prod", "prod"],
    ["dev", "--kubeconfig=", "dev"],
    ["", "", "home"],
    ...SAVED_AS.map((name): [string, string, string] => [`${name}:prod`, "", "dev"]),
  ])("KUBECONFIG=%s %s selects %s", async (list, flag, context) => {
    write(FILES, list);
    const flags = flag === "" ? [] : [flag.replace("HOME", home)];
    const view = await kubectl("config", "view", "--minify", "--raw", "--output=json", ...flags);
    const target = resolveKubeconfig(parseFlags(flags), env);
    expect([target.context, view["current-context"]]).toEqual([context, context]);
    expect(target.namespace).toBe(view.contexts[0].context.namespace ?? "default");
    expect(target.cluster).toEqual(view.clusters[0].cluster);
    expect(target.user).toEqual(view.users[0].user);
  });

  test.each([
    ["missing", "no kubeconfig found"],
    ["no-current", "has no current context"],
    ["only-current:dev", "context prod is not in the kubeconfig"],
    ["only-context:dev", "no server for cluster prod"],
    ["duplicate-name:prod", 'two users are named "dev"'],
    ["bad-yaml:prod", "bad-yaml: invalid YAML at line 10"],
    ["quoted-boolean", "clusters[0].cluster.insecure-skip-tls-verify must be a boolean"],
    ["other-kind:prod", "kind must be Config"],
    ["plain-text:prod", "the document must be a map"],
    [".kube:prod", "EISDIR"],
  ])("KUBECONFIG=%s is refused: %s", async (list, message) => {
    write(FILES, list);
    await expect(kubectl("config", "view", "--minify", "--output=json")).rejects.toMatchObject({ code: 1 });
    const resolve = () => resolveKubeconfig(parseFlags([]), env);
    expect(resolve).toThrow(CliError);
    expect(resolve).toThrow(message);
    expect(resolve).not.toThrow("secret-");
  });
});

describe("requests", () => {
  const apiVersion = "client.authentication.k8s.io/v1";
  const exec = { apiVersion, command: "./login", interactiveMode: "IfAvailable" };
  const printCredential = (status: object) =>
    `cat <<END\n${JSON.stringify({ apiVersion, kind: "ExecCredential", status })}\nEND\n`;
  const RECORD = '#!/bin/sh\nprintf "%s\\n" "$KUBERNETES_EXEC_INFO" >> "$HOME/calls"\n';
  const readCalls = () =>
    readFileSync(join(home, "calls"), "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
  let server: Server;
  let files: Files;
  let lastAuthorization: string | undefined;

  beforeAll(async () => {
    const authority = await createTestCa();
    const { certificate: cert, key } = await authority.issue(["ann"], ["127.0.0.1"]);
    files = {
      "clusters/ca.crt": authority.certificate,
      "users/tls.crt": cert,
      "users/tls.key": key,
      "users/token": "from-file\n",
      "users/login": RECORD + printCredential({ token: "from-plugin$1$SUFFIX" }),
      "users/certificate": RECORD + printCredential({ clientCertificateData: cert, clientKeyData: key }),
      "users/expired":
        RECORD + printCredential({ token: "old", expirationTimestamp: "2020-01-01T00:00:00Z" }),
      "users/prompt": `${RECORD}echo "Enter the code:" >&2\nread code\n${printCredential({ token: "$code" })}`,
    };
    const tls = { cert, key, ca: authority.certificate, requestCert: true, rejectUnauthorized: false };
    server = createServer(tls, ({ url, headers, socket }, response) => {
      const identity = Object.entries(headers).filter(([name]) => /^(authorization|impersonate-)/.test(name));
      lastAuthorization = headers.authorization;
      response.statusCode = url === "/unauthorized" ? 401 : 200;
      response.end(
        JSON.stringify({ ...Object.fromEntries(identity), certificate: (socket as TLSSocket).authorized }),
      );
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
  });
  afterAll(() => {
    server.close();
    server.closeAllConnections();
  });

  /** The cluster and the user are in different directories, and each has paths relative to its own. */
  function configure(user: object): void {
    const cluster = {
      server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      "certificate-authority": "ca.crt",
      extensions: [{ name: "client.authentication.k8s.io/exec", extension: { audience: "api", version: 2 } }],
    };
    const configs = {
      context: "current-context: dev\ncontexts: [{name: dev, context: {cluster: local, user: ann}}]",
      "clusters/config": dump({ clusters: [{ name: "local", cluster }] }),
      "users/config": dump({
        users: [
          { name: "ann", user },
          { name: "ben", user: { token: "ben" } },
        ],
      }),
    };
    write({ ...files, ...configs }, Object.keys(configs).join(":"));
  }

  const connect = (flags: string[] = [], log: string[] = []) =>
    connectWithKubeconfig(parseFlags(flags), env, {
      ...KUBECTL_PLUGIN_PROGRAM,
      onWarning: (line) => void log.push(line),
    }).api;

  const certificate = { "client-certificate": "tls.crt", "client-key": "../users/tls.key" };
  const impersonation = {
    token: "t",
    as: "eve",
    "as-uid": "7",
    "as-groups": ["a", "b"],
    "as-user-extra": { "example.com/why": ["test"] },
  };

  test.each<[string, object, string[]]>([
    ["a token", { token: "t" }, []],
    ["a token file", { tokenFile: "token" }, []],
    ["a token and a token file", { token: "t", tokenFile: "token" }, []],
    ["a token and a missing token file", { token: "t", tokenFile: "missing" }, []],
    ["a client certificate", certificate, []],
    ["a password", { username: "ann", password: "p" }, []],
    ["--user", certificate, ["--user=ben"]],
    ["impersonation", impersonation, []],
    ["--as and --as-group", impersonation, ["--as=joe", "--as-group=c"]],
    ["a plugin's token", { exec: { ...exec, args: ["-a"], env: [{ name: "SUFFIX", value: "-b" }] } }, []],
    ["a plugin's certificate", { exec: { ...exec, command: "./certificate" } }, []],
    ["a token and a plugin", { token: "t", exec }, []],
    ["a certificate and a plugin", { ...certificate, exec }, []],
  ])("carry the same identity as kubectl's with %s", async (_, user, flags) => {
    configure(user);
    expect(await connect(flags).read("/identity")).toEqual(await kubectl("get", "--raw=/identity", ...flags));
  });

  test("a plugin receives the same KUBERNETES_EXEC_INFO as from kubectl", async () => {
    configure({ exec: { ...exec, interactiveMode: "Never", provideClusterInfo: true } });
    await connect().read("/identity");
    await kubectl("get", "--raw=/identity");
    const [ours, theirs] = readCalls();
    expect(ours).toEqual(theirs);
  });

  test("a plugin runs once for concurrent and later requests, and again after a 401", async () => {
    configure({ exec });
    const api = connect();
    await Promise.all([1, 2, 3, 4].map(() => api.read("/identity")));
    await expect(api.read("/unauthorized")).rejects.toMatchObject({ status: 401 });
    expect(readCalls()).toHaveLength(1);
    await api.read("/identity");
    expect(readCalls()).toHaveLength(2);
  });

  test("a plugin runs again when its credential has expired", async () => {
    configure({ exec: { ...exec, command: "./expired" } });
    const api = connect();
    await api.read("/identity");
    await api.read("/identity");
    expect(readCalls()).toHaveLength(2);
  });

  test.each([
    [{ command: "./missing", installHint: "Install it first." }, /could not be started.*Install it first\.$/],
    [{ command: "false" }, /false failed with exit code 1$/],
    [{ command: "echo", args: ["secret"] }, /^(?!.*secret).*printed no ExecCredential/],
    [{ interactiveMode: "Always" }, /standard input is not a terminal$/],
  ])("a failing plugin is reported: %j", async (change, message) => {
    configure({ exec: { ...exec, ...change } });
    await expect(connect().read("/identity")).rejects.toThrow(message);
  });

  test("a plugin can prompt at the terminal", async () => {
    configure({ exec: { ...exec, command: "./prompt", interactiveMode: "Always" } });
    const command = `"${await buildKubectlPlugin()}/kubectl-porpoise" users`;
    const terminal = spawn("script", ["-qec", command, "/dev/null"], { env, timeout: 120_000 });
    let screen = "";
    terminal.stdout.on("data", (text) => {
      screen += text;
      if (/Enter the code:\s*$/.test(screen)) terminal.stdin.write("4711\n");
    });
    await once(terminal, "close");
    expect(lastAuthorization, screen).toBe("Bearer 4711");
    expect(readCalls()).toMatchObject([{ spec: { interactive: true } }]);
  });

  test("-v logs the context and each request, but no credential", async () => {
    configure({ token: "secret" });
    const log: string[] = [];
    await connect(["-v=9"], log).read("/identity");
    expect(log.join("\n")).toMatch(/Using context dev, server https:.*GET \/identity: 200 in \d+ ms$/s);
    expect(log.join("\n")).not.toContain("secret");
  });
});
