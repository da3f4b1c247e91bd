/** Simulates volume deletion, and members that restart on empty volumes. */
import { expect } from "vitest";
import type { KubeObject } from "../../kube/objects";
import { VOTERS } from "./playedCluster";
import { PlayedOperations } from "./playedOperations";

/**
 * As in Kubernetes, a deleted volume remains until its pod is gone, and then both are recreated. An instance
 * with an empty volume gets a new member ID.
 */
export class PlayedVolumes extends PlayedOperations {
  private lives = 1;
  private readonly ids = new Map<string, string>();
  leader = "shop-0";
  term = 1;

  claim(name: string): KubeObject | undefined {
    return this.kube.find(`PersistentVolumeClaim retail/data-${name}-0`);
  }

  deleteVolumes(...names: readonly string[]): void {
    for (const name of names) {
      const claim = this.claim(name)!;
      this.kube.put({
        ...claim,
        metadata: { ...claim.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" },
      });
    }
  }

  lost(): readonly string[] {
    return this.names().filter((name) => this.claim(name)?.metadata.deletionTimestamp !== undefined);
  }

  names(): readonly string[] {
    return VOTERS.slice(0, this.cluster().spec.instances ?? 3);
  }

  away(): readonly string[] {
    return this.names().filter((name) => !this.kube.find(`Pod retail/${name}-0`));
  }

  /**
   * Recreates missing pods. A deleted volume is replaced by an empty one, whose clone completes immediately.
   */
  comeBack(): void {
    for (const name of this.away()) {
      if (!this.lost().includes(name)) continue;
      this.kube.objects.delete(`PersistentVolumeClaim retail/data-${name}-0`);
      this.ids.set(name, `${name}.${++this.lives}`);
    }
    this.kubernetes();
    this.answer();
  }

  handOver(): void {
    this.leader = this.names().find((name) => name !== this.leader) ?? this.leader;
    this.term += 1;
    this.answer();
  }

  answer(): void {
    this.serve([this.leader, ...this.names().filter((name) => name !== this.leader)]);
    const voters = this.names().map((name) => this.ids.get(name) ?? `${name}.1`);
    for (const name of this.names()) {
      const found = this.agents.members.get(name)!;
      const configuration = { ...found.configuration!, voters };
      const memberId = this.ids.get(name) ?? `${name}.1`;
      this.agents.members.set(name, { ...found, configuration, memberId, term: this.term });
    }
  }

  /** Reconciles until the cluster is stable. Returns the pod deletions and switchovers in order. */
  async settle(): Promise<string[]> {
    const taken: string[] = [];
    for (let round = 0; round < 30; round++) {
      const [calls, asked] = [this.kube.calls.length, this.agents.asked.length];
      await this.run();
      taken.push(...this.kube.calls.slice(calls).filter((call) => call.startsWith("delete Pod ")));
      const transfers = this.agents.asked.slice(asked);
      taken.push(...transfers);
      expect(this.away().length).toBeLessThanOrEqual(1);
      if (transfers.length > 0) this.handOver();
      this.comeBack();
    }
    return taken;
  }
}
