/**
 * Runs failover trials on the example cluster in a separate namespace, reading agent status over plain HTTP.
 */
import { request } from "node:https";
import { AGENT_PORT } from "../../../api/wire/agent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { resourceNames } from "../../../api/kinds/names";
import { readApplicationCredentials } from "../../kit/clients/access";
import { BASELINE_GROUP_REF as GROUP } from "../group/group";
import {
  getSandboxKubeClient,
  readServiceEndpoints,
  readMemberStatuses,
  readInstancePods,
  readSecret,
  readServiceIp,
  type ClusterRef,
} from "../../kit/cluster/read";
import { applyExampleCluster, deleteNamespace } from "../../kit/cluster/create";
import { readInstanceData, type InstanceDataSnapshot } from "../../kit/clients/member";
import {
  findWritablePrimary,
  type PublishedEndpoints,
  type InstancePodSnapshot,
  type ClusterStateSnapshot,
} from "../../kit/cluster/snapshot";
import { sleep, waitFor } from "../../kit/waits";
import { killClientSessions } from "./disconnectClients";
import { computePromotionBoundaries, type OutagePhaseBoundary } from "./phases";
import { POD_TERMINATING_FAULTS, type FailoverTrialFault } from "./scenarios";
import { EndpointSliceWatch } from "./endpointSliceWatch";
import { preparePodFault, revertAllPodFaults } from "../../kit/faults/inject";
import {
  REJOIN_POLL_INTERVAL_MS,
  UnexpectedElectionError,
  type FailoverTrialCluster,
  type ClientConnectionOptions,
} from "./trialCluster";
import { injectNodeDrain, type PrimaryAndTerm } from "../../kit/faults/incident";
import type { InjectedFault } from "../../kit/faults/names";

const REF: ClusterRef = { namespace: "bench-porpoise", name: "shop" };
const INSTANCES = 3;
const READY_TIMEOUT_MS = 180_000;
const POD_LIST_MAX_AGE_MS = 5_000;

/** With more replication lag, the next promotion would have to apply the previous trial's backlog. */
const MAX_LAG_MS = 1_000;

export class PorpoiseTrialCluster implements FailoverTrialCluster {
  readonly name = "porpoise";
  private readonly primarySlice: EndpointSliceWatch;
  private readonly replicaSlice: EndpointSliceWatch;

  /** The UID of the deleted pod. Its agent reports a healthy status for as long as the pod exists. */
  private deletedPodUid: string | undefined;

  private constructor(
    readonly ref: ClusterRef,
    readonly target: ClientConnectionOptions,
  ) {
    this.primarySlice = new EndpointSliceWatch(ref.namespace, resourceNames.primarySlice(ref.name));
    this.replicaSlice = new EndpointSliceWatch(ref.namespace, resourceNames.replicasSlice(ref.name));
  }

  /** Creates the example cluster unless it already exists. */
  static async start(): Promise<PorpoiseTrialCluster> {
    const { CATCH_UP_DELAY, DRAIN_DELAY } = process.env;
    const failover = { catchUpDelay: CATCH_UP_DELAY || null, drainDelay: DRAIN_DELAY || null };
    await applyExampleCluster(REF.namespace, { failover });
    return PorpoiseTrialCluster.attach(REF);
  }

  /** Attaches to a three-member cluster that has already been applied. A new one has no agents to update. */
  static async attach(ref: ClusterRef, { isNew = false } = {}): Promise<PorpoiseTrialCluster> {
    await awaitQuorum(ref, READY_TIMEOUT_MS);
    if (!isNew) await waitForStableAgents(ref);
    const host = await readServiceIp(ref.namespace, resourceNames.primaryService(ref.name));
    return new PorpoiseTrialCluster(ref, { host, ...(await readApplicationCredentials(ref)) });
  }

