/**
 * The topology and proxy variants compared in the sandbox. One cluster switches between the raft and async
 * variants, and a second cluster runs the Group Replication variants.
 */
import { resourceNames } from "../../api/kinds/names";
import { PROXY_PORTS } from "../../api/wire/proxy";
import { kubectl } from "../../sandbox/kube";
import { applyCluster } from "../kit/cluster/create";
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../kit/cluster/read";
import { runTimedStep } from "../kit/command/terminal";
import { loadHaproxyImage, loadMysqlRouterImage } from "../kit/proxy/image";
import { waitFor } from "../kit/waits";
import { FailoverTrialClients } from "./trials/clients";
import { PorpoiseTrialCluster } from "./trials/porpoise";

const GROUP_CLUSTER: ClusterRef = { namespace: "bench-porpoise-group", name: "shop" };
const WAIT_OPTIONS = { deadlineMs: 240_000, everyMs: 500 };

const SPECS = {
  raft: { topology: "raft" },
  "raft through HAProxy": { topology: "raft", proxy: { type: "haproxy" } },
  "raft through MySQL Router": { topology: "raft", proxy: { type: "router" } },
  async: { topology: "async" },
  group: { topology: "group", group: null },
  "group, three writers": { topology: "group", group: { multiPrimary: true, writers: "all" } },
} as const;

export type TopologyVariant = keyof typeof SPECS;
export const TOPOLOGY_VARIANTS = Object.keys(SPECS) as TopologyVariant[];

/** A cluster and the clients that connect through one of its Services. */
export interface ClusterWithClients {
  readonly subject: PorpoiseTrialCluster;
  readonly clients: FailoverTrialClients;
}

const attachClients = (subject: PorpoiseTrialCluster, port?: number): ClusterWithClients => ({
  subject,
  clients: new FailoverTrialClients(subject.target, port),
});

export class TopologyVariantClusters {
  private readonly proxiedByPort: Record<number, ClusterWithClients> = {};

  private constructor(
    private readonly direct: ClusterWithClients,
    private readonly group: ClusterWithClients,
  ) {}

  static async start(): Promise<TopologyVariantClusters> {
    await runTimedStep("loading the proxy images", () => loadHaproxyImage().then(loadMysqlRouterImage));
    await applyCluster(GROUP_CLUSTER, { topology: "group" });
    const start = () =>
      Promise.all([PorpoiseTrialCluster.start(), PorpoiseTrialCluster.attach(GROUP_CLUSTER)]);
    const [direct, group] = await runTimedStep("waiting for both clusters to reach quorum", start);
    return new TopologyVariantClusters(attachClients(direct), attachClients(group));
  }

  /**
   * Resolves when the variant is in effect. Proxies stay deployed but idle while other variants are measured.
   */
  async applyVariant(variant: TopologyVariant): Promise<ClusterWithClients> {
    const spec = SPECS[variant];
    const cluster = spec.topology === "group" ? this.group : this.direct;
    const { ref } = cluster.subject;
    const args = ["-n", ref.namespace, "patch", "mysqlcluster", ref.name, "--type=merge"];
    await kubectl([...args, "-p", JSON.stringify({ spec })]);
    await waitForHealthyCluster(ref, WAIT_OPTIONS);
    await waitForFaultToleranceReason(ref, spec.topology === "async" ? "LossyAsync" : "AsExpected");
    if (!("proxy" in spec)) return cluster;
    await waitForProxyRollout(ref);
    // HAProxy serves all other ports of a Router pod.
    const port = spec.proxy.type === "router" ? PROXY_PORTS.split : PROXY_PORTS.write;
    const service = resourceNames.proxy(ref.name);
    return (this.proxiedByPort[port] ??= attachClients(await cluster.subject.withService(service), port));
  }

  async remove(): Promise<void> {
    const { direct, group } = this;
    const proxied = Object.values(this.proxiedByPort);
    await Promise.all([direct, group, ...proxied].map((cluster) => cluster.clients.end()));
    for (const { subject } of proxied) subject.close();
    await Promise.all([direct.subject.remove(), group.subject.remove()]);
  }
}

/** The reason of the FaultTolerant condition shows whether commits wait for replicas. */
const waitForFaultToleranceReason = (ref: ClusterRef, expectedReason: string): Promise<void> =>
  waitFor(`the FaultTolerant condition to have reason ${expectedReason}`, WAIT_OPTIONS, async () => {
    const { conditions } = (await readCluster(ref))?.status ?? {};
    const reason = conditions?.find(({ type }) => type === "FaultTolerant")?.reason;
    return reason === expectedReason ? { value: undefined } : String(reason);
  });

/** Waits until the previous proxy pods have exited, because they would disconnect clients during a trial. */
async function waitForProxyRollout({ namespace, name }: ClusterRef): Promise<void> {
  const proxies = `deployment/${resourceNames.proxy(name)}`;
  await kubectl(["-n", namespace, "rollout", "status", proxies, "--timeout=200s"], { timeoutMs: 210_000 });
  await waitFor("exactly two proxy pods", WAIT_OPTIONS, async () => {
    const pods = await kubectl(["-n", namespace, "get", "pods", "-o", "name"]);
    const found = pods.split("\n").filter((pod) => pod.startsWith(`pod/${resourceNames.proxy(name)}-`));
    return found.length === 2 ? { value: undefined } : found.join(", ");
  });
}
