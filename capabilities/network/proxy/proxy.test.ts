import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject, Pod, Secret } from "../../../lib/kube/objects";
import {
  expectToMatchGoldenFile,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { makePodsOlder } from "../../../test/kit/controller/olderPods";
import { CLIENT_CA_BUNDLE_KEY } from "../../core/cluster/secrets/clientCaBundle";
import { buildProxyDisruptionBudget, buildProxyDeployment, type Deployment } from "./deployment";
import { buildHaproxyConfig, parseHaproxyConfigError } from "./haproxy/config";
import type { ProxySpec } from "./kind";
import { getProxyKind } from "./kinds";
import { buildProxysqlPodEnvironment, buildProxysqlConfig } from "./proxysql/config";
import { readProxyCertificateInfo, PROXY_REMOVAL_DELAY_MS } from "./reconcile";

const golden = (name: string): string => join(__dirname, "testdata", name);
const ID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";

const buildObjects = (proxy: ProxySpec, spec: MySQLClusterSpec = {}) => {
  const kind = getProxyKind(proxy);
  if (kind === undefined) throw new Error("no such proxy");
  const cluster = buildSampleCluster({ ...spec, proxy });
  const certificate = { digest: "5e884898da280471", isExternal: false, hasRsaKey: false };
  return [
    buildProxyDeployment({ cluster, clusterId: ID, proxy, kind, certificate }, SAMPLE_CONTROLLER_SETTINGS),
    buildProxyDisruptionBudget(cluster),
  ];
};

test("builds two pods with HAProxy and the sidecar by default", () => {
  expectToMatchGoldenFile(buildObjects({ type: "haproxy" }), golden("plain.yaml"));
});

test("applies every proxy option to the Deployment", () => {
  const proxy: ProxySpec = {
    type: "haproxy",
    instances: 3,
    maxConnections: 200,
    config: "timeout client 1h\n",
    check: { interval: "5s", fall: 2, rise: 1 },
    service: { ipFamilyPolicy: "PreferDualStack" },
    resources: { requests: { cpu: 1 }, limits: { memory: "1Gi" } },
    pod: { antiAffinity: "required", labels: { team: "shop" }, env: [{ name: "TZ", value: "UTC" }] },
  };
  expectToMatchGoldenFile(buildObjects(proxy), golden("whole.yaml"));
});

test("builds a MySQL Router pod that includes HAProxy", () => {
  expectToMatchGoldenFile(
    buildObjects({ type: "router", config: "client_connect_timeout=5" }),
    golden("router.yaml"),
  );
});

test.each([
  ["8.0", 0],
  ["8.4", 0],
  ["9.7", 4000],
])("with MySQL %s, Router keeps at most %i server connections for other clients", (version, count) => {
  const text = JSON.stringify(buildObjects({ type: "router" }, { version }));
  expect(text).toContain(`max_idle_server_connections=${count}\\n`);
  expect(text.includes("connection_sharing_delay")).toBe(count === 0);
});

test("builds a ProxySQL pod that reads passwords only from a Secret", () => {
  expectToMatchGoldenFile(
    buildObjects({ type: "proxysql", config: "default_query_timeout=3600000" }),
    golden("proxysql.yaml"),
  );
});

describe("ProxySQL query rules", () => {
  const rules = buildProxysqlConfig({}, buildProxysqlPodEnvironment())
    .split("\n")
    .filter((line) => line.includes("destination_hostgroup"));

  test("match on the port, so they also apply to new accounts", () => {
    expect(rules.length).toBeGreaterThan(0);
    expect(rules.filter((line) => !line.includes("proxy_port=") || line.includes("username"))).toEqual([]);
  });

  test("split reads from writes only on port 3308", () => {
    const split = rules.filter((line) => line.includes("SELECT"));
    expect(split.filter((line) => !line.includes("proxy_port=3308"))).toEqual([]);
  });
});

describe("ProxySQL configuration errors", () => {
  const proxy: ProxySpec = { type: "proxysql", config: "default_query_timeout=1000\nwait_timeuot=5" };
  const refusal = (container: string, output: string): string | undefined =>
    getProxyKind(proxy)?.findConfigError((one) => (one === container ? output : ""), proxy);

  test("reports the line of a syntax error", () => {
    const at =
      buildProxysqlConfig(proxy, buildProxysqlPodEnvironment()).split("\n").indexOf("wait_timeuot=5") + 1;
    expect(refusal("proxy", `Parse error at /etc/porpoise/proxy/proxysql.cnf:${at} - syntax error`)).toBe(
      'line 2 of spec.proxy.config, "wait_timeuot=5": syntax error',
    );
  });

  test("reports the line of an unknown variable that ProxySQL would ignore", () => {
    const output = '{"message":"ends: ProxySQL has no such variable","variable":"wait_timeuot"}';
    expect(refusal("guide", output)).toBe(
      "line 2 of spec.proxy.config: ProxySQL has no variable wait_timeuot",
    );
  });
});

describe("HAProxy configuration errors", () => {
  const proxy: ProxySpec = { config: "timeout client 1h\n  timeout cliend 1h" };
  const lines = buildHaproxyConfig(proxy).split("\n");
  const output = (line: string, reason: string): string =>
    `[NOTICE]   (1) : haproxy version is 3.2.26\n[ALERT]    (1) : config : parsing [/x/haproxy.cfg:${lines.indexOf(line) + 1}] : ${reason}\n[ALERT] (1) : config : Error(s) found`;

  test("reports the line number within spec.proxy.config", () => {
    expect(parseHaproxyConfigError(output("  timeout cliend 1h", "unknown 'cliend'"), proxy)).toBe(
      `line 2 of spec.proxy.config, "timeout cliend 1h": unknown 'cliend'`,
    );
  });

  test("reports only HAProxy's message for an error in a generated line", () => {
    expect(parseHaproxyConfigError(output("frontend writes from porpoise", "twice"), proxy)).toBe("twice");
  });

  test("reports nothing if HAProxy exited for another reason", () => {
    expect(parseHaproxyConfigError("[NOTICE] (1) : exiting", proxy)).toBeUndefined();
  });
});

let harness: ClusterTestHarness;
beforeEach(() => void (harness = new ClusterTestHarness()));

const DEPLOYMENT = "Deployment retail/shop-proxy";
const readMainServiceTarget = () =>
  harness.kube.find<KubeObject & { spec: { externalName: string } }>("Service retail/shop")?.spec
    .externalName;
const listProxyObjects = (): string[] =>
  [...harness.kube.objects.values()]
    .filter(({ metadata: { name } }) => name === "shop-proxy")
    .map(({ kind }) => kind)
    .sort();
const setAvailableProxies = (count: number): void => {
  const stored = harness.kube.find<Deployment>(DEPLOYMENT)!;
  harness.kube.putStatus(stored, { availableReplicas: count, readyReplicas: count });
};
const mysqlPods = () =>
  JSON.stringify(
    harness.listStatefulSetNames().map((name) => harness.kube.find(`StatefulSet retail/${name}`)),
  );

test("the main Service switches to the proxies once they are ready, and back before they are deleted", async () => {
  await harness.createReadyCluster();
  const before = mysqlPods();
  await harness.reconcileSpec({ proxy: { type: "haproxy" }, networkPolicy: {} });
  expect(readMainServiceTarget()).toMatch(/^shop-primary\./);
  expect(listProxyObjects()).toEqual(["Deployment", "NetworkPolicy", "PodDisruptionBudget", "Service"]);
  setAvailableProxies(1);
  await harness.reconcile();
  expect(readMainServiceTarget()).toMatch(/^shop-proxy\./);
  expect(harness.cluster().status?.proxy).toEqual({ instances: 2, ready: 1 });
  await harness.reconcileSpec({ proxy: { type: "none" }, networkPolicy: {} });
  expect(readMainServiceTarget()).toMatch(/^shop-primary\./);
  expect(listProxyObjects()).toEqual(["Deployment", "NetworkPolicy", "PodDisruptionBudget", "Service"]);
  harness.nowMs += PROXY_REMOVAL_DELAY_MS;
  await harness.reconcileTimes(2);
  expect(listProxyObjects()).toEqual([]);
  expect(harness.cluster().status?.proxy).toBeUndefined();
  expect(mysqlPods()).toBe(before);
});

const template = (): string => JSON.stringify(harness.kube.find<Deployment>(DEPLOYMENT)?.spec?.template);

test("the proxies keep their template, but can be scaled, while a MySQL pod is too old", async () => {
  await harness.createReadyCluster({ proxy: { type: "haproxy" } });
  const before = template();
  makePodsOlder(harness);
  await harness.reconcileSpec({ proxy: { type: "haproxy", instances: 3, maxConnections: 7 } });
  expect([template(), harness.kube.find<Deployment>(DEPLOYMENT)?.spec?.replicas]).toEqual([before, 3]);
});

/** Returns the distinct pod templates seen over several reconciles. */
async function collectTemplates(runs: number): Promise<ReadonlySet<string>> {
  const seen = new Set<string>();
  for (let run = 0; run < runs; run += 1) {
    await harness.reconcile();
    seen.add(template());
  }
  return seen;
}

describe.each(["haproxy", "router", "proxysql"] as const)("%s is rolled out once", (type) => {
  test("when enabled, although that adds a name to the server certificate", async () => {
    await harness.createReadyCluster();
    harness.applySpec({ proxy: { type } });
    expect((await collectTemplates(4)).size).toBe(1);
  });

  test("in a new cluster, whose certificate is issued in the same reconcile", async () => {
    harness.kube.put(buildSampleCluster({ proxy: { type } }));
    expect((await collectTemplates(4)).size).toBe(1);
  });
});

describe("MySQL Router certificate handling", () => {
  const found = (values: Readonly<Record<string, string>>) => {
    const data = Object.entries({ "tls.crt": "same", ...values }).map(([key, text]) => [key, btoa(text)]);
    return readProxyCertificateInfo({ metadata: {}, data: Object.fromEntries(data) } as Secret);
  };

  test("restarts Router when a new CA is trusted, before that CA signs anything", () => {
    expect(found({ "ca.crt": "former next" }).digest).not.toBe(found({ "ca.crt": "former" }).digest);
  });

  test("disables verification while some members may still serve an external certificate", () => {
    expect(found({}).isExternal).toBe(false);
    expect(found({ [CLIENT_CA_BUNDLE_KEY]: "another's" }).isExternal).toBe(true);
  });
});

const proxyPod = (message: string): Pod => {
  const terminated = { exitCode: 1, message };
  const own = { name: "proxy", ready: false, state: { waiting: { reason: "CrashLoopBackOff" } } };
  const labels = { "porpoise.dev/cluster": "shop", "app.kubernetes.io/component": "proxy" };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "shop-proxy-x", namespace: "retail", labels },
    status: { containerStatuses: [{ ...own, lastState: { terminated } }] },
  } as unknown as Pod;
};

