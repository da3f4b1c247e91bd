/**
 * Runs the bundled `kubectl porpoise` against a real API server with the permissions of
 * examples/policies/tenant.yaml. Commands show what the tenant may see and list what they omit.
 */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { build } from "esbuild";
import { loadAll } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { API_VERSION } from "../../api/kinds/names";
import { trimKubeClientPlugin } from "../../cli/plugin/trimKubeClient";
import type { KubeObject } from "../../lib/kube/objects";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { TestInstallation } from "../kit/apiserver/installation";
import type { PluginCommandResult } from "../kit/plugin/program";

const TIMEOUT_MS = 150_000;
const namespace = "retail";

let installation: TestInstallation;
let program: string;

beforeAll(async () => {
  installation = await TestInstallation.start(0);
  const { kube, api } = installation;
  program = join(api.directory, "kubectl-porpoise.js");
  const entryPoints = [join(CHECKOUT_ROOT, "cli", "plugin", "main.ts")];
  const plugins = [trimKubeClientPlugin];
  await build({ entryPoints, outfile: program, bundle: true, platform: "node", logLevel: "error", plugins });
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  const policies = readFileSync(join(CHECKOUT_ROOT, "examples", "policies", "tenant.yaml"), "utf8");
  for (const object of loadAll(policies) as KubeObject[]) await kube.apply(object);
  await kube.apply({ apiVersion: API_VERSION, kind: "MySQLCluster", metadata: { name: "shop", namespace } });
  await installation.waitForReadyClusters(1, TIMEOUT_MS);
}, 600_000);

afterAll(() => installation?.stop());

async function runAsTenant(...line: readonly string[]): Promise<PluginCommandResult> {
  const who = ["--as=ann", "--as-group=retail-developers", `--kubeconfig=${installation.api.kubeconfig}`];
  const [verb = "", ...args] = line;
  const run = promisify(execFile)(process.execPath, [
    program,
    verb,
    ...who,
    `--namespace=${namespace}`,
    ...args,
  ]);
  return run.then(
    ({ stdout, stderr }) => ({ out: stdout, err: stderr, code: 0 }),
    (error: { stdout: string; stderr: string; code: number }) => ({
      out: error.stdout,
      err: error.stderr,
      code: error.code,
    }),
  );
}

test("status shows a tenant's cluster and lists what is hidden by missing permissions", async () => {
  const { out, err, code } = await runAsTenant("status", "shop");
  expect([err, code]).toEqual(["", 0]);
  expect(out).toMatch(/^Status +Ready, 3\/3 instances ready/m);
  expect(out).toMatch(/^shop-1 +(primary|replica) +yes/m);
  expect(out).toMatch(/Not shown\n {2}events: you do not have permission to list Events\n$/);
  expect((await runAsTenant("status")).out).toMatch(/^shop +Ready/m);
});

test("status in a forbidden namespace prints a one-line error", async () => {
  const { err, code } = await runAsTenant("status", "shop", "-n", "default");
  expect(err).toMatch(/^error: cannot get MySQLCluster default\/shop: .*forbidden.*\n$/);
  expect(code).toBe(3);
  expect((await runAsTenant("status", "-A")).code).toBe(3);
});

test("version reports forbidden components as unknown", async () => {
  const { out, code } = await runAsTenant("version", "shop");
  expect(out).toMatch(/^Kubernetes +v1\./m);
  expect(out).toMatch(/^controller +unknown: .*forbidden/m);
  expect(out).toMatch(/^ {2}MySQL +9\./m);
  expect(code).toBe(0);
});

test("explain shows admission's response to a value without changing the cluster", async () => {
  const { out } = await runAsTenant("explain", "max_connections=900", "shop");
  expect(out).toMatch(/The change would be accepted:\n {2}plan: online: .*max_connections/);
  expect((await runAsTenant("explain", "max_connections=0", "shop")).out).toMatch(
    /The change would be rejected:\n {2}spec\.config/,
  );
  const ref = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace, name: "shop" };
  const shop = await installation.kube.get<KubeObject & { readonly spec: { readonly config?: object } }>(ref);
  expect(shop?.spec.config).toBeUndefined();
});

test("report lists what it omits because of missing permissions", async () => {
  const file = join(installation.api.directory, "report.tar.gz");
  const { out, code } = await runAsTenant("report", "shop", `--file=${file}`);
  expect(out).toContain("could not read Pods: permission denied");
  expect(code).toBe(0);
});
