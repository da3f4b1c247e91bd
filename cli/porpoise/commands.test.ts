import { expect, test } from "vitest";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { COMPONENT_IMAGES } from "../../api/mysql/images";
import { toObjectRef, type KubeObject } from "../../lib/kube/objects";
import { parseInstallOptions } from "../install/options";
import { POD_ENV } from "../../api/wire/paths";
import {
  APP_VERSION_LABEL,
  isWebhookConfiguration,
  type InstallOptions,
  type KubernetesManifest,
} from "../install/manifest";
import { buildInstallManifests } from "../install/buildManifests";
import { FakeCliKubeApi, CliTestHarness } from "../../test/kit/plugin/cliHarness";
import { readSamplePeprBuild } from "../../test/samples/peprBuild";
import { INSTALL_FLAGS, flagToEnvVariable } from "./settings";
import { INSTALLER_PROGRAM, buildInstallerCommands } from "./commands";

const manifestsFor = (options: InstallOptions): KubernetesManifest[] =>
  buildInstallManifests({
    generated: readSamplePeprBuild(),
    crds: [],
    revision: "",
    options,
    rbac: { rbac: [], rbacAdmission: [] },
  });

/** A fake API server in which Deployments are available and webhooks have a CA bundle immediately. */
class InstantRolloutApi extends FakeCliKubeApi {
  override async apply<T extends KubeObject>(object: T): Promise<T> {
    const status = { observedGeneration: 9, updatedReplicas: 2, availableReplicas: 2, replicas: 2 };
    if (object.kind === "Deployment") {
      const metadata = { ...object.metadata, generation: 1 };
      return super.apply({ ...object, metadata, status });
    }
    if (!isWebhookConfiguration(object)) return super.apply(object);
    const webhooks = [{ clientConfig: { caBundle: "CA" } }];
    return super.apply({ ...object, webhooks });
  }

  override async dryRunCreate<T extends KubeObject>(object: T): Promise<T> {
    const labels = { "porpoise.dev/cluster": object.metadata.name };
    return { ...object, metadata: { ...object.metadata, labels } };
  }
}

class Administrator extends CliTestHarness {
  override readonly api = new InstantRolloutApi();
  constructor(version = "0.2.0") {
    super(INSTALLER_PROGRAM, buildInstallerCommands({ version, buildManifests: manifestsFor }));
  }
}

test("install can be repeated, and uninstall removes everything except Pepr's CRD", async () => {
  const ann = new Administrator();
  const first = await ann.runCommand("install");
  expect(first).toMatchObject({ code: 0, err: "" });
  expect(first.out).toMatch(/^context test: installing Porpoise .*\n/);
  expect(first.out.trimEnd().split("\n").at(-1)).toMatch(
    /^Porpoise is installed. Next, apply a MySQLCluster/,
  );
  expect((await ann.runCommand("install")).out).toContain("is already installed");
  expect((await ann.runCommand("doctor")).out).toBe(
    "The admission webhooks are working: a test MySQLCluster passed a dry run\n",
  );
  expect((await ann.runCommand("uninstall", "--dry-run")).out).toContain("To remove: the operator");
  expect((await ann.runCommand("uninstall", "--yes")).out).toContain("Porpoise was uninstalled");
  const left = [...ann.api.objects.values()].filter(({ kind }) => kind !== "SelfSubjectAccessReview");
  expect(left.map(({ kind, metadata }) => `${kind} ${metadata.name}`)).toEqual([
    "CustomResourceDefinition peprstores.pepr.dev",
  ]);
});

test("uninstall at a terminal names the context, and removes nothing until it is confirmed", async () => {
  const ann = new Administrator();
  await ann.runCommand("install");
  ann.isAtTerminal = true;
  ann.promptReplies = ["no", "uninstall"];
  const installed = ann.api.objects.size;
  expect((await ann.runCommand("uninstall", "--context=live")).code).toBe(1);
  expect(ann.prompts).toEqual([expect.stringMatching(/context live\nType uninstall/)]);
  expect(ann.api.objects.size).toBe(installed);
  expect((await ann.runCommand("uninstall")).out).toContain("Porpoise was uninstalled");
});

test.each(["uninstall", "install", "upgrade"])(
  "without a terminal, the %s command of an older release changes nothing until it gets --yes",
  async (command) => {
    const ann = new Administrator();
    await ann.runCommand("install");
    for (const deployment of ann.api.all("Deployment"))
      await ann.api.patch(toObjectRef(deployment), {
        metadata: { labels: { [APP_VERSION_LABEL]: "99.0.0" } },
      });
    ann.api.requests.length = 0;
    const refused = await ann.runCommand(command);
    expect(refused).toMatchObject({ code: 2, err: expect.stringContaining("pass --yes") });
    expect(ann.api.requests.filter((request) => /^(patch|delete) /.test(request))).toEqual([]);
    expect((await ann.runCommand(command, "--yes")).code).toBe(0);
  },
);

