/**
 * Runs the controller on the fakes of test/kit/controller/, simulating Kubernetes and the agents until a
 * change is complete.
 */
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject, KubeObjectRef, Pod, StatefulSet } from "../../../lib/kube/objects";
import { FakeKube, buildSampleCluster } from "../../kit/controller/fakes";
import { createFakeControllerDependencies, ClusterTestHarness } from "../../kit/controller/clusterHarness";
import { SimulatedAgents } from "../../models/cluster/simulated/agents";
import type { Claim } from "../../models/cluster/simulated/validation";
import { buildOwnerReferences } from "../../models/cluster/simulated/workloads";

interface SpecPatch {
  readonly replicas?: number;
  readonly resources?: { readonly requests: Readonly<Record<string, string>> };
}

/** An in-memory Kubernetes API that also records scaling to zero and volume expansion. */
class RecordingKube extends FakeKube {
  override async patch<T extends KubeObject>(ref: KubeObjectRef, change: object): Promise<T> {
    const { replicas, resources } = (change as { spec?: SpecPatch }).spec ?? {};
    const size = resources?.requests["storage"];
    if (size !== undefined) this.calls.push(`grow ${ref.name.replace(/^data-(.*)-0$/, "$1")} ${size}`);
    if (ref.kind === "StatefulSet" && replicas === 0) this.calls.push(`down ${ref.name}`);
    return super.patch<T>(ref, change);
  }
}

/** More reconciles than any generated change needs. */
const MAX_RECONCILES = 400;
/** The cluster counts as settled after this many consecutive reconciles without an effect. */
const IDLE_RECONCILES = 4;
const STABLE_PHASES = new Set(["Ready", "Stopped", "Paused"]);

export class ConvergingClusterSimulation extends ClusterTestHarness {
  override readonly kube = new RecordingKube(() => this.nowMs);
  override readonly agents: SimulatedAgents;
  private choiceIndex = 0;

  /** `choices` selects the winning candidate in each successive election. */
  constructor(choices: readonly number[]) {
    super();
    this.agents = new SimulatedAgents(this.kube, {
      mysqldMebibytes: 1,
      chooseLeader: (candidates) =>
        candidates[(choices[this.choiceIndex++ % choices.length] ?? 0) % candidates.length],
      onAction: (action) => this.kube.calls.push(action),
    });
    this.dependencies = createFakeControllerDependencies(this.kube, this.agents, () => this.nowMs);
  }

  async createAndSettle(spec: MySQLClusterSpec): Promise<void> {
    this.kube.put(buildSampleCluster(spec));
    await this.settle();
  }

  /** Simulates a release with a new agent bundle. Existing pods keep running the old agent. */
  async upgradeOperator(): Promise<void> {
    this.agents.releaseSha256 = "new";
    this.dependencies = { ...this.dependencies, bundle: { code: Buffer.from("agent"), sha256: "new" } };
    await this.settle();
  }

  async applyAndSettle(spec: MySQLClusterSpec): Promise<void> {
    this.applySpec(spec);
    await this.settle();
  }

  /** Reconciles until nothing changes. Throws if the cluster does not settle. */
  private async settle(): Promise<void> {
    let quiet = 0;
    for (let run = 0; run < MAX_RECONCILES && quiet < IDLE_RECONCILES; run++) {
      const before = this.listActions().length;
      const objects = this.kube.objects.size;
      await this.reconcile();
      this.syncStatefulSets();
      this.agents.advance();
      const { spec, status, metadata } = this.cluster();
      const phase = status?.phase ?? "";
      const isStable = STABLE_PHASES.has(phase) || (phase === "ReadOnly" && spec.readOnly === true);
      const isResting = isStable && status?.observedGeneration === metadata.generation;
      const isQuiet = before === this.listActions().length && objects === this.kube.objects.size;
      quiet = isResting && isQuiet ? quiet + 1 : 0;
    }
    if (quiet < IDLE_RECONCILES)
      throw new Error(`the cluster did not settle: ${JSON.stringify(this.cluster().status?.conditions)}`);
  }

  /** Returns the actions in order: deletions, scale-downs, switchovers and agent updates. */
  listActions(): string[] {
    return this.kube.calls.filter((call) => !/^(apply|status|delete Event) /.test(call));
  }

  /** Returns the names of the instances that have an object of this kind. */
  listInstancesWith(kind: string, prefix: string): string[] {
    return this.kube.all(kind).map(({ metadata: { name } }) => name.slice(prefix.length).replace(/-0$/, ""));
  }

  /** Creates the pods and volumes of each StatefulSet, and collects garbage. */
  override syncStatefulSets(): void {
    this.releaseDeletedClaims();
    for (const set of this.kube.all<StatefulSet>("StatefulSet")) this.syncStatefulSet(set);
    this.runKubelet();
    for (const { kind, metadata } of this.kube.collectGarbage())
      if (kind === "PersistentVolumeClaim") this.kube.calls.push(`delete ${kind} retail/${metadata.name}`);
    this.releaseDeletedClaims();
  }

  private syncStatefulSet(set: StatefulSet): void {
    const { kube } = this;
    const { replicas, template, volumeClaimTemplates } = set.spec!;
    const name = `${set.metadata.name}-0`;
    const pod = kube.find(`Pod retail/${name}`);
    kube.update(set, { status: { observedGeneration: set.metadata.generation } });
    if (replicas === 0) return pod && kube.remove(pod);
    if (volumeClaimTemplates) this.provisionVolume(set);
    const metadata = { name, namespace: "retail", ownerReferences: buildOwnerReferences(set) };
    if (pod) return void kube.update(pod, { metadata });
    const status = { phase: "Running", podIP: "10.0.0.1" };
    kube.update(template as Pod, { apiVersion: "v1", kind: "Pod", metadata, status });
  }

  /** Kubernetes keeps a deleted claim until no pod uses it. */
  private releaseDeletedClaims(): void {
    for (const claim of this.kube.all("PersistentVolumeClaim")) {
      const { name, deletionTimestamp } = claim.metadata;
      if (deletionTimestamp !== undefined && !this.kube.find(`Pod retail/${name.replace(/^data-/, "")}`))
        this.kube.update(claim, { metadata: { finalizers: null } });
    }
  }

  /** Simulates the kubelet, which starts each container, applies its resources and reports them in the status. */
  private runKubelet(): void {
    for (const pod of this.kube.all<Pod>("Pod")) {
      const containerStatuses = pod.spec?.containers.map(({ name, resources }) => ({
        name,
        resources,
        state: { running: {} },
      }));
      this.kube.update(pod, { status: { containerStatuses } });
    }
  }

  private provisionVolume(set: StatefulSet): void {
    const { persistentVolumeClaimRetentionPolicy, volumeClaimTemplates } = set.spec!;
    const name = `data-${set.metadata.name}-0`;
    const finalizers = ["kubernetes.io/pvc-protection"];
    const claim = this.kube.find<Claim>(`PersistentVolumeClaim retail/${name}`) ?? {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name, namespace: "retail", labels: set.metadata.labels, finalizers },
      spec: volumeClaimTemplates?.[0]?.spec,
    };
    if (claim.metadata.deletionTimestamp !== undefined) return;
    const isOwned = persistentVolumeClaimRetentionPolicy?.whenDeleted === "Delete";
    this.kube.update(claim, {
      metadata: { ownerReferences: isOwned ? buildOwnerReferences(set) : null },
      status: { capacity: claim.spec?.resources?.requests },
    });
  }
}
