/**
 * A real API server normalises the user's pod settings, and a mutating webhook adds to them. The controller
 * must not treat either as drift.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { API_VERSION } from "../../api/kinds/names";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { StatefulSet } from "../../lib/kube/objects";
import { startMeshWebhook, type MeshWebhook } from "../kit/apiserver/meshWebhook";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, type TestApiServer } from "../kit/apiserver/start";
import { waitUntil } from "../kit/waits";

const TIMEOUT_MS = 150_000;
/** Covers two periodic resyncs, each of which reapplies any object that appears changed. */
const IDLE_MS = 70_000;
const namespace = "retail";

let api: TestApiServer;
let kube: HttpKubeClient;
let porpoise: OperatorProcesses;
let mesh: MeshWebhook;

const sets = () => kube.list<StatefulSet>({ apiVersion: "apps/v1", kind: "StatefulSet", namespace });

/** Includes values that Kubernetes normalises or drops. */
const pod = {
  runtimeClassName: "kata",
  dnsConfig: { searches: ["corp.example"], options: [{ name: "ndots" }] },
  securityContext: { supplementalGroups: [4], sysctls: [] },
  containerSecurityContext: { readOnlyRootFilesystem: false },
  envFrom: [{ configMapRef: { name: "settings", optional: true } }],
  initContainers: [
    { name: "first", image: "busybox", command: ["true"], resources: { limits: { cpu: 0.5 } } },
  ],
  sidecars: [
    {
      name: "shipper",
      image: "busybox",
      tty: false,
      args: null,
      ports: [{ containerPort: 80, hostPort: 0 }],
      env: [{ name: "EMPTY", value: "" }],
      livenessProbe: { httpGet: { port: 80 }, initialDelaySeconds: 0 },
      resources: { requests: { cpu: "0.25", memory: "1024Mi" } },
      volumeMounts: [
        { name: "data", mountPath: "/mysql", readOnly: true },
        { name: "own", mountPath: "/own", readOnly: false },
      ],
    },
  ],
  volumes: [
    { name: "own", emptyDir: null },
    { name: "rules", configMap: { name: "rules", defaultMode: 420 } },
  ],
  volumeMounts: [{ name: "rules", mountPath: "/rules" }],
  lifecycle: { preStop: { sleep: { seconds: 5 } } },
};

beforeAll(async () => {
  api = await startApiServerWithCrds();
  kube = api.createClient();
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  mesh = await startMeshWebhook({ host: "127.0.0.1", namespace, image: "mesh:1" });
  await kube.apply(mesh.configuration);
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsController: true });
  kube = api.createClient(); // The API server has closed the idle connections.
}, 600_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
  mesh?.close();
});

test("custom pod settings and an injected sidecar are accepted and cause no repeated applies", async () => {
  const spec = { pod, overrides: [{ ordinals: [2], resources: { requests: { memory: "2Gi" } } }] };
  const metadata = { name: "shop", namespace };
  await kube.apply({ apiVersion: API_VERSION, kind: "MySQLCluster", metadata, spec } as never);
  await waitUntil("its StatefulSets", async () => (await sets()).length === 3, TIMEOUT_MS);
  const found = await sets();
  for (const { spec: made } of found) {
    const { containers = [], initContainers = [] } = made?.template.spec ?? {};
    expect(containers.map(({ name }) => name)).toEqual(["mysql", "shipper", "mesh"]);
    expect(initContainers.map(({ name }) => name)).toEqual(["porpoise", "first"]);
  }
  // Wait for the cached result of the first apply to expire.
  await new Promise((done) => setTimeout(done, IDLE_MS / 2));
  const [before, written] = [await sets(), mesh.writtenStatefulSets.length];
  await new Promise((done) => setTimeout(done, IDLE_MS));
  expect(mesh.writtenStatefulSets.slice(written)).toEqual([]);
  const generations = (all: readonly StatefulSet[]) => all.map(({ metadata: { generation } }) => generation);
  expect(generations(await sets())).toEqual(generations(before));
});
