/**
 * Runs the controller on the fakes of test/kit/controller/, simulating Kubernetes and the agents until a
 * change is complete.
 */
import { isDeepStrictEqual } from "node:util";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { describeObjectRef, type KubeObject, type Pod, type KubeObjectRef } from "../../../lib/kube/objects";
import { FakeKube, buildSampleCluster } from "../../kit/controller/fakes";
import { createFakeControllerDependencies, ClusterTestHarness } from "../../kit/controller/clusterHarness";
import { SimulatedRaftAgents } from "./simulatedAgents";

interface SpecPatch {
  readonly replicas?: number;
  readonly resources?: { readonly requests: Readonly<Record<string, string>> };
}

interface Set extends KubeObject {
  readonly spec: {
    readonly volumeClaimTemplates?: readonly { readonly spec: SpecPatch }[];
    readonly replicas: number;
    readonly persistentVolumeClaimRetentionPolicy: { readonly whenDeleted: string };
    readonly template: { readonly metadata: KubeObject["metadata"]; readonly spec: object };
  };
}

const podUsing = (claim: string): string => `Pod retail/${claim.replace(/^data-/, "")}`;

/** An in-memory Kubernetes API that also records scaling to zero and volume expansion. */
class RecordingKube extends FakeKube {
  /** The instances whose pods were orphaned from their StatefulSet and keep running. */
  readonly orphanedInstances = new Set<string>();

  override async deleteAndOrphan(ref: KubeObjectRef, uid?: string): Promise<void> {
    this.orphanedInstances.add(ref.name);
    await super.deleteAndOrphan(ref, uid);
  }

  /** Kubernetes keeps a claim that a pod uses. */
  override async delete(ref: KubeObjectRef, uid?: string): Promise<void> {
    const claim = this.find(describeObjectRef(ref));
    if (ref.kind !== "PersistentVolumeClaim" || !claim || !this.find(podUsing(ref.name)))
      return super.delete(ref, uid);
    this.calls.push(`delete ${describeObjectRef(ref)}`);
    this.put({ ...claim, metadata: { ...claim.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" } });
  }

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
  override readonly kube = new RecordingKube();
  override readonly agents: SimulatedRaftAgents;
  private choiceIndex = 0;

  /** `choices` selects the winning candidate in each successive election. */
  constructor(choices: readonly number[]) {
    super();
    const choose = <T>(candidates: readonly T[]): T | undefined =>
      candidates[(choices[this.choiceIndex++ % choices.length] ?? 0) % Math.max(1, candidates.length)];
    this.agents = new SimulatedRaftAgents((action) => this.kube.calls.push(action), choose);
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
      const { status, metadata, spec } = this.cluster();
      const pods = this.listInstancesWith("Pod", "");
      this.agents.tick(
        pods,
        usesEphemeralStorage(spec) ? pods : this.listInstancesWith("PersistentVolumeClaim", "data-"),
      );
      const isResting =
        STABLE_PHASES.has(status?.phase ?? "") && status?.observedGeneration === metadata.generation;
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

  /** Removes deleted claims that no pod uses any more. */
  private finaliseDeletedClaims(): void {
    for (const { metadata } of this.kube.all("PersistentVolumeClaim"))
      if (metadata.deletionTimestamp !== undefined && !this.kube.find(podUsing(metadata.name)))
        this.kube.objects.delete(`PersistentVolumeClaim retail/${metadata.name}`);
  }

  /** Creates the pods and volumes of each StatefulSet, and collects garbage. */
  override syncStatefulSets(): void {
    const { kube, nowMs } = this;
    const sets = kube.all("StatefulSet") as Set[];
    this.finaliseDeletedClaims();
    for (const set of sets) {
      const { name } = set.metadata;
      const uid = `${name}-uid`;
      kube.put({ ...set, metadata: { ...set.metadata, uid }, status: { observedGeneration: 1 } } as never);
      if (set.spec.replicas > 0 && set.spec.volumeClaimTemplates) this.provisionVolume(set, uid);
      const pod = `${name}-0`;
      if (set.spec.replicas === 0) kube.objects.delete(`Pod retail/${pod}`);
      else if (!kube.find(`Pod retail/${pod}`)) {
        const { labels, annotations } = set.spec.template.metadata;
        const metadata = { name: pod, namespace: "retail", uid: `${pod}-${nowMs}`, labels, annotations };
        const status = { phase: "Running", podIP: "10.0.0.1" };
        kube.put({ apiVersion: "v1", kind: "Pod", metadata, spec: set.spec.template.spec, status } as never);
        this.agents.start(name, set.spec.volumeClaimTemplates === undefined);
      }
    }
    this.resize();
    this.collectGarbage(new Set(sets.map(({ metadata }) => metadata.name)));
  }

  /** Simulates the kubelet, which applies each container's resources and reports them in the status. */
  private resize(): void {
    for (const pod of this.kube.all("Pod") as Pod[]) {
      const containerStatuses = pod.spec?.containers.map(({ name, resources }) => ({ name, resources }));
      this.kube.put({ ...pod, status: { ...pod.status, containerStatuses } } as Pod);
    }
  }

  private provisionVolume({ metadata: { name, labels }, spec }: Set, uid: string): void {
    const isOwned = spec.persistentVolumeClaimRetentionPolicy.whenDeleted === "Delete";
    const key = `data-${name}-0`;
    const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name, uid };
    const found = this.kube.find<KubeObject & { spec?: SpecPatch }>(`PersistentVolumeClaim retail/${key}`);
    if (found?.metadata.deletionTimestamp !== undefined) return;
    const { ownerReferences: _, ...kept } = found?.metadata ?? { name: key, namespace: "retail", labels };
    const metadata = { ...kept, ...(isOwned && { ownerReferences: [owner] }) };
    const own = found?.spec ?? spec.volumeClaimTemplates?.[0]?.spec;
    const sized = { spec: own, status: { capacity: own?.resources?.requests } };
    const claim = { ...found, apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, ...sized };
    if (!isDeepStrictEqual(found, claim)) this.kube.put(claim);
  }

  private collectGarbage(sets: ReadonlySet<string>): void {
    sets.forEach((set) => this.kube.orphanedInstances.delete(set));
    for (const pod of this.listInstancesWith("Pod", ""))
      if (!sets.has(pod) && !this.kube.orphanedInstances.has(pod))
        this.kube.objects.delete(`Pod retail/${pod}-0`);
    this.finaliseDeletedClaims();
    for (const { metadata } of this.kube.all("PersistentVolumeClaim")) {
      const owner = metadata.ownerReferences?.[0]?.name;
      if (owner === undefined || sets.has(owner)) continue;
      this.kube.objects.delete(`PersistentVolumeClaim retail/${metadata.name}`);
      this.kube.calls.push(`delete PersistentVolumeClaim retail/${metadata.name}`);
    }
  }
}
