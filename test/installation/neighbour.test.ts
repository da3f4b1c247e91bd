/** Installing and removing Porpoise must not affect another Pepr module in the same namespace. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { dump } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import config from "../../package.json";
import { binaryOf } from "../../sandbox/build";
import { run } from "../../sandbox/run";
import { readCrds } from "../../scripts/build";
import { readOptions } from "../../scripts/install/options";
import { installManifests } from "../../scripts/manifests";
import { kubectl, startApiServer, type ApiServer } from "../../testkit/apiserver/start";
import { commandsOf } from "../samples/page";
import { generatedSample } from "../samples/peprBuild";

let api: ApiServer;
const ask = (...args: string[]): Promise<string> => kubectl(api.kubeconfig, args);
const create = (object: object): Promise<string> =>
  kubectl(api.kubeconfig, ["-n", "pepr-system", "create", "-f", "-"], JSON.stringify(object));

beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api?.stop());

/** Runs commands from docs/install.md. */
async function type(lines: readonly string[]): Promise<void> {
  expect(lines.length).toBeGreaterThan(0);
  const home = dirname(api.kubeconfig);
  const path = `${dirname(binaryOf("kubectl"))}:${process.env["PATH"] ?? ""}`;
  for (const line of lines)
    await run("bash", ["--norc", "-euo", "pipefail", "-c", line], {
      env: { HOME: home, KUBECONFIG: api.kubeconfig, PATH: path },
    });
}

/** Like the pods that Pepr generates, this one has no seccomp profile. */
const pod = {
  containers: [{ name: "server", image: "uds-core", securityContext: { runAsNonRoot: true } }],
};
const labels = { app: "pepr-uds-core" };

test("another Pepr module can still create pods after installation, and survives the documented removal", async () => {
  const manifests = installManifests({
    generated: generatedSample(),
    crds: readCrds(),
    rbac: config.pepr,
    revision: "of a test",
    options: readOptions({ PORPOISE_OPENSHIFT: "true" }),
  });
  const file = join(dirname(api.kubeconfig), "porpoise.yaml");
  writeFileSync(file, manifests.map((manifest) => dump(manifest, { noRefs: true })).join("---\n"));
  await ask("create", "namespace", "pepr-system");
  await create({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
  await create({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "pepr-uds-core" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  });

  await ask("apply", "--server-side", "--force-conflicts", "-f", file);
  await type(commandsOf("kubectl").filter((line) => line.includes("pod-security")));
  await create({ apiVersion: "v1", kind: "Pod", metadata: { name: "pepr-uds-core-1" }, spec: pod });

  await type(commandsOf("remove"));
  const kinds =
    "deployments,services,serviceaccounts,roles,rolebindings,networkpolicies,poddisruptionbudgets";
  const left = await ask("-n", "pepr-system", "get", `${kinds},resourcequotas,secrets,pods`, "-o", "name");
  expect(left.trim().split("\n").sort()).toEqual([
    "deployment.apps/pepr-uds-core",
    "pod/pepr-uds-core-1",
    "serviceaccount/default",
  ]);
  expect(await ask("get", "namespace", "pepr-system", "-o", "jsonpath={.status.phase}")).toBe("Active");
});