test("reports an invalid HAProxy configuration line while the cluster stays available", async () => {
  await harness.createReadyCluster();
  await harness.reconcileSpec({ proxy: { type: "haproxy", config: "nonsense" } });
  setAvailableProxies(2);
  const at = buildHaproxyConfig({ config: "nonsense" }).split("\n").indexOf("nonsense") + 1;
  harness.kube.put(
    proxyPod(`[ALERT] (1) : config : parsing [/x/haproxy.cfg:${at}] : unknown keyword 'nonsense'`),
  );
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(harness.condition("ConfigApplied")).toMatchObject({
    status: "False",
    reason: "Rejected",
    message: expect.stringContaining('line 1 of spec.proxy.config, "nonsense": unknown keyword'),
  });
  expect(harness.condition("Available").status).toBe("True");
});

test("reports the cluster as unavailable when no proxy accepts connections", async () => {
  await harness.createReadyCluster();
  await harness.reconcileSpec({ proxy: { type: "haproxy" } });
  setAvailableProxies(2);
  await harness.reconcile();
  setAvailableProxies(0);
  await harness.reconcile();
  expect(readMainServiceTarget()).toMatch(/^shop-proxy\./);
  expect(harness.condition("Available")).toMatchObject({ status: "False", reason: "NotPublished" });
});
