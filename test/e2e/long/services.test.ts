/**
 * Tests ClusterIP, NodePort and LoadBalancer Services over IPv4 and IPv6. Clients keep reconnecting during a
 * failover and a switchover.
 */
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { afterAll, beforeAll, expect } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { withDefaults, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { names } from "../../../api/kinds/names";
import { services } from "../../../capabilities/services/services";
import { CHECKOUT } from "../../../scripts/lib/directories";
import { CONTROL_PLANE, NETWORK, NODES } from "../../../sandbox/config";
import { killInPod } from "../../../sandbox/faults";
import { inNamespace, kubectl, kubectlJson } from "../../../sandbox/kube";
import { appAccess, connectTo } from "../../../testkit/clients/access";
import { readEndpoint } from "../../../testkit/cluster/read";
import { awaitNewTerm, leadershipOf } from "../../../testkit/faults/incident";
import { sleep, waitFor } from "../../../testkit/waits";
import { awaitMembers, instancesOf, leaderOf, patchSpec, switchTo } from "../members";
import { lookAt, NAMESPACE, podOf, scenario, SHOP, WHOLE_MS, wholeShop } from "../shop";
import type { Door, DoorsSettings, Seen } from "./doorsClient";

/** Unused addresses in the node network. */
const BALANCER = { ip: "10.99.0.100", ipv6: "fd99::100" };
/** The minimum per endpoint, low enough for a busy machine. */
const ENOUGH = 5;
const MEMBERS = instancesOf(SHOP, 3);
const POOL = "eu";
const PRIMARY = names.primaryService(SHOP.name);

interface Service {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: {
    readonly type: string;
    readonly clusterIPs: readonly string[];
    readonly ports: readonly [{ readonly port: number; readonly nodePort?: number }];
  };
}
const read = (name: string) => kubectlJson<Service>(["-n", NAMESPACE, "get", "service", name]);

/** Assigns ingress addresses as a cloud provider's controller would. */
async function playBalancer(service: string): Promise<void> {
  const ingress = [{ ip: BALANCER.ip }, { ip: BALANCER.ipv6 }];
  const patch = JSON.stringify({ status: { loadBalancer: { ingress } } });
  const how = ["--subresource=status", "--type=merge", "-p", patch];
  await kubectl(["-n", NAMESPACE, "patch", "service", service, ...how]);
}

async function awaitService(name: string, holds: (service: Service) => boolean): Promise<Service> {
  return waitFor(`Service ${name}`, { deadlineMs: 60_000, everyMs: 250 }, async () => {
    const service = await read(name);
    return holds(service) ? { value: service } : JSON.stringify(service.spec);
  });
}

const setServices = (services: object): Promise<void> => patchSpec(SHOP, { services });

/** Returns the primary once all members are ready. The read replica does not vote. */
async function wholeLeader(): Promise<MemberStatus> {
  await awaitMembers(SHOP, { members: [...MEMBERS, `${SHOP.name}-${POOL}-0`], voters: MEMBERS });
  return leaderOf(SHOP);
}

beforeAll(async () => {
  await wholeShop();
  await patchSpec(SHOP, { readReplicas: [{ name: POOL, instances: 1 }] });
  await setServices({
    primary: {
      type: "LoadBalancer",
      annotations: { "example.com/internal": "true" },
      sourceRanges: [`${CONTROL_PLANE.ip}/32`, `${CONTROL_PLANE.ipv6}/128`],
      ipFamilyPolicy: "RequireDualStack",
      ipFamilies: ["IPv4", "IPv6"],
    },
    replicas: { type: "NodePort" },
    instances: {},
  });
  await wholeLeader();
  await awaitService(PRIMARY, ({ spec }) => spec.type === "LoadBalancer" && spec.clusterIPs.length === 2);
  await playBalancer(PRIMARY);
}, 2 * WHOLE_MS);

afterAll(async () => {
  await setServices({ primary: null, replicas: null, instances: null });
  await patchSpec(SHOP, { readReplicas: null });
  await awaitMembers(SHOP, { members: MEMBERS });
}, WHOLE_MS);

async function allDoors(): Promise<Door[]> {
  const { spec } = await read(PRIMARY);
  const [{ port, nodePort = 0 }] = spec.ports;
  const replicas = await read(names.replicasService(SHOP.name));
  const reads = { port, writes: false };
  const named = [names.poolService(SHOP.name, POOL), ...MEMBERS].map(async (name) => {
    const { clusterIPs } = (await read(name)).spec;
    return { name, host: clusterIPs[0] ?? "", ...reads };
  });
  return [
    ...spec.clusterIPs.map((host) => ({ name: `cluster ${host}`, host, port, writes: true })),
    ...NODES.flatMap(({ ip, ipv6 }) => [ip, ipv6]).map((host) => ({
      name: `node port ${host}`,
      host,
      port: nodePort,
      writes: true,
    })),
    ...Object.values(BALANCER).map((host) => ({ name: `balancer ${host}`, host, port, writes: true })),
    { name: "replicas", host: replicas.spec.clusterIPs[0] ?? "", ...reads },
    {
      name: "replicas' node port",
      host: NODES[0]?.ip ?? "",
      ...reads,
      port: replicas.spec.ports[0].nodePort ?? 0,
    },
    ...(await Promise.all(named)),
  ];
}

/** Calls `run` while clients connect to all endpoints, and returns the statistics by endpoint. */
async function throughAllDoors(
  doors: readonly Door[],
  run: () => Promise<void>,
): Promise<ReadonlyMap<string, Seen>> {
  const settings: DoorsSettings = { ...(await appAccess(SHOP)), doors };
  const program = [process.execPath, "--import", "tsx", "test/e2e/long/doorsClient.ts"];
  const client = inNamespace(CONTROL_PLANE.netns, program, { cwd: CHECKOUT });
  let [output, errors] = ["", ""];
  client.stdout?.on("data", (data) => (output += String(data)));
  client.stderr?.on("data", (data) => (errors += String(data)));
  const ended = new Promise((done) => client.once("close", done));
  client.stdin?.write(`${JSON.stringify(settings)}\n`);
  try {
    await run();
  } finally {
    client.stdin?.end();
    await ended;
  }
  if (output === "") throw new Error(`the clients produced no output: ${errors}`);
  return new Map(Object.entries(JSON.parse(output) as Record<string, Seen>));
}

scenario(
  "every write endpoint routes only to the current primary during failover and switchover",
  async () => {
    const { host = "" } = (await allDoors()).find(({ writes }) => writes) ?? {};
    const table = await connectTo(
      await appAccess(SHOP),
      (await readEndpoint(SHOP, "primary")).addresses[0] ?? host,
      5_000,
    );
    await table.query(
      "CREATE TABLE IF NOT EXISTS doors (id INT AUTO_INCREMENT PRIMARY KEY, door TEXT, pod TEXT)",
    );
    table.destroy();
    const doors = await allDoors();
    const leaders = new Set<string>();
    const seen = await throughAllDoors(doors, async () => {
      await sleep(5_000);
      const before = await lookAt();
      const { primary } = leadershipOf(before);
      leaders.add(primary);
      await killInPod(podOf(primary), "mysqld");
      leaders.add((await awaitNewTerm(before)).primary);
      const { name } = await wholeLeader();
      leaders.add(name);
      await switchTo(SHOP, MEMBERS.find((other) => other !== name) ?? "");
      leaders.add((await wholeLeader()).name);
      await sleep(5_000);
    });
    const writers = doors
      .filter(({ writes }) => writes)
      .map(({ name }) => ({ name, ...seen.get(name) }) as Seen & { name: string });
    const sum = (count: (one: Seen) => number): number => writers.reduce((all, one) => all + count(one), 0);
    const wrong = sum((one) => one.wrong.length);
    console.log(
      `${sum((one) => one.connections)} connections through ${writers.length} write endpoints, ${sum((one) => one.written)} rows, ${wrong} on a member that is not the primary`,
    );
    expect(wrong, JSON.stringify(writers)).toBe(0);
    const pods = [...leaders].map(names.pod).sort();
    for (const one of writers) {
      expect(one.written, JSON.stringify(one)).toBeGreaterThan(ENOUGH);
      expect(pods, one.name).toEqual(expect.arrayContaining(Object.keys(one.pods)));
    }
    for (const member of [...MEMBERS, names.poolService(SHOP.name, POOL)]) {
      const pod = member.endsWith(POOL) ? `${member}-0-0` : names.pod(member);
      expect(Object.keys(seen.get(member)?.pods ?? {}), member).toEqual([pod]);
    }
    expect(seen.get("replicas' node port")?.connections).toBeGreaterThan(ENOUGH);
  },
);

scenario("a load balancer accepts connections only from its source ranges", async () => {
  const reach = (netns: string): Promise<number | null> => {
    const script = `require("net").connect(3306, "${BALANCER.ip}").once("data", () => process.exit(0)); setTimeout(() => process.exit(7), 3000)`;
    const child = inNamespace(netns, [process.execPath, "-e", script]);
    return new Promise((done) => child.once("close", done));
  };
  expect(await reach(CONTROL_PLANE.netns)).toBe(0);
  expect(await reach(NODES[1]?.netns ?? "")).toBe(7);
});

scenario("the API server accepts the load balancer examples and their generated Services", async () => {
  const folder = join(CHECKOUT, "examples/services");
  for (const file of readdirSync(folder)) {
    const example = load(readFileSync(join(folder, file), "utf8")) as MySQLCluster;
    const metadata = { name: "door", namespace: NAMESPACE };
    const owner = { metadata: { ...metadata, uid: randomUUID() } };
    const place = { cluster: owner, ...metadata, clusterDomain: NETWORK.domain };
    const objects = [{ ...example, metadata }, ...services(place, withDefaults(example.spec))];
    const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects });
    const answer = await kubectl(["apply", "--dry-run=server", "-f", "-"], { input });
    expect(answer, file).toMatch(/service\/door-primary created \(server dry run\)/);
  }
});

scenario("changing the Service type keeps the cluster IP, the node port and user annotations", async () => {
  const before = await read(PRIMARY);
  const [{ nodePort }] = before.spec.ports;
  await kubectl(["-n", NAMESPACE, "annotate", "service", PRIMARY, "example.com/by-hand=kept"]);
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
    { deadlineMs: 60_000, everyMs: 500 },
    async () => {
      const slices = await kubectl(["-n", NAMESPACE, "get", "endpointslices", "-o", "name"]);
      return slices.includes(".second") ? slices : { value: undefined };
    },
  );
});