  /** Returns the same cluster with clients connecting through another of its Services. */
  async withService(service: string): Promise<PorpoiseTrialCluster> {
    return new PorpoiseTrialCluster(this.ref, {
      ...this.target,
      host: await readServiceIp(this.ref.namespace, service),
    });
  }

  close(): void {
    this.primarySlice.close();
    this.replicaSlice.close();
  }

  /** Deletes the cluster and its volumes. */
  async remove(): Promise<void> {
    this.close();
    await deleteNamespace(this.ref.namespace);
  }

  listPods(): Promise<InstancePodSnapshot[]> {
    return readInstancePods(this.ref);
  }

  async waitUntilHealthy(deadlineMs: number): Promise<PrimaryAndTerm> {
    return awaitQuorum(this.ref, deadlineMs);
  }

  getLastEndpointChange(): number {
    return Math.max(this.primarySlice.changedAt, this.replicaSlice.changedAt);
  }

  async readAddress(instance: string): Promise<string> {
    return (await this.listPods()).find((pod) => pod.instance === instance)?.ip ?? "";
  }

  async prepareFault(fault: FailoverTrialFault, primary: string): Promise<() => Promise<InjectedFault>> {
    const pod = (await readInstancePods(this.ref)).find(({ instance }) => instance === primary);
    if (!pod) throw new Error(`the pod of instance ${primary} was not found`);
    this.deletedPodUid = POD_TERMINATING_FAULTS.includes(fault) ? pod.uid : undefined;
    if (fault === "transfer") return prepareSwitchover(this.ref, pod);
    if (fault === "clients-cut") return () => killClientSessions(this.target, pod.ip ?? "");
    // The drain also evicts the controller, but skips the baseline's pods, which their own trials need.
    if (fault === "node-drained") return () => injectNodeDrain(pod, `app!=${GROUP.name}`);
    if (fault === "rolling-restart") return () => this.restart(pod);
    const target = { namespace: this.ref.namespace, pod: pod.name, node: pod.node ?? "" };
    return preparePodFault(fault, { ...target, processes: ["agent", "mysqld"] });
  }

  /**
   * Starts a rolling restart and returns when the Service stops routing to the primary, which restarts last.
   */
  private async restart({ ip = "" }: InstancePodSnapshot): Promise<InjectedFault> {
    const { namespace, name } = this.ref;
    const at = Date.now();
    const spec = { cluster: name, type: "restart", ttl: "1m" };
    const metadata = { namespace, name: `restart-${at}` };
    const operation = { apiVersion: "porpoise.dev/v1", kind: "MySQLOperation", metadata, spec };
    await getSandboxKubeClient().create(operation);
    await waitFor(
      "the rolling restart to reach the primary",
      { deadlineMs: READY_TIMEOUT_MS, intervalMs: 100 },
      () =>
        this.primarySlice.addresses.includes(ip)
          ? "the Service still routes to the primary"
          : { value: undefined },
    );
    return { at };
  }

  async waitForNewPrimary(
    before: PrimaryAndTerm,
    faultAt: number,
    deadlineMs: number,
  ): Promise<PrimaryAndTerm> {
    let pods = await readInstancePods(this.ref);
    let listedAt = Date.now();
    const found = await waitFor(
      "a primary to be elected in a new term",
      { deadlineMs, intervalMs: 100 },
      async () => {
        // During a slow failover, a re-created pod with a new address can become the primary.
        if (Date.now() - listedAt > POD_LIST_MAX_AGE_MS)
          [pods, listedAt] = [await readInstancePods(this.ref), Date.now()];
        const primary = findWritablePrimary({ members: await readMemberStatuses(pods, 500) });
        return primary && primary.term > before.term ? { value: primary } : `still term ${before.term}`;
      },
    );
    const { name, term, lastFailover } = found;
    if (lastFailover?.term === term && Date.parse(lastFailover.at) < faultAt)
      throw new UnexpectedElectionError(
        `${name} became the primary before the fault was injected: ${lastFailover.reason}`,
      );
    return { primary: name, term };
  }

