/** A real API server and the admission webhooks must accept the resources that `kubectl porpoise` creates. */
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  createKubeClientFromFile,
  installCrds,
  runKubectlWithConfig,
  startApiServer,
  type TestApiServer,
} from "../../../kit/apiserver/start";
import { startOperatorProcesses, type OperatorProcesses } from "../../../kit/apiserver/module";
import {
  PLUGIN_ACTION_COMMAND_LINES,
  PLUGIN_ACTION_CLUSTER_SPEC,
  buildSucceededBackup,
  SAMPLE_WEB_USER,
} from "../../../kit/plugin/sampleActions";
import { createPluginCommandRunner, type PluginCommandRunner } from "../../../kit/plugin/program";
import { toObjectRef, type KubeObject } from "../../../../lib/kube/objects";
import { getSandboxBinaryPath } from "../../../../sandbox/binaries";

let api: TestApiServer;
let porpoise: OperatorProcesses;
let runCommand: PluginCommandRunner;

beforeAll(async () => {
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true });
  runCommand = await createPluginCommandRunner({
    kubeconfig: api.kubeconfig,
    kubectl: getSandboxBinaryPath("kubectl"),
  });
  await runKubectlWithConfig(api.kubeconfig, ["create", "namespace", "retail"]);
  await prepare();
}, 400_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

/** Creates a cluster with the status that the controller reports when it is healthy. */
async function prepare(): Promise<void> {
  const kube = createKubeClientFromFile(api.kubeconfig);
  const store = async (object: KubeObject & { readonly status?: object }): Promise<void> => {
    await kube.create(object);
    if (object.status) await kube.patchStatus(toObjectRef(object), object.status);
  };
  const now = Date.now();
  const ago = (days: number): string => new Date(now - days * 86_400_000).toISOString();
  const members = [0, 1, 2].map((ordinal) => ({
    name: `shop-${ordinal}`,
    role: ordinal === 1 ? "primary" : "replica",
    ready: true,
    lag: "0ms",
  }));
  await store({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLCluster",
    metadata: { name: "shop", namespace: "retail" },
    spec: PLUGIN_ACTION_CLUSTER_SPEC,
    status: {
      phase: "Ready",
      primary: "shop-1",
      ready: "3/3",
      members,
      backup: { restorableFrom: ago(7), restorableTo: new Date(now).toISOString(), archiveLag: "1s" },
    },
  });
  await store(buildSucceededBackup("monday", ago(6)));
  await store(buildSucceededBackup("friday", ago(2)));
  await store(buildSucceededBackup("saturday", ago(0.01)));
  await store(SAMPLE_WEB_USER);
}

/** These commands need a stopped cluster, a fenced member or a migration, which the fixture does not have. */
const needsEarlierOperation = ([subcommand = ""]: readonly string[]): boolean =>
  ["start", "unfence", "skip"].includes(subcommand);
const commandLines = PLUGIN_ACTION_COMMAND_LINES.filter((line) => !needsEarlierOperation(line)).map(
  (line) => [line.join(" "), line] as const,
);

test.each(commandLines)("admission accepts kubectl porpoise %s", async (_, line) => {
  const { out, err, code } = await runCommand(...line, "-n", "retail", "--dry-run");
  expect([err.includes("error:") && err, code]).toEqual([false, 0]);
  expect(out).toContain("metadata:\n");
});

test("admission rejects skip only because the cluster is not migrating", async () => {
  const line = PLUGIN_ACTION_COMMAND_LINES.find(([subcommand]) => subcommand === "skip") ?? [];
  const { err } = await runCommand(...line, "-n", "retail", "--dry-run");
  expect(err).toContain("denied the request: spec.type: shop does not replicate from an external server");
});

test("the plugin prints an admission error unchanged", async () => {
  const { err, code } = await runCommand("start", "shop", "-n", "retail");
  expect(err).toContain("spec.type: shop is not stopped; got start. Use restart to restart it.");
  expect(code).toBe(1);
});

const admin = (...args: string[]) => runKubectlWithConfig(api.kubeconfig, ["-n", "retail", ...args]);

test("--dry-run=server prints the server's defaults, and neither creates nor deletes anything", async () => {
  const { out, err } = await runCommand("backup", "shop", "--snapshot", "-n", "retail", "--dry-run=server");
  expect(out, err).toMatch(/deletionPolicy: .*method: snapshot/s);
  expect(out).not.toContain("managedFields");
  expect(await admin("get", "mysqlbackups", "-o=name")).not.toContain("/shop-");
  const drop = await runCommand("users", "drop", "web", "-n", "retail", "--dry-run=server", "-v=6");
  expect(drop.err).toMatch(/DELETE \S+\/web: 200/);
  expect(await admin("get", "mysqluser", "web", "-o=jsonpath={.metadata.deletionTimestamp}")).toBe("");
});

test("an operation is queued with --at=window and then cancelled", async () => {
  const maintenance = { windows: [{ schedule: "0 3 * * 3", duration: "2h" }] };
  await admin("patch", "mysql", "shop", "--type=merge", "-p", JSON.stringify({ spec: { maintenance } }));
  const name = (
    await runCommand("restart", "shop", "-n", "retail", "--at=window", "--no-wait", "-o=name")
  ).out.trim();
  expect(await runCommand("cancel", name, "-n", "retail", "--no-wait")).toMatchObject({ code: 0 });
  expect(await admin("get", name, "-o=jsonpath={.spec.at} {.spec.cancel}")).toBe("window true");
});
