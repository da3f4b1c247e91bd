/**
 * Runs a cluster's whole life under the constraints of a production platform: enforced default-deny
 * NetworkPolicies, tainted nodes, a minimum volume size and restricted Pod Security. The operator's own
 * policies are enforced too. Each test continues from the one before.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { LABEL } from "../../../../api/kinds/labels";
import { API_VERSION, CONTROLLER_PODS } from "../../../../api/kinds/names";
import { SANDBOX_CONTROL_PLANE, SANDBOX_NETWORK } from "../../../../sandbox/config";
import { findRunningPod } from "../../../../sandbox/containers";
import {
  NODE_TAINT_TOLERATION,
  runInPodNetwork,
  taintAllNodes,
  untaintAllNodes,
} from "../../../../sandbox/faults";
import { applyManifests, getPodIp, kubectl } from "../../../../sandbox/kube";
import {
  startEnforcingNetworkPolicies,
  stopEnforcingNetworkPolicies,
} from "../../../../sandbox/networkPolicies";
import { LOCAL_IMAGE_NAMES } from "../../../../scripts/images/names";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { startBackgroundProcess, type BackgroundProcess } from "../../../kit/apiserver/backgroundProcess";
import { applyCluster, deleteCluster, deleteNamespace, ensureNamespace } from "../../../kit/cluster/create";
import { readServiceIp, waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { measureFaultImpact, PRIMARY_FAULT_INJECTORS } from "../../../kit/faults/incident";
import { loadMysqldExporterImage } from "../../../kit/monitoring/image";
import { loadHaproxyImage } from "../../../kit/proxy/image";
import { startS3Server, TEST_BUCKET_NAME, TEST_STORE_CREDENTIALS } from "../../../kit/stores/servers";
import { waitFor } from "../../../kit/waits";
import { createBackupAndWait, RESTORE_TIMEOUT_MS, waitForArchiveToReach } from "../../support/backups";
import { waitForRemainingObjects } from "../../support/leftovers";
import { clusterTest, runWithWriters } from "../../support/sharedCluster";

const SHOP: ClusterRef = { namespace: "porpoise-e2e-strict", name: "shop" };
const { namespace } = SHOP;
/** The namespace from which the shipped policies admit Prometheus. It has no policy of its own. */
const MONITORING = "monitoring";
/** The smallest GKE Hyperdisk. */
const MIN_VOLUME_SIZE = "4Gi";
const CLIENT_LABELS = { "mysql-client": "true" };
/** The store listens on both ports, but the shipped policies allow only the first. */
const STORE = { host: SANDBOX_NETWORK.host, port: 443, forbiddenPort: 29_443 };
const WAIT = { deadlineMs: RESTORE_TIMEOUT_MS, intervalMs: 1_000 };

const directory = mkdtempSync(join(tmpdir(), "porpoise-strict-"));
const servers: BackgroundProcess[] = [];

const step = (name: string, body: () => Promise<void>): void => clusterTest(name, body, SHOP);
const run = (...args: string[]): Promise<string> =>
  kubectl(["-n", namespace, ...args], { timeoutMs: WAIT.deadlineMs + 60_000 });
const waitUntilObject = (condition: string, ...objects: string[]): Promise<string> =>
  run("wait", `--for=${condition}`, `--timeout=${WAIT.deadlineMs}ms`, ...objects);
const apply = (apiVersion: string, kind: string, name: string, spec: object): Promise<string> =>
  applyManifests([{ apiVersion, kind, metadata: { name, namespace }, spec }]);

/** Builds an idle pod with the mysql client, which meets the restricted standard. */
function buildPod(metadata: object, spec: object = {}, container: object = {}): object {
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: 999,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  };
  const idle = {
    name: "idle",
    image: LOCAL_IMAGE_NAMES.official,
    command: ["sleep", "7200"],
    securityContext,
  };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace, ...metadata },
    spec: {
      containers: [{ ...idle, ...container }],
      tolerations: [NODE_TAINT_TOLERATION],
      terminationGracePeriodSeconds: 0,
      ...spec,
    },
  };
}

