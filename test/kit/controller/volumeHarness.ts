/** Simulates volume deletion, and members that restart on empty volumes. */
import { expect } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { SAMPLE_VOTER_NAMES } from "./clusterHarness";
import { OperationTestHarness } from "./operationHarness";

/**
 * As in Kubernetes, a deleted volume remains until its pod is gone, and then both are recreated. An instance
 * with an empty volume gets a new member ID.
 */
export class VolumeTestHarness extends OperationTestHarness {
  private memberIdCounter = 1;
  private readonly memberIds = new Map<string, string>();
  leader = "shop-0";
  term = 1;

  claim(name: string): KubeObject | undefined {
    return this.kube.find(`PersistentVolumeClaim retail/data-${name}-0`);
  }

  deleteVolumes(...names: readonly string[]): void {
    for (const name of names) {
      const claim = this.claim(name)!;
      this.kube.update(claim, { metadata: { deletionTimestamp: "2026-11-21T12:00:00Z" } });
    }
  }

  listInstancesWithDeletedVolume(): readonly string[] {
    return this.listInstanceNames().filter(
      (name) => this.claim(name)?.metadata.deletionTimestamp !== undefined,
    );
  }

  listInstanceNames(): readonly string[] {
    return SAMPLE_VOTER_NAMES.slice(0, this.cluster().spec.instances ?? 3);
  }

  listInstancesWithoutPod(): readonly string[] {
    return this.listInstanceNames().filter((name) => !this.kube.find(`Pod retail/${name}-0`));
  }

  /**
   * Recreates missing pods. A deleted volume is replaced by an empty one, whose clone completes immediately.
   */
  recreatePods(): void {
    for (const name of this.listInstancesWithoutPod()) {
      if (!this.listInstancesWithDeletedVolume().includes(name)) continue;
      this.kube.objects.delete(`PersistentVolumeClaim retail/data-${name}-0`);
      this.memberIds.set(name, `${name}.${++this.memberIdCounter}`);
    }
    this.syncStatefulSets();
    this.refreshMemberStatuses();
  }

  completeSwitchover(): void {
    this.leader = this.listInstanceNames().find((name) => name !== this.leader) ?? this.leader;
    this.term += 1;
    this.refreshMemberStatuses();
  }

  refreshMemberStatuses(): void {
    this.simulateHealthyMembers([
      this.leader,
      ...this.listInstanceNames().filter((name) => name !== this.leader),
    ]);
    const voters = this.listInstanceNames().map((name) => this.memberIds.get(name) ?? `${name}.1`);
    for (const name of this.listInstanceNames()) {
      const found = this.agents.members.get(name)!;
      const configuration = { ...found.configuration!, voters };
      const memberId = this.memberIds.get(name) ?? `${name}.1`;
      this.agents.members.set(name, { ...found, configuration, memberId, term: this.term });
    }
  }

  /** Reconciles until the cluster is stable. Returns the pod deletions and switchovers in order. */
  async settle(): Promise<string[]> {
    const disruptions: string[] = [];
    for (let round = 0; round < 30; round++) {
      const [calls, requestCount] = [this.kube.calls.length, this.agents.requests.length];
      await this.reconcile();
      disruptions.push(...this.kube.calls.slice(calls).filter((call) => call.startsWith("delete Pod ")));
      const transfers = this.agents.requests.slice(requestCount);
      disruptions.push(...transfers);
      expect(this.listInstancesWithoutPod().length).toBeLessThanOrEqual(1);
      if (transfers.length > 0) this.completeSwitchover();
      this.recreatePods();
    }
    return disruptions;
  }
}
