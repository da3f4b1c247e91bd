/** Installing and removing Porpoise must not affect another Pepr module in the same namespace. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { dump } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import config from "../../package.json";
import { getSandboxBinaryPath } from "../../sandbox/binaries";
import { runHostCommand } from "../../scripts/lib/run";
import { readCrds } from "../../scripts/build";
import { parseInstallOptions } from "../../cli/install/options";
import { buildInstallManifests } from "../../cli/install/buildManifests";
import { runKubectlWithConfig, startApiServer, type TestApiServer } from "../kit/apiserver/start";
import { readDocCommands } from "../samples/docCommands";
import { readSamplePeprBuild } from "../samples/peprBuild";

let api: TestApiServer;
const runKubectl = (...args: string[]): Promise<string> => runKubectlWithConfig(api.kubeconfig, args);
const create = (object: object): Promise<string> =>
  runKubectlWithConfig(api.kubeconfig, ["-n", "pepr-system", "create", "-f", "-"], JSON.stringify(object));

beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api?.stop());

/** Runs commands from docs/install.md. */
async function runShell(lines: readonly string[]): Promise<void> {
  expect(lines.length).toBeGreaterThan(0);
  const home = dirname(api.kubeconfig);
  const path = `${dirname(getSandboxBinaryPath("kubectl"))}:${process.env["PATH"] ?? ""}`;
  for (const line of lines)
    await runHostCommand("bash", ["--norc", "-euo", "pipefail", "-c", line], {
      env: { HOME: home, KUBECONFIG: api.kubeconfig, PATH: path },
    });
}

/** Like the pods that Pepr generates, this one has no seccomp profile. */
const pod = {
  containers: [{ name: "server", image: "uds-core", securityContext: { runAsNonRoot: true } }],
};
const labels = { app: "pepr-uds-core" };

test("another Pepr module can still create pods after installation, and survives the documented removal", async () => {
  const manifests = buildInstallManifests({
    generated: readSamplePeprBuild(),
    crds: readCrds(),
    rbac: config.pepr,
    revision: "of a test",
    options: parseInstallOptions({ PORPOISE_OPENSHIFT: "true" }),
  });
  const file = join(dirname(api.kubeconfig), "porpoise.yaml");
  writeFileSync(file, manifests.map((manifest) => dump(manifest, { noRefs: true })).join("---\n"));
  await runKubectl("create", "namespace", "pepr-system");
  await create({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
  await create({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "pepr-uds-core" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  });

  await runKubectl("apply", "--server-side", "--force-conflicts", "-f", file);
  await runShell(readDocCommands("kubectl").filter((line) => line.includes("pod-security")));
  await create({ apiVersion: "v1", kind: "Pod", metadata: { name: "pepr-uds-core-1" }, spec: pod });

  await runShell(readDocCommands("remove"));
  const kinds =
    "deployments,services,serviceaccounts,roles,rolebindings,networkpolicies,poddisruptionbudgets";
  const left = await runKubectl(
    "-n",
    "pepr-system",
    "get",
    `${kinds},resourcequotas,secrets,pods`,
    "-o",
    "name",
  );
  expect(left.trim().split("\n").sort()).toEqual([
    "deployment.apps/pepr-uds-core",
    "pod/pepr-uds-core-1",
    "serviceaccount/default",
  ]);
  expect(await runKubectl("get", "namespace", "pepr-system", "-o", "jsonpath={.status.phase}")).toBe(
    "Active",
  );
});
