/** Installing and removing Porpoise must not affect another Pepr module in the same namespace. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseInstallOptions } from "../../cli/install/options";
import { runKubectlWithConfig, startApiServer, type TestApiServer } from "../kit/apiserver/start";
import { readDocCommands } from "../samples/docCommands";
import { buildSampleManifests, formatManifests, runDocumentedCommand } from "./support";

let api: TestApiServer;
const create = (object: object): Promise<string> =>
  runKubectlWithConfig(api.kubeconfig, ["-n", "pepr-system", "create", "-f", "-"], JSON.stringify(object));

beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api?.stop());

/** Runs commands from docs/install.md. */
async function runShell(lines: readonly string[]): Promise<void> {
  expect(lines.length).toBeGreaterThan(0);
  for (const line of lines) await runDocumentedCommand(api, line);
}

/** Like the pods that Pepr generates, this one has no seccomp profile. */
const pod = { containers: [{ name: "server", image: "uds-core", securityContext: { runAsNonRoot: true } }] };
const labels = { app: "pepr-uds-core" };

test("another Pepr module can still create pods after installation, and survives the documented removal", async () => {
  const manifests = buildSampleManifests(parseInstallOptions({ PORPOISE_OPENSHIFT: "true" }));
  const file = join(dirname(api.kubeconfig), "porpoise.yaml");
  writeFileSync(file, formatManifests(manifests));
  await api.kubectl("create", "namespace", "pepr-system");
  await create({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
  await create({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "pepr-uds-core" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  });

  await api.kubectl("apply", "--server-side", "--force-conflicts", "-f", file);
  await runShell(readDocCommands("kubectl").filter((line) => line.includes("pod-security")));
  await create({ apiVersion: "v1", kind: "Pod", metadata: { name: "pepr-uds-core-1" }, spec: pod });

  await runShell(readDocCommands("remove"));
  const kinds =
    "deployments,services,serviceaccounts,roles,rolebindings,networkpolicies,poddisruptionbudgets";
  const left = await api.kubectl(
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
  expect(await api.kubectl("get", "namespace", "pepr-system", "-o", "jsonpath={.status.phase}")).toBe(
    "Active",
  );
});
