/**
 * Tests ClusterIP, NodePort and LoadBalancer Services over IPv4 and IPv6. Clients keep reconnecting during a
 * failover and a switchover.
 */
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { afterAll, beforeAll, expect } from "vitest";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { applyClusterDefaults, type MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../../api/kinds/names";
import { buildClusterServices } from "../../../../capabilities/network/services/services";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { SANDBOX_CONTROL_PLANE, SANDBOX_NETWORK, SANDBOX_NODES } from "../../../../sandbox/config";
import { killPodProcess } from "../../../../sandbox/faults";
import { spawnInNetns, kubectl, kubectlJson } from "../../../../sandbox/kube";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import { readServiceEndpoints } from "../../../kit/cluster/read";
import { waitForPrimaryInNewTerm, getPrimaryAndTerm } from "../../../kit/faults/incident";
import { sleep, waitFor } from "../../../kit/waits";
import {
  waitForClusterMembers,
  listInstanceNames,
  readPrimaryStatus,
  patchClusterSpec,
  switchPrimaryTo,
} from "../../support/members";
import {
  kubectlInNamespace,
  readSharedClusterView,
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  SHOP_CLUSTER,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import type {
  ClientEndpoint,
  ReconnectingClientSettings,
  EndpointStatistics,
} from "../../support/reconnectingClients";

/** Unused addresses in the node network. */
const BALANCER = { ip: "10.99.0.100", ipv6: "fd99::100" };
/** The minimum per endpoint, low enough for a busy machine. */
const MIN_CONNECTIONS = 5;
const MEMBERS = listInstanceNames(SHOP_CLUSTER, 3);
const POOL = "eu";
const PRIMARY = resourceNames.primaryService(SHOP_CLUSTER.name);

interface Service {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: {
    readonly type: string;
    readonly internalTrafficPolicy?: string;
    readonly clusterIPs: readonly string[];
    readonly ports: readonly [{ readonly port: number; readonly nodePort?: number }];
  };
}
const read = (name: string) => kubectlJson<Service>(["-n", E2E_NAMESPACE, "get", "service", name]);

/** Assigns ingress addresses as a cloud provider's controller would. */
async function simulateLoadBalancer(service: string): Promise<void> {
  const ingress = [{ ip: BALANCER.ip }, { ip: BALANCER.ipv6 }];
  const patch = JSON.stringify({ status: { loadBalancer: { ingress } } });
  const patchArgs = ["--subresource=status", "--type=merge", "-p", patch];
  await kubectlInNamespace("patch", "service", service, ...patchArgs);
}

async function awaitService(name: string, holds: (service: Service) => boolean): Promise<Service> {
  return waitFor(`Service ${name}`, { deadlineMs: 60_000, intervalMs: 250 }, async () => {
    const service = await read(name);
    return holds(service) ? { value: service } : JSON.stringify(service.spec);
  });
}

const setServices = (services: object): Promise<void> => patchClusterSpec(SHOP_CLUSTER, { services });

/** Returns the primary once all members are ready. The read replica does not vote. */
async function waitForStablePrimary(): Promise<MemberStatus> {
  await waitForClusterMembers(SHOP_CLUSTER, {
    members: [...MEMBERS, `${SHOP_CLUSTER.name}-${POOL}-0`],
    voters: MEMBERS,
  });
  return readPrimaryStatus(SHOP_CLUSTER);
}

beforeAll(async () => {
  await ensureHealthyCluster();
  await patchClusterSpec(SHOP_CLUSTER, { readReplicas: [{ name: POOL, instances: 1 }] });
  await setServices({
    primary: {
      type: "LoadBalancer",
      annotations: { "example.com/internal": "true" },
      sourceRanges: [`${SANDBOX_CONTROL_PLANE.ip}/32`, `${SANDBOX_CONTROL_PLANE.ipv6}/128`],
      ipFamilyPolicy: "RequireDualStack",
      ipFamilies: ["IPv4", "IPv6"],
    },
    replicas: { type: "NodePort" },
    instances: {},
  });
  await waitForStablePrimary();
  await awaitService(PRIMARY, ({ spec }) => spec.type === "LoadBalancer" && spec.clusterIPs.length === 2);
  await simulateLoadBalancer(PRIMARY);
}, 2 * HEALTHY_TIMEOUT_MS);

afterAll(async () => {
  await setServices({ primary: null, replicas: null, instances: null });
  await patchClusterSpec(SHOP_CLUSTER, { readReplicas: null });
  await waitForClusterMembers(SHOP_CLUSTER, { members: MEMBERS });
}, HEALTHY_TIMEOUT_MS);

async function listClientEndpoints(): Promise<ClientEndpoint[]> {
  const { spec } = await read(PRIMARY);
  const [{ port, nodePort = 0 }] = spec.ports;
  const replicas = await read(resourceNames.replicasService(SHOP_CLUSTER.name));
  const reads = { port, isWritable: false };
  const named = [resourceNames.poolService(SHOP_CLUSTER.name, POOL), ...MEMBERS].map(async (name) => {
    const { clusterIPs } = (await read(name)).spec;
    return { name, host: clusterIPs[0] ?? "", ...reads };
  });
  return [
    ...spec.clusterIPs.map((host) => ({ name: `cluster ${host}`, host, port, isWritable: true })),
    ...SANDBOX_NODES.flatMap(({ ip, ipv6 }) => [ip, ipv6]).map((host) => ({
      name: `node port ${host}`,
      host,
      port: nodePort,
      isWritable: true,
    })),
    ...Object.values(BALANCER).map((host) => ({ name: `balancer ${host}`, host, port, isWritable: true })),
    { name: "replicas", host: replicas.spec.clusterIPs[0] ?? "", ...reads },
    {
      name: "replicas' node port",
      host: SANDBOX_NODES[0]?.ip ?? "",
      ...reads,
      port: replicas.spec.ports[0].nodePort ?? 0,
    },
    ...(await Promise.all(named)),
  ];
}

/** Calls `run` while clients connect to all endpoints, and returns the statistics by endpoint. */
async function runWithReconnectingClients(
  endpoints: readonly ClientEndpoint[],
  run: () => Promise<void>,
  netns: string = SANDBOX_CONTROL_PLANE.netns,
): Promise<ReadonlyMap<string, EndpointStatistics>> {
  const settings: ReconnectingClientSettings = {
    ...(await readApplicationCredentials(SHOP_CLUSTER)),
    endpoints,
  };
  const program = [process.execPath, "--import", "tsx", "test/e2e/support/reconnectingClients.ts"];
  const client = spawnInNetns(netns, program, { cwd: CHECKOUT_ROOT });
  let [output, errors] = ["", ""];
  client.stdout?.on("data", (data) => (output += String(data)));
  client.stderr?.on("data", (data) => (errors += String(data)));
  const exited = new Promise((done) => client.once("close", done));
  client.stdin?.write(`${JSON.stringify(settings)}\n`);
  try {
    await run();
  } finally {
    client.stdin?.end();
    await exited;
  }
  if (output === "") throw new Error(`the clients produced no output: ${errors}`);
  return new Map(Object.entries(JSON.parse(output) as Record<string, EndpointStatistics>));
}

clusterTest(
  "every write endpoint routes only to the current primary during failover and switchover",
  async () => {
    const { host = "" } = (await listClientEndpoints()).find(({ isWritable }) => isWritable) ?? {};
    const table = await connectWithCredentials(
      await readApplicationCredentials(SHOP_CLUSTER),
      (await readServiceEndpoints(SHOP_CLUSTER, "primary")).addresses[0] ?? host,
      5_000,
    );
    await table.query(
      "CREATE TABLE IF NOT EXISTS doors (id INT AUTO_INCREMENT PRIMARY KEY, door TEXT, pod TEXT)",
    );
    table.destroy();
    const endpoints = await listClientEndpoints();
    const leaders = new Set<string>();
    const statistics = await runWithReconnectingClients(endpoints, async () => {
      await sleep(5_000);
      const before = await readSharedClusterView();
      const { primary } = getPrimaryAndTerm(before);
      leaders.add(primary);
      await killPodProcess(getNamespacedPodName(primary), "mysqld");
      leaders.add((await waitForPrimaryInNewTerm(before)).primary);
      const { name } = await waitForStablePrimary();
      leaders.add(name);
      await switchPrimaryTo(SHOP_CLUSTER, MEMBERS.find((other) => other !== name) ?? "");
      leaders.add((await waitForStablePrimary()).name);
      await sleep(5_000);
    });
    const writers = endpoints
      .filter(({ isWritable }) => isWritable)
      .map(({ name }) => ({ name, ...statistics.get(name) }) as EndpointStatistics & { name: string });
    const sum = (count: (one: EndpointStatistics) => number): number =>
      writers.reduce((all, one) => all + count(one), 0);
    const wrong = sum((one) => one.misroutedWrites.length);
    console.log(
      `${sum((one) => one.connections)} connections through ${writers.length} write endpoints, ${sum((one) => one.rowsWritten)} rows, ${wrong} on a member that is not the primary`,
    );
    expect(wrong, JSON.stringify(writers)).toBe(0);
    const pods = [...leaders].map(resourceNames.pod).sort();
    for (const one of writers) {
      expect(one.rowsWritten, JSON.stringify(one)).toBeGreaterThan(MIN_CONNECTIONS);
      expect(pods, one.name).toEqual(expect.arrayContaining(Object.keys(one.connectionsByPod)));
    }
    for (const member of [...MEMBERS, resourceNames.poolService(SHOP_CLUSTER.name, POOL)]) {
      const pod = member.endsWith(POOL) ? `${member}-0-0` : resourceNames.pod(member);
      expect(Object.keys(statistics.get(member)?.connectionsByPod ?? {}), member).toEqual([pod]);
    }
    expect(statistics.get("replicas' node port")?.connections).toBeGreaterThan(MIN_CONNECTIONS);
  },
);

clusterTest(
  "read Services with a Local traffic policy route to the replicas on the client's node",
  async () => {
    const primary = await waitForStablePrimary();
    const setPolicy = (internalTrafficPolicy: string): Promise<void> =>
      patchClusterSpec(SHOP_CLUSTER, {
        services: { replicas: { internalTrafficPolicy } },
        readReplicas: [{ name: POOL, instances: 1, service: { internalTrafficPolicy } }],
      });
    const pool = resourceNames.poolService(SHOP_CLUSTER.name, POOL);
    const replicas = [...MEMBERS.filter((name) => name !== primary.name), `${pool}-0`];
    const podsByService = {
      [resourceNames.replicasService(SHOP_CLUSTER.name)]: replicas.map(resourceNames.pod),
      [pool]: [resourceNames.pod(`${pool}-0`)],
    };
    await setPolicy("Local");
    try {
      for (const [name, pods] of Object.entries(podsByService)) {
        const { spec } = await awaitService(
          name,
          (service) => service.spec.internalTrafficPolicy === "Local",
        );
        const endpoint = {
          name,
          host: spec.clusterIPs[0] ?? "",
          port: spec.ports[0].port,
          isWritable: false,
        };
        const nodes = await Promise.all(
          pods.map((pod) => kubectlInNamespace("get", "pod", pod, "-o", "jsonpath={.spec.nodeName}")),
        );
        for (const node of SANDBOX_NODES) {
          const local = pods.filter((_, index) => nodes[index]?.trim() === node.name).sort();
          await waitFor(
            `${name} to route from ${node.name} to [${local.join()}]`,
            { deadlineMs: 60_000 },
            async () => {
              const statistics = await runWithReconnectingClients([endpoint], () => sleep(5_000), node.netns);
              const reached = Object.keys(statistics.get(name)?.connectionsByPod ?? {}).sort();
              return reached.join() === local.join() ? { value: true } : JSON.stringify(statistics.get(name));
            },
          );
        }
      }
    } finally {
      await setPolicy("Cluster");
    }
  },
);

clusterTest("a load balancer accepts connections only from its source ranges", async () => {
  const reach = (netns: string): Promise<number | null> => {
    const script = `require("net").connect(3306, "${BALANCER.ip}").once("data", () => process.exit(0)); setTimeout(() => process.exit(7), 3000)`;
    const child = spawnInNetns(netns, [process.execPath, "-e", script]);
    return new Promise((done) => child.once("close", done));
  };
  expect(await reach(SANDBOX_CONTROL_PLANE.netns)).toBe(0);
  expect(await reach(SANDBOX_NODES[1]?.netns ?? "")).toBe(7);
});

clusterTest("the API server accepts the load balancer examples and their generated Services", async () => {
  const folder = join(CHECKOUT_ROOT, "examples/services");
  for (const file of readdirSync(folder)) {
    const example = load(readFileSync(join(folder, file), "utf8")) as MySQLCluster;
    const metadata = { name: "door", namespace: E2E_NAMESPACE };
    const owner = { metadata: { ...metadata, uid: randomUUID() } };
    const address = { cluster: owner, ...metadata, clusterDomain: SANDBOX_NETWORK.domain };
    const objects = [
      { ...example, metadata },
      ...buildClusterServices(address, applyClusterDefaults(example.spec)),
    ];
    const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects });
    const response = await kubectl(["apply", "--dry-run=server", "-f", "-"], { input });
    expect(response, file).toMatch(/service\/door-primary created \(server dry run\)/);
  }
});