/** Runs SQL in the application's pod, which reaches the proxy by the cluster's DNS name. */
async function query(sql: string): Promise<string> {
  const options = ["--host=shop", "--user=orders-api", "--connect-timeout=10", "--skip-column-names"];
  return (await run("exec", "app", "--", "mysql", ...options, "orders", "-e", sql)).trim();
}

const waitForRows = (ids: string): Promise<void> =>
  waitFor(`the rows ${ids}`, WAIT, async () => {
    const found = await query("SELECT GROUP_CONCAT(id ORDER BY id) FROM items");
    return found === ids ? { value: undefined } : found;
  });

/** Returns the first matching pod as "namespace/name". */
const findPod = async (selector: string, where = namespace): Promise<string> =>
  `${where}/${await kubectl(["-n", where, "get", "pods", "-l", selector, "-o", "jsonpath={.items[0].metadata.name}"])}`;
const findComponentPod = (component: string): Promise<string> => findPod(`${LABEL.component}=${component}`);

/** Runs one of the host's programs with a pod's address, because most images have no network tools. */
const runAsPod = async (pod: string, command: readonly string[]): Promise<string> =>
  runInPodNetwork((await findRunningPod(pod)).pausePid, command);

async function startStore(): Promise<void> {
  const { child, port: target } = await startS3Server(directory);
  servers.push(child);
  for (const port of [STORE.port, STORE.forbiddenPort]) {
    const command = [
      "socat",
      `TCP-LISTEN:${port},bind=${STORE.host},reuseaddr,fork`,
      `TCP:127.0.0.1:${target}`,
    ];
    servers.push(startBackgroundProcess({ name: `store-${port}`, directory, command }));
  }
  const { id, key } = TEST_STORE_CREDENTIALS;
  const stringData = { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: key };
  await applyManifests([
    { apiVersion: "v1", kind: "Secret", metadata: { name: "store", namespace }, stringData },
  ]);
}

function listStoredFiles(path: string): string[] {
  const folder = join(directory, "data", TEST_BUCKET_NAME, path);
  const entries = existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
}

const deleteNamespaces = (): Promise<unknown> =>
  Promise.all([namespace, MONITORING].map((name) => deleteNamespace(name, WAIT.deadlineMs)));

beforeAll(async () => {
  await deleteNamespaces();
  await Promise.all([ensureNamespace(namespace), ensureNamespace(MONITORING)]);
  await Promise.all([loadHaproxyImage(), loadMysqldExporterImage(), startStore()]);
  await run("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted");
  const limits = [{ type: "PersistentVolumeClaim", min: { storage: MIN_VOLUME_SIZE } }];
  await apply("v1", "LimitRange", "volumes", { limits });
  const denyAll = { podSelector: {}, policyTypes: ["Ingress", "Egress"] };
  await apply("networking.k8s.io/v1", "NetworkPolicy", "default-deny", denyAll);
  await run("apply", "-f", join(CHECKOUT_ROOT, "examples/policies/default-deny.yaml"));
  await startEnforcingNetworkPolicies();
  await taintAllNodes();
}, 3_600_000);

afterAll(async () => {
  try {
    await Promise.all([untaintAllNodes(), stopEnforcingNetworkPolicies()]);
    await deleteNamespaces();
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
}, 900_000);

step("the platform refuses an unrestricted pod, a small volume and a pod without a toleration", async () => {
  const unrestricted = buildPod({ name: "unrestricted" }, {}, { securityContext: {} });
  await expect(applyManifests([unrestricted])).rejects.toThrow("violates PodSecurity");
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "2Gi" } } };
  await expect(apply("v1", "PersistentVolumeClaim", "small", claim)).rejects.toThrow("minimum storage usage");
  await applyManifests([buildPod({ name: "intolerant" }, { tolerations: [] })]);
  await waitUntilObject("jsonpath={.status.conditions[0].reason}=Unschedulable", "pod/intolerant");
  await run("delete", "pod/intolerant");
});