  async waitForRejoin(instance: string, deadlineMs: number): Promise<void> {
    await waitFor(
      `${instance} to rejoin the quorum`,
      { deadlineMs, intervalMs: REJOIN_POLL_INTERVAL_MS },
      async () => {
        const pods = await readInstancePods(this.ref);
        if (pods.some(({ uid }) => uid === this.deletedPodUid)) return "the deleted pod still exists";
        const members = await readMemberStatuses(pods, 500);
        const [own, primary] = [members.get(instance), findWritablePrimary({ members })];
        if (!primary) return "there is no primary";
        // A former primary that has not noticed the failover also reports ready, but with a lower term.
        const back = own?.ready === true && own.term === primary.term && own.role === "replica";
        return back || own?.name === primary.name
          ? { value: undefined }
          : (own?.phase ?? "the agent does not respond");
      },
    );
  }

  async readPhaseBoundaries(
    since: number,
    { primary }: PrimaryAndTerm,
  ): Promise<readonly OutagePhaseBoundary[]> {
    // Queries only the primary. Waiting for a frozen or partitioned member would prolong the fault.
    const pods = (await readInstancePods(this.ref)).filter(({ instance }) => instance === primary);
    const ip = pods[0]?.ip ?? "";
    const record = (await readMemberStatuses(pods)).get(primary)?.lastFailover;
    const seen = this.primarySlice.findFirstWithAddress(ip, since);
    return [
      ...(record === undefined || Date.parse(record.at) < since ? [] : computePromotionBoundaries(record)),
      ...(seen === undefined ? [] : [{ phase: "publication", until: seen.observedAt } as const]),
    ];
  }

  async readMemberData(
    run: string,
    { checksums: computeChecksums }: { readonly checksums: boolean },
  ): Promise<InstanceDataSnapshot[]> {
    const witness = resourceNames.witness(this.ref.name);
    const pods = (await readInstancePods(this.ref)).filter(({ instance }) => instance !== witness);
    return Promise.all(
      pods.map(({ instance, ip = "" }) =>
        readInstanceData(this.target, { instance, ip, runs: [run], computeChecksums }),
      ),
    );
  }

  async repair(): Promise<void> {
    const pods = await readInstancePods(this.ref);
    await revertAllPodFaults(
      pods.map(({ name, node = "" }) => ({ namespace: this.ref.namespace, pod: name, node })),
    );
    await awaitQuorum(this.ref, READY_TIMEOUT_MS);
  }
}

/** A newly deployed controller may restart the agents, with a switchover before it restarts the primary's. */
const STABLE_MS = 10_000;

/** Waits until no term or agent process has changed for `STABLE_MS`. Throws on timeout. */
async function waitForStableAgents(ref: ClusterRef): Promise<void> {
  let seen = { shape: "", since: 0 };
  await waitFor("agent restarts to finish", { deadlineMs: READY_TIMEOUT_MS, intervalMs: 500 }, async () => {
    const members = await readMemberStatuses(await readInstancePods(ref));
    const shape = [...members].map(([name, { term, pid }]) => `${name} ${term} ${pid?.agent}`).join();
    if (shape !== seen.shape) seen = { shape, since: Date.now() };
    return Date.now() - seen.since > STABLE_MS ? { value: undefined } : `changed recently: ${shape}`;
  });
}

function awaitQuorum(ref: ClusterRef, deadlineMs: number): Promise<PrimaryAndTerm> {
  return waitFor("all three members to join the quorum", { deadlineMs, intervalMs: 100 }, async () => {
    const pods = await readInstancePods(ref);
    const endpoint = (service: "primary" | "replicas"): Promise<PublishedEndpoints> =>
      readServiceEndpoints(ref, service).catch((): PublishedEndpoints => ({ addresses: [] }));
    const [members, primary, replicas] = await Promise.all([
      readMemberStatuses(pods, 1000),
      endpoint("primary"),
      endpoint("replicas"),
    ]);
    const problem = findFailoverReadinessProblem({ pods, members, primary, replicas });
    const leader = findWritablePrimary({ members });
    if (problem !== undefined || !leader) return problem ?? "there is no primary";
    return { value: { primary: leader.name, term: leader.term } };
  });
}

