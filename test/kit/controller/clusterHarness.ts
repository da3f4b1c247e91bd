/** Runs the controller for one cluster, one reconcile at a time, and simulates Kubernetes and the agents. */
import { expect } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { listDeclaredMembers } from "../../../api/kinds/members";
import { createTestReconcilers } from "./reconcilers";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { KubeObjectApplier } from "../../../lib/kube/apply";
import type { KubeObject } from "../../../lib/kube/objects";
import { reconcileCluster } from "../../../capabilities/core/loop/reconcile";
import {
  FakeAgents,
  FakeKube,
  buildSampleMemberStatus,
  buildSamplePrimarySlice,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "./fakes";
import type { ReconcileDependencies } from "../../../capabilities/core/loop/dependencies";

export const SAMPLE_VOTER_NAMES = ["shop-0", "shop-1", "shop-2"];

interface StoredStatefulSet extends KubeObject {
  readonly spec: {
    readonly template: { readonly metadata: KubeObject["metadata"]; readonly spec: object };
    readonly volumeClaimTemplates?: readonly (Pick<KubeObject, "metadata"> & Pick<Claim, "spec">)[];
  };
}

/** Creates the dependencies of a freshly started controller. `nowMs` returns epoch milliseconds. */
export function createFakeControllerDependencies(
  kube: FakeKube,
  agents: FakeAgents,
  nowMs: () => number,
): ReconcileDependencies {
  const memory = { lastIntentByPod: new Map<string, string>(), bundleSentAtByPod: new Map<string, number>() };
  const applier = new KubeObjectApplier(kube, nowMs);
  return {
    kube,
    agents,
    applier,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    validate: () => [],
    reconcilers: createTestReconcilers(),
    ...memory,
    now: () => new Date(nowMs()),
  };
}

interface Claim extends KubeObject {
  readonly spec?: { readonly resources?: { readonly requests?: Readonly<Record<string, string>> } };
}

export class ClusterTestHarness {
  nowMs = Date.parse("2026-11-21T12:00:00Z");
  /** How far the controller's clock is ahead of the API server's. */
  clockSkewMs = 0;
  readonly kube = new FakeKube(() => this.nowMs - this.clockSkewMs);
  readonly agents = new FakeAgents();
  dependencies: ReconcileDependencies;

  constructor() {
    this.dependencies = createFakeControllerDependencies(this.kube, this.agents, () => this.nowMs);
  }

  /** Advances the clock by one second and reconciles once. */
  reconcile() {
    this.nowMs += 1_000;
    return reconcileCluster(this.dependencies, "retail/shop");
  }

  async reconcileTimes(count: number): Promise<void> {
    for (let run = 0; run < count; run++) await this.reconcile();
  }

  /** Creates the cluster and reconciles once. */
  async createCluster(...parts: Parameters<typeof buildSampleCluster>): Promise<void> {
    this.kube.put(buildSampleCluster(...parts));
    await this.reconcile();
  }

  /** Changes the spec and reconciles once. */
  async reconcileSpec(spec: MySQLClusterSpec): Promise<void> {
    this.applySpec(spec);
    await this.reconcile();
  }

  cluster(): MySQLCluster {
    return this.kube.find<MySQLCluster>("MySQLCluster retail/shop")!;
  }

  listStatefulSetNames(): string[] {
    return this.kube.all("StatefulSet").map(({ metadata }) => metadata.name);
  }

  condition(wanted: string) {
    const found = this.cluster().status?.conditions?.find(({ type }) => type === wanted);
    const { status, reason, message } = found ?? {};
    return { status, reason, message };
  }

  /** Returns the messages of the events with the given reason. */
  events(wanted: string): string[] {
    return this.kube
      .all<KubeObject & { reason: string; message: string }>("Event")
      .filter(({ reason }) => reason === wanted)
      .map(({ message }) => message);
  }

  listDeleteCalls(kind: string): string[] {
    return this.kube.calls.filter((call) => call.startsWith(`delete ${kind} `));
  }

  /** Marks every StatefulSet as observed and creates its missing volumes and pods. */
  syncStatefulSets(): void {
    const { kube, nowMs } = this;
    for (const set of kube.all<StoredStatefulSet>("StatefulSet")) {
      kube.update(set, { status: { observedGeneration: set.metadata.generation } });
      const name = `${set.metadata.name}-0`;
      for (const template of set.spec.volumeClaimTemplates ?? []) this.ensureVolume(name, template);
      if (kube.find(`Pod retail/${name}`)) continue;
      const { labels, annotations } = set.spec.template.metadata;
      const creationTimestamp = new Date(nowMs).toISOString();
      const metadata = { name, namespace: "retail", uid: `${name}-${nowMs}`, labels, annotations };
      const ready = { type: "Ready", status: "True", lastTransitionTime: creationTimestamp };
      const status = { phase: "Running", podIP: "10.0.0.1", conditions: [ready] };
      kube.put({ apiVersion: "v1", kind: "Pod", metadata, spec: set.spec.template.spec, status });
    }
  }

  private ensureVolume(pod: string, template: Partial<Claim>): void {
    const name = `data-${pod}`;
    if (this.kube.find(`PersistentVolumeClaim retail/${name}`)) return;
    const metadata = { ...template.metadata, name, namespace: "retail" };
    const { spec } = template;
    const status = { capacity: spec?.resources?.requests };
    this.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec, status });
  }

  /** Simulates the storage driver by giving every volume its requested size. */
  expandVolumes(): void {
    for (const claim of this.kube.all<Claim>("PersistentVolumeClaim"))
      this.kube.put({ ...claim, status: { capacity: claim.spec?.resources?.requests } });
  }

  /**
   * Makes every member in the spec respond. `names` are the voters. The first is the primary and publishes
   * its EndpointSlice.
   */
  simulateHealthyMembers(
    names: readonly string[] = SAMPLE_VOTER_NAMES,
    more: Partial<MemberStatus> = {},
  ): void {
    const { agents } = this;
    const [primary = ""] = names;
    const voters = names.map((name) => `${name}.1`);
    const { generation = 1, annotations } = this.cluster().metadata;
    const clusterId = annotations?.["porpoise.dev/cluster-id"];
    const configuration = { term: 1, version: 1, voters, witnesses: [], k: 1 };
    const common = { configuration, generation, clusterId };
    const needed = Math.floor(names.length / 2) + 1;
    const quorum = { voters: names.length, needed, alive: names.length };
    for (const name of [...names, ...listDeclaredMembers(this.cluster()).map((one) => one.name)])
      agents.members.set(name, buildSampleMemberStatus(name, { ...common, role: "replica" }));
    agents.members.set(
      primary,
      buildSampleMemberStatus(primary, { ...common, quorum, role: "primary", ...more }),
    );
    this.kube.put(buildSamplePrimarySlice(undefined, `${primary}-0`));
  }

  async createReadyCluster(
    spec: MySQLClusterSpec = {},
    voters: readonly string[] = SAMPLE_VOTER_NAMES,
  ): Promise<void> {
    await this.createCluster(spec);
    this.syncStatefulSets();
    this.simulateHealthyMembers(voters);
    await this.reconcileTimes(2);
    expect(this.cluster().status?.phase).toBe("Ready");
  }

  /** Simulates `kubectl apply`. */
  applySpec(spec: MySQLClusterSpec): void {
    this.kube.put({ ...this.cluster(), spec });
  }
}