step("a cluster with a proxy, monitoring and a backup store becomes Ready", async () => {
  // The test reads the members from the host, and its writers run in the control plane's network namespace.
  const [host, writers] = [SANDBOX_NETWORK.host, SANDBOX_CONTROL_PLANE.ip].map((ip) => ({
    ipBlock: { cidr: `${ip}/32` },
  }));
  const controller = {
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": CONTROLLER_PODS.namespace } },
  };
  const endpoint = `http://${STORE.host}:${STORE.port}`;
  const s3 = { bucket: TEST_BUCKET_NAME, region: "us-east-1", endpoint, pathStyle: true };
  await applyCluster(SHOP, {
    storage: { size: MIN_VOLUME_SIZE },
    pod: { tolerations: [NODE_TAINT_TOLERATION] },
    networkPolicy: {
      clients: [{ podSelector: { matchLabels: CLIENT_LABELS } }, controller, host, writers],
      monitoring: [host],
    },
    proxy: { type: "haproxy", instances: 1 },
    monitoring: {},
    backup: { stores: [{ name: "main", secretName: "store", s3 }], archive: { interval: "5s" } },
    deletion: { volumes: "delete" },
  });
  await waitForHealthyCluster(SHOP, WAIT);
  await waitUntilObject("condition=PrimaryReachable", "mysqlcluster/shop");
  await waitUntilObject(
    `jsonpath={.spec.externalName}=shop-proxy.${namespace}.svc.${SANDBOX_NETWORK.domain}`,
    "service/shop",
  );
});

step("an application with its own account writes through the proxy", async () => {
  await apply(API_VERSION, "MySQLDatabase", "orders", { cluster: "shop" });
  const grants = [{ scope: "orders.*", preset: "owner" }];
  await apply(API_VERSION, "MySQLUser", "orders-api", { cluster: "shop", grants });
  await waitUntilObject("condition=Ready", "mysqldatabase/orders", "mysqluser/orders-api");
  const env = [
    { name: "MYSQL_PWD", valueFrom: { secretKeyRef: { name: "orders-api-mysql", key: "password" } } },
  ];
  await applyManifests([buildPod({ name: "app", labels: CLIENT_LABELS }, {}, { env })]);
  await waitUntilObject("condition=Ready", "pod/app");
  // The enforcer admits a new pod only after it has seen its address.
  await waitFor("a login", WAIT, async () => ({ value: await query("SELECT 1") }));
  await query("CREATE TABLE items (id INT PRIMARY KEY); INSERT INTO items VALUES (1)");
  await waitForRows("1");
});

step("the monitoring namespace reads the metrics of every member", async () => {
  await applyManifests([buildPod({ name: "prometheus", namespace: MONITORING })]);
  await waitFor("mysql_up of three members", WAIT, async () => {
    const url = `http://${await getPodIp(await findComponentPod("exporter"))}:9104/metrics`;
    const metrics = await runAsPod(`${MONITORING}/prometheus`, ["busybox", "wget", "-Y", "off", "-qO-", url]);
    const up = metrics.match(/^mysql_up\{.*\} 1$/gm) ?? [];
    return up.length === 3 ? { value: undefined } : up.join();
  });
});

