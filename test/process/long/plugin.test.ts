/** A real API server and the admission webhooks must accept the resources that `kubectl porpoise` creates. */
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  kubeOf,
  installCrds,
  kubectl,
  startApiServer,
  type ApiServer,
} from "../../../testkit/apiserver/start";
import { startModule, type Module } from "../../../testkit/apiserver/module";
import { ACT_LINES, ACT_SPEC, goodBackup, WEB_USER } from "../../../testkit/plugin/acts";
import { pluginOf, type Type } from "../../../testkit/plugin/program";
import { refOf, type KubeObject } from "../../../kube/objects";
import { binaryOf } from "../../../sandbox/build";

let api: ApiServer;
let porpoise: Module;
let type: Type;

beforeAll(async () => {
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  porpoise = await startModule(api.kubeconfig, { webhooks: true });
  type = await pluginOf({ kubeconfig: api.kubeconfig, kubectl: binaryOf("kubectl") });
  await kubectl(api.kubeconfig, ["create", "namespace", "retail"]);
  await prepare();
}, 400_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

/** Creates a cluster with the status that the controller reports when it is healthy. */
async function prepare(): Promise<void> {
  const kube = kubeOf(api.kubeconfig);
  const store = async (object: KubeObject & { readonly status?: object }): Promise<void> => {
    await kube.create(object);
    if (object.status) await kube.patchStatus(refOf(object), object.status);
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
    spec: ACT_SPEC,
    status: {
      phase: "Ready",
      primary: "shop-1",
      ready: "3/3",
      members,
      backup: { restorableFrom: ago(7), restorableTo: new Date(now).toISOString(), archiveLag: "1s" },
    },
  });
  await store(goodBackup("monday", ago(6)));
  await store(goodBackup("friday", ago(2)));
  await store(goodBackup("saturday", ago(0.01)));
  await store(WEB_USER);
}

/** These commands need a stopped cluster or a fenced member, which the fixture does not have. */
const undoes = ([verb = ""]: readonly string[]): boolean => ["start", "unfence"].includes(verb);
const taken = ACT_LINES.filter((line) => !undoes(line)).map((line) => [line.join(" "), line] as const);

test.each(taken)("admission accepts kubectl porpoise %s", async (_, line) => {
  const { out, err, code } = await type(...line, "-n", "retail", "--dry-run");
  expect([err.includes("error:") && err, code]).toEqual([false, 0]);
  expect(out).toContain("metadata:\n");
});

test("the plugin prints an admission error unchanged", async () => {
  const { err, code } = await type("start", "shop", "-n", "retail");
  expect(err).toContain("spec.type: shop is not stopped; got start. Use restart to restart it.");
  expect(code).toBe(1);
});

const admin = (...args: string[]) => kubectl(api.kubeconfig, ["-n", "retail", ...args]);

test("--dry-run=server prints the server's defaults, and neither creates nor deletes anything", async () => {
  const { out, err } = await type("backup", "shop", "--snapshot", "-n", "retail", "--dry-run=server");
  expect(out, err).toMatch(/deletionPolicy: .*method: snapshot/s);
  expect(out).not.toContain("managedFields");
  expect(await admin("get", "mysqlbackups", "-o=name")).not.toContain("/shop-");
  const drop = await type("users", "drop", "web", "-n", "retail", "--dry-run=server", "-v=6");
  expect(drop.err).toMatch(/DELETE \S+\/web: 200/);
  expect(await admin("get", "mysqluser", "web", "-o=jsonpath={.metadata.deletionTimestamp}")).toBe("");
});

test("an operation is queued with --at=window and then cancelled", async () => {
  const maintenance = { windows: [{ schedule: "0 3 * * 3", duration: "2h" }] };
  await admin("patch", "mysql", "shop", "--type=merge", "-p", JSON.stringify({ spec: { maintenance } }));
  const name = (
    await type("restart", "shop", "-n", "retail", "--at=window", "--no-wait", "-o=name")
  ).out.trim();
  expect(await type("cancel", name, "-n", "retail", "--no-wait")).toMatchObject({ code: 0 });
  expect(await admin("get", name, "-o=jsonpath={.spec.at} {.spec.cancel}")).toBe("window true");
});
