/** What the proxies listen on, and which TLS rules and credentials they start with. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { PROXYSQL_ADMIN_LOGIN } from "../../../api/wire/proxy";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../../../test/kit/controller/fakes";
import { buildProxyDeployment } from "./deployment";
import type { ProxySpec } from "./kind";
import { getProxyKind } from "./kinds";

function buildPod(proxy: ProxySpec, spec: MySQLClusterSpec = {}) {
  const certificate = { digest: "", isExternal: true, hasRsaKey: true };
  const input = {
    cluster: buildSampleCluster({ ...spec, proxy }),
    clusterId: "a",
    proxy,
    kind: getProxyKind(proxy),
    certificate,
  };
  const { template } = buildProxyDeployment(input, SAMPLE_CONTROLLER_SETTINGS).spec;
  const script = template.spec.containers.find(({ command }) => command[0] === "sh").command[2];
  return { files: template.metadata.annotations, script };
}

/** Runs the container's script in a directory, with a stand-in for ProxySQL that prints its OpenSSL settings. */
function prepareProxysql(spec: MySQLClusterSpec = {}) {
  const root = mkdtempSync(join(tmpdir(), "proxysql-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const { files, script } = buildPod({ type: "proxysql" }, spec);
  const relocate = (text: string) => text.replace(/\/(run|etc)\/porpoise/g, `${root}/$1`);
  mkdirSync(join(root, "run"));
  writeFileSync(join(root, "proxysql"), '#!/bin/sh\ncat "$OPENSSL_CONF"\n', { mode: 0o755 });
  const env = { PATH: `${root}:${process.env["PATH"]}` };
  return () => {
    const openssl = execFileSync("sh", ["-c", relocate(script)], { env, encoding: "utf8" });
    const [, included] = /^@include "(.*)"$/m.exec(relocate(files[ANNOTATION.proxy]));
    return {
      openssl,
      credentials: readFileSync(included, "utf8"),
      mode: statSync(included).mode & 0o777,
      password: readFileSync(join(root, "run", PROXYSQL_ADMIN_LOGIN.passwordFile), "utf8"),
    };
  };
}

describe("ProxySQL", () => {
  const config = buildPod({ type: "proxysql" }).files[ANNOTATION.proxy];

  test.each([
    ["admin_variables", "mysql_ifaces"],
    ["admin_variables", "pgsql_ifaces"],
    ["pgsql_variables", "interfaces"],
  ])("binds %s.%s to a Unix socket", (group, variable) => {
    expect(config).toMatch(new RegExp(`${group} =\\n\\{[^}]* ${variable}="/run/porpoise/[\\w-]+\\.sock"`));
  });

  test("has no credentials in the pod template", () => expect(config).not.toMatch(/credentials=/));

  test("gets passwords that differ between pods and survive a container restart", () => {
    const start = prepareProxysql();
    const first = start();
    expect(first.password).toMatch(/^[0-9a-f]{48}$/);
    expect(first.credentials).toContain(`admin_credentials="porpoise:${first.password}"`);
    expect(first.credentials).toMatch(/^stats_credentials="stats:[0-9a-f]{48}"$/m);
    expect(first.mode & 0o007).toBe(0);
    expect(start()).toEqual(first);
    expect(prepareProxysql()().password).not.toBe(first.password);
  });

  test.each([
    [{}, "TLSv1.2,TLSv1.3"],
    [{ tls: { minVersion: "1.3" } }, "TLSv1.3"],
  ])("with %j offers only %s", (spec, versions) => {
    expect(prepareProxysql(spec)().openssl).toContain(`Protocol=-ALL,${versions}\n`);
  });
});

test.each([
  [{}, false],
  [{ tls: { required: true, minVersion: "1.3" } }, true],
  [{ config: { "require-secure-transport": "on", tls_version: "TLSv1.3" } }, true],
  [{ config: { require_secure_transport: 0, tls_version: "TLSv1.2,TLSv1.3" } }, false],
])("the proxies take their TLS rules from %j", (spec, isStrict) => {
  const router = buildPod({ type: "router" }, spec);
  expect(router.files[ANNOTATION.router]).toContain(`client_ssl_mode=${isStrict ? "REQUIRED" : "PREFERRED"}`);
  expect(router.script.includes("Protocol=-ALL,TLSv1.3")).toBe(isStrict);
  expect(JSON.parse(buildPod({ type: "proxysql" }, spec).files[ANNOTATION.job]).requiresTls).toBe(isStrict);
});

test.each(["client_ssl_mode", "router_require_enforce"])(
  "Router, which rejects repeated options, gets %s once when proxy.config sets it",
  (option) => {
    const config = `${option} = ${option === "client_ssl_mode" ? "REQUIRED" : 1}`;
    const lines = buildPod({ type: "router", config }).files[ANNOTATION.router].split("\n");
    expect(lines.filter((line) => line.startsWith(option))).toEqual([config]);
  },
);