test("every command accepts --yes", async () => {
  for (const { name } of buildInstallerCommands({ version: "", buildManifests: manifestsFor }))
    expect((await new Administrator().runCommand(name, "--yes", "--help")).code, name).toBe(0);
});

test("install --dry-run prints the manifests for the flags and environment without contacting the API server", async () => {
  const ann = new Administrator();
  ann.environment["PORPOISE_IMAGE"] = "r/porpoise:1";
  const { out } = await ann.runCommand("install", "--dry-run", "--namespaces=retail", "-o", "json");
  const { items } = JSON.parse(out) as { items: KubernetesManifest[] };
  const environment = { PORPOISE_IMAGE: "r/porpoise:1", PORPOISE_NAMESPACES: "retail" };
  expect(items).toEqual(JSON.parse(JSON.stringify(manifestsFor(parseInstallOptions(environment)))));
  expect((await ann.runCommand("install", "--dry-run")).out).toContain("kind: Deployment");
  expect(ann.api.requests).toEqual([]);
});

test.each([
  [["upgrade"], 'Porpoise is not installed in this Kubernetes cluster; run "porpoise install"', 4],
  [["install", "--webhook-port=80"], "--webhook-port (PORPOISE_WEBHOOK_PORT): must be a port from 1024", 2],
  [["install", "-n", "retail"], "install does not accept -n or -A", 2],
  [["install", "--namespaces=nowhere"], "namespace nowhere does not exist", 1],
  [["instal"], "did you mean install?", 2],
])("porpoise rejects %j", async (line, message, code) => {
  const answer = await new Administrator().runCommand(...line);
  expect(answer.err).toContain(message);
  expect(answer.code).toBe(code);
});

/** Installs Porpoise beside one MySQL pod of 0.6.0, which has no annotation, and two of later releases. */
async function installWithOlderPod(): Promise<Administrator> {
  const ann = new Administrator();
  await ann.runCommand("install");
  const labels = { [LABEL.managedBy]: "porpoise", [LABEL.component]: "instance", [LABEL.cluster]: "shop" };
  const spec = { containers: [{ name: "mysql", env: [{ name: POD_ENV.instance }] }] };
  for (const [index, release] of [undefined, "0.7.0", "0.10.0"].entries()) {
    const annotations = release === undefined ? undefined : { [ANNOTATION.release]: release };
    const metadata = { name: `shop-${index}-0`, namespace: "retail", labels, annotations };
    ann.api.put({ apiVersion: "v1", kind: "Pod", metadata, spec });
  }
  return ann;
}

test.each(["upgrade", "install"])(
  "%s lists the pods from before 0.7.0 and changes nothing",
  async (command) => {
    const ann = await installWithOlderPod();
    for (const deployment of ann.api.all("Deployment"))
      ann.api.put({
        ...deployment,
        metadata: { ...deployment.metadata, labels: { [APP_VERSION_LABEL]: "0.6.0" } },
      });
    const stored = () =>
      [...ann.api.objects.values()].filter(({ kind }) => kind !== "SelfSubjectAccessReview");
    const before = structuredClone(stored());
    const { err, code } = await ann.runCommand(command);
    expect(err).toContain("retail/shop-0-0 of cluster shop");
    expect(err).not.toMatch(/shop-[12]-0/);
    expect([code, stored()]).toEqual([1, before]);
  },
);

test("install repairs an installation of the same release despite older pods", async () => {
  const ann = await installWithOlderPod();
  expect(await ann.runCommand("install")).toMatchObject({ code: 0, err: "" });
});

test("install reports missing permissions before it changes anything", async () => {
  const ann = new Administrator();
  ann.api.create = async (object) => ({ ...object, status: { allowed: false } });
  const { err, code } = await ann.runCommand("install");
  expect(err).toContain(
    "does not have permission to create customresourcedefinitions, mutatingwebhookconfigurations, clusterrolebindings",
  );
  expect([code, ann.api.calls]).toEqual([3, []]);
});