/**
 * Returns why the cluster is not ready for another failover, according to its agents. Kubernetes probes are
 * ignored, because they lag by a second or more and failover does not depend on them.
 */
export function findFailoverReadinessProblem({
  pods,
  members,
  primary,
  replicas,
}: Pick<ClusterStateSnapshot, "pods" | "members" | "primary" | "replicas">): string | undefined {
  if (pods.length !== INSTANCES || pods.some(({ deleting }) => deleting))
    return `expected ${INSTANCES} pods with none terminating; found ${pods.length}`;
  if (members.size !== INSTANCES) return `${members.size} of ${INSTANCES} agents respond`;
  const leader = findWritablePrimary({ members });
  if (!leader) return "there is no primary";
  const voters = leader.configuration?.voters.length ?? 0;
  if (voters !== INSTANCES) return `${voters} of ${INSTANCES} instances are voters`;
  const late = [...members.values()].find(
    ({ ready, term, errant, lagMs = 0 }) =>
      !ready || term !== leader.term || errant !== "" || lagMs > MAX_LAG_MS,
  );
  if (late) return `${late.name}: ${late.phase}`;
  if ([...primary.addresses].sort().join() !== listWritableAddresses(leader, pods).join())
    return "the Service does not route to the primary";
  // A replica that returns to its Service just after the fault would delay the primary's endpoint update (see
  // ENDPOINT_SETTLE_MS in trial.ts).
  const expectedReplicas = [...members.values()].filter(({ role }) => role !== "witness").length - 1;
  return replicas.addresses.length === expectedReplicas ? undefined : "a replica is not in its Service yet";
}

/** Returns the sorted addresses of all writable members. */
function listWritableAddresses(
  { name, group }: MemberStatus,
  pods: readonly InstancePodSnapshot[],
): string[] {
  const writers = group?.writers ?? [name];
  return pods.flatMap(({ instance, ip = "" }) => (writers.includes(instance) ? [ip] : [])).sort();
}

/** Returns a function that requests a switchover once and lets the primary's agent choose the target. */
export async function prepareSwitchoverRequest(
  ref: ClusterRef,
  pod: InstancePodSnapshot,
): Promise<() => Promise<{ status: number; body: string }>> {
  const secret = await readSecret(ref.namespace, resourceNames.agentSecret(ref.name));
  const options = {
    host: pod.ip,
    port: AGENT_PORT,
    method: "POST",
    path: "/v1/transfer",
    ca: secret["ca.crt"],
    cert: secret["tls.crt"],
    key: secret["tls.key"],
    servername: `agent.${ref.name}.porpoise`,
    headers: { "content-type": "application/json" },
  };
  return () =>
    new Promise((done, fail) => {
      const call = request(options, (response) => {
        let body = "";
        response.setEncoding("utf8").on("data", (chunk: string) => (body += chunk));
        response.on("end", () => done({ status: response.statusCode ?? 0, body }));
      });
      call.on("error", fail);
      call.end(JSON.stringify({ reason: "measured" }));
    });
}

/** Returns a function that requests a switchover until the agent accepts it. */
async function prepareSwitchover(
  ref: ClusterRef,
  pod: InstancePodSnapshot,
): Promise<() => Promise<InjectedFault>> {
  const requestSwitchover = await prepareSwitchoverRequest(ref, pod);
  return async () => {
    for (let tries = 1; ; tries++) {
      const at = Date.now();
      const { status, body } = await requestSwitchover();
      if (status < 300) return { at };
      if (tries === 20) throw new Error(`the agent rejected the switchover: ${body}`);
      await sleep(100);
    }
  };
}