clusterTest(
  "changing the Service type keeps the cluster IP, the node port and user annotations",
  async () => {
    const before = await read(PRIMARY);
    const [{ nodePort }] = before.spec.ports;
    await kubectlInNamespace("annotate", "service", PRIMARY, "example.com/by-hand=kept");
    await setServices({ primary: { type: "NodePort", sourceRanges: null } });
    const ported = await awaitService(PRIMARY, ({ spec }) => spec.type === "NodePort");
    expect(ported.spec).toMatchObject({ clusterIPs: before.spec.clusterIPs, ports: [{ nodePort }] });
    await setServices({ primary: { type: "ClusterIP", ipFamilyPolicy: null, ipFamilies: null } });
    const closed = await awaitService(
      PRIMARY,
      ({ spec }) => spec.type === "ClusterIP" && spec.clusterIPs.length === 1,
    );
    expect(closed.spec.clusterIPs).toEqual(before.spec.clusterIPs.slice(0, 1));
    expect(closed.spec.ports[0].nodePort).toBeUndefined();
    expect(closed.metadata.annotations).toMatchObject({
      "example.com/internal": "true",
      "example.com/by-hand": "kept",
    });
    await waitFor(
      "the EndpointSlices of the second IP family to be deleted",
      { deadlineMs: 60_000, intervalMs: 500 },
      async () => {
        const slices = await kubectlInNamespace("get", "endpointslices", "-o", "name");
        return slices.includes(".second") ? slices : { value: undefined };
      },
    );
  },
);