/** Simulates a cluster that is Ready immediately and whose client pods keep writing. */
function simulateQuickstart(ann: Administrator, memory = "4Gi"): void {
  const { api } = ann;
  const node = {
    status: {
      nodeInfo: { operatingSystem: "linux", architecture: "amd64" },
      allocatable: { cpu: "2", memory },
    },
  };
  api.responsesByPath.set("/apis", {});
  api.responsesByPath.set("/version", { gitVersion: "v1.33.1" });
  api.put({ apiVersion: "v1", kind: "Node", metadata: { name: "a" }, ...node });
  const annotations = { "storageclass.kubernetes.io/is-default-class": "true" };
  api.put({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "fast", annotations } });
  const pod = {
    spec: { containers: [{ name: "mysql", image: "mysql:9.7" }] },
    status: { podIP: "10.0.0.1" },
  };
  const labels = { [LABEL.cluster]: "shop", [LABEL.component]: "instance" };
  const metadata = { name: "shop-0-0", namespace: "porpoise-quickstart", labels };
  api.put({ apiVersion: "v1", kind: "Pod", metadata, ...pod });
  const rows: string[] = [];
  let term = 1;
  const advance = (): void => {
    rows.push(...Array.from({ length: 20 }, (_, at) => `${ann.nowMs + at} 17 ${rows.length + at}`));
    api.logs.set("quickstart-writers/clients", rows);
    api.logs.set("quickstart-readers/clients", ["@shop-0", ...rows.map((row) => row.replace(/^\d+ /, ""))]);
    const cluster = api.find<KubeObject>("MySQLCluster porpoise-quickstart/shop");
    const status = { phase: "Ready", ready: "3/3", primary: `shop-${term % 3}`, term: term++ };
    if (cluster) api.put({ ...cluster, status } as KubeObject);
    const readers = api.find<KubeObject>("Pod porpoise-quickstart/quickstart-readers");
    if (readers) api.put({ ...readers, status: { phase: "Succeeded" } } as KubeObject);
  };
  ann.onSleep = advance;
}

test("quickstart installs Porpoise, creates a cluster, fails over twice and finds every row", async () => {
  const ann = new Administrator();
  simulateQuickstart(ann);
  const { out, err, code } = await ann.runCommand("quickstart");
  expect(out).toContain(
    "context test: Kubernetes v1.33.1, 1 node, StorageClass fast. Using namespace pepr-system",
  );
  expect(out).toMatch(/The first write was acknowledged \d+ s after the start/);
  expect(out).toMatch(/Killed mysqld on the primary: shop-\d -> shop-\d, \d+ ms of write downtime/);
  expect(out).toMatch(/No data was lost: all \d+ acknowledged rows were found on 1 of 1 instances/);
  expect([code, err]).toEqual([0, expect.not.stringContaining("error")]);
  expect(ann.executedCommands.at(-1)?.slice(0, 5)).toEqual([
    "kubectl",
    "--context=test",
    "-n",
    "porpoise-quickstart",
    "exec",
  ]);
  expect(ann.api.find("Pod porpoise-quickstart/quickstart-writers")).toBeUndefined();
});

test("quickstart changes nothing if a preflight check fails", async () => {
  const ann = new Administrator();
  simulateQuickstart(ann);
  ann.api.objects.delete("StorageClass fast");
  const { err, code } = await ann.runCommand("quickstart");
  expect(err).toContain("no StorageClass");
  expect([code, ann.api.calls]).toEqual([1, []]);
});

test.each([
  ["security.openshift.io", true],
  ["apps", false],
])("quickstart with the API group %s creates the OpenShift RoleBinding: %s", async (name, isCreated) => {
  const ann = new Administrator();
  simulateQuickstart(ann);
  ann.api.responsesByPath.set("/apis", { groups: [{ name }] });
  expect((await ann.runCommand("quickstart")).code).toBe(0);
  expect(ann.api.objects.has("RoleBinding porpoise-quickstart/pepr-porpoise-openshift")).toBe(isCreated);
});

test("quickstart refuses a node that is too small, unless --skip-capacity-check is given", async () => {
  const ann = new Administrator();
  simulateQuickstart(ann, "1Gi");
  const { err, code } = await ann.runCommand("quickstart");
  expect(err).toContain("Node a has 2000m CPU and 1024Mi of memory free");
  expect([code, ann.api.calls]).toEqual([1, []]);
  expect((await ann.runCommand("quickstart", "--skip-capacity-check")).code).toBe(0);
});

test("quickstart runs without a schedulable node if --skip-capacity-check is given", async () => {
  const ann = new Administrator();
  simulateQuickstart(ann);
  ann.api.objects.delete("Node a");
  expect((await ann.runCommand("quickstart")).err).toMatch(/No node is schedulable.*--skip-capacity-check/);
  expect((await ann.runCommand("quickstart", "--skip-capacity-check")).code).toBe(0);
});

test("every image of an installation has a flag", () => {
  const variables = Object.keys(INSTALL_FLAGS).map(flagToEnvVariable);
  for (const { envVariable } of Object.values(COMPONENT_IMAGES)) expect(variables).toContain(envVariable);
});
