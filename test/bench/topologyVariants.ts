/**
 * The topology and proxy variants compared in the sandbox. One cluster switches between the raft and async
 * variants, a second has a witness, and a third runs the Group Replication variants.
 */
import { resourceNames } from "../../api/kinds/names";
import { PROXY_PORTS } from "../../api/wire/proxy";
import { kubectl } from "../../sandbox/kube";
import { applyCluster } from "../kit/cluster/create";
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../kit/cluster/read";
import { runTimedStep } from "../kit/command/terminal";
import { loadHaproxyImage, loadMysqlRouterImage, loadProxysqlImage } from "../kit/proxy/image";
import { PROXYSQL_BINARY_PATH } from "../kit/proxy/proxysql";
import { sleep, waitFor } from "../kit/waits";
import { waitForReadyProxyPods } from "./proxyRollout";
import { FailoverTrialClients } from "./trials/clients";
import { PorpoiseTrialCluster } from "./trials/porpoise";
import { ENDPOINT_SETTLE_MS } from "./trials/trial";

const GROUP_CLUSTER: ClusterRef = { namespace: "bench-porpoise-group", name: "shop" };
const WITNESS_CLUSTER: ClusterRef = { namespace: "bench-porpoise-witness", name: "shop" };
const WAIT_OPTIONS = { deadlineMs: 240_000, intervalMs: 500 };

const SPECS = {
  raft: { topology: "raft" },
  "raft with a witness": { topology: "raft", instances: 2, witness: {} },
  "raft through HAProxy": { topology: "raft", proxy: { type: "haproxy" } },
  "raft through MySQL Router": { topology: "raft", proxy: { type: "router" } },
  "raft through ProxySQL": { topology: "raft", proxy: { type: "proxysql" } },
  async: { topology: "async" },
  group: { topology: "group", group: null },
  "group, three writers": { topology: "group", group: { multiPrimary: true, writers: "all" } },
} as const;

export type TopologyVariant = keyof typeof SPECS;

const SELECTED_WORDS = (process.env["VARIANTS"] ?? "").split(",");
/** `raft` is the baseline, so it always runs. */
export const TOPOLOGY_VARIANTS = (Object.keys(SPECS) as TopologyVariant[])
  .filter((variant) => variant !== "raft through ProxySQL" || PROXYSQL_BINARY_PATH !== undefined)
  .filter((variant) => variant === "raft" || SELECTED_WORDS.some((word) => variant.includes(word)));

/** A cluster and the clients that connect through one of its Services. */
export interface ClusterWithClients {
  readonly subject: PorpoiseTrialCluster;
  readonly clients: FailoverTrialClients;
}

const attachClients = (subject: PorpoiseTrialCluster, port?: number): ClusterWithClients => ({
  subject,
  clients: new FailoverTrialClients(subject.target, port),
});

async function startCluster(ref: ClusterRef, spec: object): Promise<ClusterWithClients> {
  await applyCluster(ref, spec);
  return attachClients(await PorpoiseTrialCluster.attach(ref));
}

export class TopologyVariantClusters {
  private readonly proxiedByPort: Record<number, ClusterWithClients> = {};

  private constructor(
    private readonly direct: ClusterWithClients,
    private readonly group?: ClusterWithClients,
    private readonly witness?: ClusterWithClients,
  ) {}

  static async start(): Promise<TopologyVariantClusters> {
    const needs = (word: string): boolean => TOPOLOGY_VARIANTS.some((variant) => variant.includes(word));
    const unknown = SELECTED_WORDS.find((word) => !needs(word));
    if (unknown !== undefined)
      throw new Error(
        `VARIANTS must name parts of these variants: ${Object.keys(SPECS).join("; ")} (ProxySQL needs PROXYSQL=path); got "${unknown}"`,
      );
    await runTimedStep("loading the proxy images", () => loadHaproxyImage().then(loadMysqlRouterImage));
    if (PROXYSQL_BINARY_PATH !== undefined) await loadProxysqlImage(PROXYSQL_BINARY_PATH);
    const clusters = await runTimedStep("waiting for the clusters to reach quorum", () =>
      Promise.all([
        PorpoiseTrialCluster.start().then(attachClients),
        needs("group") ? startCluster(GROUP_CLUSTER, { topology: "group" }) : undefined,
        needs("witness") ? startCluster(WITNESS_CLUSTER, SPECS["raft with a witness"]) : undefined,
      ]),
    );
    return new TopologyVariantClusters(...clusters);
  }

  /**
   * Resolves when the variant is in effect. Proxies stay deployed but idle while other variants are measured.
   */
  async applyVariant(variant: TopologyVariant): Promise<ClusterWithClients> {
    const spec = SPECS[variant];
    const cluster = spec.topology === "group" ? this.group : "witness" in spec ? this.witness : this.direct;
    if (!cluster) throw new Error(`the cluster of the variant "${variant}" was not started`);
    if ("witness" in spec) return cluster;
    const { ref } = cluster.subject;
    const args = ["-n", ref.namespace, "patch", "mysqlcluster", ref.name, "--type=merge"];
    await kubectl([...args, "-p", JSON.stringify({ spec })]);
    await waitForHealthyCluster(ref, WAIT_OPTIONS);
    await waitForFaultToleranceReason(ref, spec.topology === "async" ? "LossyAsync" : "AsExpected");
    if (!("proxy" in spec)) return cluster;
    await replaceProxyPods(ref);
    // HAProxy serves all other ports of a Router pod.
    const port = spec.proxy.type === "router" ? PROXY_PORTS.split : PROXY_PORTS.write;
    const service = resourceNames.proxy(ref.name);
    return (this.proxiedByPort[port] ??= attachClients(await cluster.subject.withService(service), port));
  }

  async remove(): Promise<void> {
    const clusters = [this.direct, this.group, this.witness].flatMap((cluster) => cluster ?? []);
    const proxied = Object.values(this.proxiedByPort);
    await Promise.all([...clusters, ...proxied].map((cluster) => cluster.clients.end()));
    for (const { subject } of proxied) subject.close();
    await Promise.all(clusters.map(({ subject }) => subject.remove()));
  }
}

/** The reason of the FaultTolerant condition shows whether commits wait for replicas. */
const waitForFaultToleranceReason = (ref: ClusterRef, expectedReason: string): Promise<void> =>
  waitFor(`the FaultTolerant condition to have reason ${expectedReason}`, WAIT_OPTIONS, async () => {
    const { conditions } = (await readCluster(ref))?.status ?? {};
    const reason = conditions?.find(({ type }) => type === "FaultTolerant")?.reason;
    return reason === expectedReason ? { value: undefined } : String(reason);
  });

/**
 * Replaces all proxy pods at once, because a graceful rollout takes two minutes. Waits until the previous
 * pods have exited, because they would disconnect clients during a trial.
 */
async function replaceProxyPods(ref: ClusterRef): Promise<void> {
  const run = (...args: string[]): Promise<string> => kubectl(["-n", ref.namespace, ...args]);
  const previous = (await run("get", "pods", "-o", "name"))
    .split("\n")
    .filter((pod) => pod.startsWith(`pod/${resourceNames.proxy(ref.name)}-`));
  if (previous.length > 0) {
    await run("delete", "replicasets", "--all");
    await run("delete", ...previous, "--grace-period=1", "--ignore-not-found", "--wait=false");
  }
  await waitForReadyProxyPods(ref, 2, WAIT_OPTIONS.deadlineMs);
  await sleep(ENDPOINT_SETTLE_MS);
}