step("forbidden connections fail, and succeed only while the enforcer is stopped", async () => {
  const [app, outsider, member] = [`${namespace}/app`, `${MONITORING}/prometheus`, `${namespace}/shop-0-0`];
  const controller = await findPod(`app=${CONTROLLER_PODS.app}`, CONTROLLER_PODS.namespace);
  const [proxy, exporter] = [await findComponentPod("proxy"), await findComponentPod("exporter")];
  const forbiddenStore = `${STORE.host}:${STORE.forbiddenPort}`;
  const connections = {
    "another namespace to MySQL": [outsider, `${await getPodIp(member)}:3306`],
    "another namespace to the proxy's Service": [
      outsider,
      `${await readServiceIp(namespace, "shop-proxy")}:3306`,
    ],
    "the application to an agent": [app, `${await getPodIp(member)}:9443`],
    "the application to the exporter": [app, `${await getPodIp(exporter)}:9104`],
    "the proxy to the store": [proxy, `${STORE.host}:${STORE.port}`],
    "a member to another port outside": [member, forbiddenStore],
    "the controller to another port outside": [controller, forbiddenStore],
  } as const;
  const listOpen = async (): Promise<string[]> => {
    const attempts = Object.entries(connections).map(([name, [pod, address]]) =>
      runAsPod(pod, ["socat", "-u", "/dev/null", `TCP:${address},connect-timeout=10`]).then(
        () => [name],
        () => [],
      ),
    );
    return (await Promise.all(attempts)).flat();
  };
  await stopEnforcingNetworkPolicies();
  const withoutEnforcer = await listOpen();
  await startEnforcingNetworkPolicies();
  expect(withoutEnforcer).toEqual(Object.keys(connections));
  expect(await listOpen()).toEqual([]);
});

step("a failover behind the proxy loses no acknowledged write", async () => {
  const hosts = [await readServiceIp(namespace, "shop-proxy")];
  await runWithWriters(
    { ref: SHOP, instanceCount: 3 },
    async (writers) => {
      const fault = PRIMARY_FAULT_INJECTORS["mysqld-sigkill"];
      const { before, after } = await measureFaultImpact(SHOP, writers, fault, {
        recoveryTimeoutMs: WAIT.deadlineMs,
      });
      expect(after.term).toBeGreaterThan(before.term);
    },
    { hosts, writers: 1, pauseMs: 100 },
  );
});

step("backups reach the store, and an expired one is deleted from it", async () => {
  const full = await createBackupAndWait("full", { cluster: "shop" }, namespace);
  const dump = await createBackupAndWait(
    "dump",
    { cluster: "shop", method: "dump", databases: ["orders"] },
    namespace,
  );
  const [fullPath = "", dumpPath = ""] = [full, dump].map(({ status }) => status?.path);
  expect(listStoredFiles(dumpPath)).not.toEqual([]);
  await run("patch", "mysqlbackup/dump", "--type=merge", "-p", JSON.stringify({ spec: { expires: "1s" } }));
  await waitUntilObject("delete", "mysqlbackup/dump");
  expect(listStoredFiles(dumpPath)).toEqual([]);
  expect(listStoredFiles(fullPath)).not.toEqual([]);
});

step("an in-place restore recovers to the time before a mistake", async () => {
  const now = "SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ')";
  const time = await query(`INSERT INTO items VALUES (2); ${now}`);
  await query("DELETE FROM items");
  await waitForArchiveToReach(SHOP, Date.parse(time));
  await apply(API_VERSION, "MySQLRestore", "undo", {
    cluster: "shop",
    confirm: "shop",
    backup: "full",
    to: { time },
  });
  await waitUntilObject("jsonpath={.status.phase}=AwaitingConclusion", "mysqlrestore/undo");
  await waitForHealthyCluster(SHOP, WAIT);
  await waitForRows("1,2");
  await run(
    "patch",
    "mysqlrestore/undo",
    "--type=merge",
    "-p",
    JSON.stringify({ spec: { conclude: "accept" } }),
  );
  await waitUntilObject("jsonpath={.status.phase}=Accepted", "mysqlrestore/undo");
});

step("deletion archives the last commits and leaves nothing, and no pod was ever refused", async () => {
  await query("INSERT INTO items VALUES (3)");
  await deleteCluster(SHOP, WAIT.deadlineMs);
  await waitForRemainingObjects(SHOP, []);
  const events = await run("get", "events", "--field-selector=involvedObject.name!=intolerant");
  const problems = /^.*(ArchiveIncomplete|untolerated taint|violates PodSecurity|minimum storage usage).*$/gm;
  expect(events.match(problems) ?? []).toEqual([]);
});
