/**
 * Installs the chart archive of a release with Helm 3 and 4, on a real API server without nodes. The archive comes
 * from a chart repository, as it would in a catalogue such as Rancher's or KubeSphere's.
 */
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import config from "../../package.json";
import { parseInstallOptions } from "../../cli/install/options";
import { getSandboxBinaryPath } from "../../sandbox/binaries";
import { readCrds } from "../../scripts/build";
import { writeHelmChart } from "../../scripts/chart";
import { runHostCommand } from "../../scripts/lib/run";
import { writeChartArchive } from "../../scripts/release/chartArchive";
import { getReleaseFileNames } from "../../scripts/release/check";
import { startApiServer, type TestApiServer } from "../kit/apiserver/start";
import { installHelm } from "../kit/gitOps/installHelm";
import { readDocCommands } from "../samples/docCommands";
import { buildSampleManifestsWithBundle, formatManifests } from "./support";

const IMAGE = "registry.example/porpoise:7";

describe.each([3, 4] as const)("the release's chart archive with Helm %i", (major) => {
  let api: TestApiServer;
  let helm: string;
  const repository = createServer(({ url = "" }, response) =>
    response.end(readFileSync(join(api.directory, "dist", basename(url)))),
  );

  const runShell = (line: string): Promise<string> =>
    runHostCommand("bash", ["--norc", "-euo", "pipefail", "-c", line], {
      cwd: api.directory,
      env: {
        HOME: api.directory,
        KUBECONFIG: api.kubeconfig,
        PORPOISE_IMAGE: IMAGE,
        PATH: [dirname(helm), dirname(getSandboxBinaryPath("kubectl")), process.env["PATH"]].join(":"),
      },
      timeoutMs: 300_000,
    });

  /** Returns the Helm command of a block in docs/install.md. It does not wait, because no pod can start here. */
  const readHelmCommand = (mark: string): string =>
    (readDocCommands(mark).find((line) => line.startsWith("helm ")) ?? "")
      .replace("dist/porpoise-chart", "catalogue/porpoise")
      .replace(" --wait", "");

  const readOperatorImages = async (): Promise<string[]> =>
    (await runShell("kubectl -n pepr-system get deployments -o jsonpath={..containers[0].image}")).split(" ");

  beforeAll(async () => {
    helm = await installHelm(major);
    api = await startApiServer();
    const [dist, chart] = [join(api.directory, "dist"), join(api.directory, "chart")];
    const files = getReleaseFileNames(config.version);
    mkdirSync(dist);
    writeHelmChart(chart, buildSampleManifestsWithBundle, config);
    writeChartArchive(chart, join(dist, files.chart));
    const manifests = buildSampleManifestsWithBundle(parseInstallOptions({}));
    writeFileSync(join(dist, files.manifest), formatManifests(manifests));
    await once(repository.listen(0, "127.0.0.1"), "listening");
    const { port } = repository.address() as AddressInfo;
    await runShell(`helm repo index dist && helm repo add catalogue http://127.0.0.1:${port}`);
  }, 900_000);

  afterAll(async () => {
    repository.close();
    await api?.stop();
  });

  test("asks for the code ConfigMaps or an image, and installs nothing without them", async () => {
    await expect(
      runShell("helm install porpoise catalogue/porpoise --namespace pepr-system --create-namespace"),
    ).rejects.toThrow("apply the ConfigMaps of this release first");
    expect(await runShell("kubectl get crd,deployments -A -o name")).toBe("");
  });

  test("installs with an image and Rancher's global values, over an earlier installation's CRD", async () => {
    const earlier = readFileSync(join(__dirname, "../../crds/mysqluser.yaml"), "utf8");
    writeFileSync(
      join(api.directory, "earlier.yaml"),
      earlier.replace("observedGeneration: -1", "observedGeneration: -2"),
    );
    await runShell("kubectl apply --server-side -f earlier.yaml");
    const install = `${readHelmCommand("helm")} --set global.cattle.clusterId=local`;
    if (major === 4) await expect(runShell(install)).rejects.toThrow('with "kubectl"');
    await runShell(major === 4 ? `${install} --force-conflicts` : install);
    expect(await readOperatorImages()).toEqual([IMAGE, IMAGE]);
    expect(await runShell("kubectl get crd mysqlusers.porpoise.dev -o yaml")).toContain(
      "observedGeneration: -1",
    );
  });

  test("upgrades to the code ConfigMaps of the release's manifest, and keeps the controller's caBundle", async () => {
    const webhooks = "validatingwebhookconfiguration pepr-porpoise";
    const patch = [{ op: "add", path: "/webhooks/0/clientConfig/caBundle", value: "T1dO" }];
    await runShell(
      `kubectl patch ${webhooks} --field-manager=porpoise --type=json -p '${JSON.stringify(patch)}'`,
    );
    for (const line of readDocCommands("programs").filter((one) => one.startsWith("kubectl ")))
      await runShell(line);
    await runShell(`${readHelmCommand("programs")} --reset-values`);
    expect(await readOperatorImages()).toEqual(Array(2).fill("docker.io/library/node:24-slim"));
    expect(await runShell(`kubectl get ${webhooks} -o jsonpath={..caBundle}`)).toBe("T1dO");
  });

  test("uninstalls the operator and keeps the CRDs", async () => {
    await runShell("helm uninstall porpoise --namespace pepr-system");
    expect(await runShell("kubectl get deployments,validatingwebhookconfigurations -A -o name")).toBe("");
    const crds = await runShell("kubectl get crd -o name");
    for (const { metadata } of readCrds()) expect(crds).toContain(metadata.name);
  });
});
