/** Injects one fault into a cluster behind proxies, and checks the result. */
import { formatThrownValue } from "../../kit/errors";
import { createSeededRandom } from "../../kit/random";
import { sleep, waitUntil } from "../../kit/waits";
import type { FaultTestCluster } from "../members/cluster";
import { CLUSTER_FAULTS as MEMBER_FAULTS, NO_UNDO_NEEDED, type UndoFault } from "../members/faults";
import type { FaultTestMember } from "../members/member";
import { HARNESS_BRIDGE_IP, partitionFromPeers, healPartition } from "../../kit/faults/network";
import { findMisroutedConnections, type ProxyClientPool } from "../../kit/proxy/clients";
import { SELECT_DRIVER_ROWS, type DriverSuite } from "../../kit/clients/drivers";
import { probeProxyBackend, type NewConnectionProbe } from "./connectionProbe";
import { PROXY_FAULTS, type ProxyIncidentPlan, type ProxyType } from "./plan";
import type { RestartableProxyPod } from "./pod";
import { checkRows } from "../../kit/clients/rowChecker";

/** A proxy and its clients. */
export interface ProxyUnderTest {
  readonly type: ProxyType;
  readonly pod: RestartableProxyPod;
  readonly drivers: DriverSuite;
  readonly clientPool: ProxyClientPool;
  readonly connectionProbe: NewConnectionProbe;
}

export interface ProxyTestbed {
  readonly cluster: FaultTestCluster;
  readonly proxies: readonly ProxyUnderTest[];
  /** `topology: async`: a failover may lose acknowledged rows. */
  readonly isLossy: boolean;
}

export interface ProxyIncidentResult {
  /** The failed checks. Empty if the incident passed. */
  readonly problems: readonly string[];
  readonly primaryChanged: boolean;
}

/** On a machine with other work, mysqld alone can take a minute to start. */
export const CLUSTER_RECOVERY_TIMEOUT_MS = 300_000;

export async function runProxyIncident(
  testbed: ProxyTestbed,
  plan: ProxyIncidentPlan,
): Promise<ProxyIncidentResult> {
  const { cluster, isLossy } = testbed;
  const problems: string[] = [];
  try {
    const { primary: before } = await cluster.waitUntilHealthy(CLUSTER_RECOVERY_TIMEOUT_MS);
    // On a busy machine the primary may change without a fault.
    for (const { clientPool } of testbed.proxies)
      await waitUntil("the persistent connections to open", () => clientPool.fill().then(() => true));
    problems.push(...(await runFault(testbed, plan, before)));
    const { primary } = await cluster.waitUntilHealthy(CLUSTER_RECOVERY_TIMEOUT_MS);
    const found = await checkEachProxy(testbed, async (proxy) => {
      await proxy.drivers.waitForMoreRows(2);
      await waitUntil(
        "the read port to reach a replica",
        async () => (await probeProxyBackend(proxy.pod.host, "read")).isReplica,
      );
      const lost = isLossy ? [] : await findLostRows(cluster, proxy);
      return [
        ...(await checkPersistentConnections(cluster, proxy)),
        ...proxy.connectionProbe.problems.splice(0),
        ...(lost.length === 0 ? [] : [`acknowledged rows were lost: ${lost.slice(0, 10).join(", ")}`]),
      ];
    });
    return { problems: [...problems, ...found], primaryChanged: primary !== before };
  } catch (error) {
    return { problems: [...problems, formatThrownValue(error)], primaryChanged: false };
  }
}

/** Checks each proxy, and prefixes each failure with the proxy's type. */
async function checkEachProxy(
  { proxies }: ProxyTestbed,
  check: (proxy: ProxyUnderTest) => Promise<readonly string[]>,
): Promise<string[]> {
  const all = proxies.map(async (proxy) => {
    const problems = await check(proxy).catch((error: unknown) => [formatThrownValue(error)]);
    return problems.map((one) => `${proxy.type}: ${one}`);
  });
  return (await Promise.all(all)).flat();
}

/**
 * Injects and undoes the fault. A failed primary stays down until its clients' connections have been checked.
 */
async function runFault(
  testbed: ProxyTestbed,
  plan: ProxyIncidentPlan,
  primary: FaultTestMember,
): Promise<readonly string[]> {
  const { cluster } = testbed;
  const { containersToKill, restartDelayMs, durationMs, fault, victim } = plan;
  const restarted = checkEachProxy(testbed, async ({ type, pod }) => {
    const program = containersToKill[type];
    if (program !== undefined) await pod.restart(program, restartDelayMs);
    return [];
  });
  const undo = await inject(cluster, plan, primary);
  try {
    const [problems] = await Promise.all([restarted, sleep(durationMs)]);
    if (victim !== 0 || !PROXY_FAULTS[fault]) return problems;
    await waitUntil("the next primary", async () => ((await cluster.primary()) ?? primary) !== primary);
    return [
      ...problems,
      ...(await checkEachProxy(testbed, (proxy) => checkPersistentConnections(cluster, proxy))),
    ];
  } finally {
    await undo();
  }
}

async function inject(
  cluster: FaultTestCluster,
  plan: ProxyIncidentPlan,
  primary: FaultTestMember,
): Promise<UndoFault> {
  const { fault, durationMs, number } = plan;
  if (fault === "program-killed") return NO_UNDO_NEEDED;
  const victim = [primary, ...cluster.members.filter((one) => one !== primary)][plan.victim] ?? primary;
  const { veth } = victim;
  if (fault === "unseen")
    return partitionFromPeers(veth, [{ ...veth, ip: HARNESS_BRIDGE_IP }]).then(
      () => () => healPartition(veth),
    );
  const otherMembers = cluster.members.filter((one) => one !== victim);
  return MEMBER_FAULTS[fault]({
    cluster,
    victim,
    otherMembers,
    durationMs,
    random: createSeededRandom(number),
  });
}

interface Leader {
  readonly term: number;
  readonly uuid: string;
}

async function waitForLeader(cluster: FaultTestCluster): Promise<Leader> {
  let leader: Leader = { term: 0, uuid: "" };
  await waitUntil("a primary", async () => {
    const status = await (await cluster.primary())?.status();
    leader = { term: status?.term ?? 0, uuid: status?.serverUuid ?? "" };
    return status?.role === "primary";
  });
  return leader;
}

/** Checks the persistent connections. Retries if an election during the count made it meaningless. */
async function checkPersistentConnections(
  cluster: FaultTestCluster,
  { clientPool }: ProxyUnderTest,
): Promise<readonly string[]> {
  for (let tries = 0; tries < 3; tries += 1) {
    const { term, uuid } = await waitForLeader(cluster);
    const counts = await clientPool.countConnections();
    if ((await waitForLeader(cluster)).term === term) return findMisroutedConnections(counts, uuid);
  }
  return ["elections keep occurring without a fault; try a higher ELECTION_MS"];
}

/** Returns the rows acknowledged since the start of the run that are missing on the primary. */
export async function findLostRows(
  cluster: FaultTestCluster,
  { drivers }: ProxyUnderTest,
): Promise<readonly string[]> {
  const acknowledged = drivers.listAcknowledgedRows();
  const rows = await cluster.onPrimary(
    (primary) => primary.sql(SELECT_DRIVER_ROWS),
    CLUSTER_RECOVERY_TIMEOUT_MS,
  );
  const snapshot = { instance: "primary", rows: new Set(rows.map(({ id }) => String(id))) };
  return checkRows(snapshot, { acknowledged }).lost;
}
