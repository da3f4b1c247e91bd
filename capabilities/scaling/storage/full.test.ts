/**
 * Measures the write outage when every volume of a paused cluster is full. The simulation models the delays
 * of the sweep, the storage driver, the kubelets and the agents' disk measurements.
 */
import { expect, test } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import type { ReconcileResult } from "../../core/queue/queue";
import type { VolumeClaim } from "./volume";

const GI = 2 ** 30;
const SWEEP_S = 30;
/** The interval at which the kubelet syncs an unchanged pod's volumes. */
const NODE_S = 75;
/** The interval at which the agents measure disk usage. */
const MEASUREMENT_S = 10;
const STORAGE_S = 2;

const secondsAfter = (result: ReconcileResult | undefined): number =>
  Math.ceil((result?.requeueAfterMs ?? SWEEP_S * 1_000) / 1_000);

class FullCluster extends ClusterTestHarness {
  private seconds = 0;
  private nextReconcileSeconds = 0;
  private readonly requestedAtByClaim = new Map<string, number>();
  private readonly lastPodState = new Map<string, string>();

  private claims(): VolumeClaim[] {
    return this.kube.all("PersistentVolumeClaim");
  }

  private bytesOf = (claim: VolumeClaim): number =>
    Number.parseInt(String(claim.status?.capacity?.["storage"]), 10) * GI;

  /** The agents measure their file systems, where 10 GiB is in use. */
  private measure(): void {
    for (const claim of this.claims()) {
      const name = SAMPLE_VOTER_NAMES.find((one) => claim.metadata.name.includes(one)) ?? "";
      const found = this.agents.members.get(name);
      const totalBytes = this.bytesOf(claim);
      const disk = { totalBytes, freeBytes: totalBytes - 10 * GI };
      if (found) this.agents.members.set(name, { ...found, disk });
    }
  }

  /** The storage driver expands the disk and leaves the file system to the node. */
  private simulateDriver(): void {
    for (const claim of this.claims()) {
      const [asked, has] = [
        claim.spec?.resources?.requests?.["storage"],
        claim.status?.capacity?.["storage"],
      ];
      if (asked === has || claim.status?.conditions) continue;
      const since = this.requestedAtByClaim.get(claim.metadata.name) ?? this.seconds;
      this.requestedAtByClaim.set(claim.metadata.name, since);
      if (this.seconds < since + STORAGE_S) continue;
      const conditions = [{ type: "FileSystemResizePending", status: "True" }];
      this.kube.putStatus(claim, { ...claim.status, conditions });
      this.nextReconcileSeconds = this.seconds + 1; // The watch triggers a reconcile.
    }
  }

  private simulateKubelet(): void {
    for (const pod of this.kube.all<Pod>("Pod")) {
      const { name, annotations } = pod.metadata;
      const text = JSON.stringify(annotations);
      const isChanged = (this.lastPodState.get(name) ?? text) !== text;
      this.lastPodState.set(name, text);
      if (!isChanged && this.seconds % NODE_S !== 0) continue;
      const claim = this.claims().find(({ metadata }) => metadata.name === `data-${name}`);
      if (!claim?.status?.conditions) continue;
      this.kube.putStatus(claim, { capacity: claim.spec?.resources?.requests });
    }
  }

  /** Returns the seconds from the volumes filling up, unnoticed, until all of them have free space. */
  async measureOutage(): Promise<number> {
    this.nextReconcileSeconds = secondsAfter(await this.reconcile());
    while (this.claims().some((claim) => this.bytesOf(claim) <= 10 * GI)) {
      this.seconds += 1;
      if (this.seconds > 300) throw new Error("the volumes were not expanded within five minutes");
      if (this.seconds % MEASUREMENT_S === 0) this.measure();
      this.simulateDriver();
      this.simulateKubelet();
      if (this.seconds < this.nextReconcileSeconds) continue;
      this.nextReconcileSeconds = this.seconds + secondsAfter(await this.reconcile());
    }
    return this.seconds;
  }
}

test("expands the full volumes of a paused cluster without waiting for the kubelet's periodic sync", async () => {
  const harness = new FullCluster();
  const storage = { size: "10Gi", autoGrow: { max: "100Gi" } };
  await harness.createReadyCluster({ storage });
  harness.applySpec({ storage, paused: true });
  expect(await harness.measureOutage()).toBeLessThan(25);
  const notes = harness.kube.all("Pod").map(({ metadata }) => metadata.annotations?.["porpoise.dev/grows"]);
  expect(notes).toEqual(SAMPLE_VOTER_NAMES.map((name) => `data-${name}-0=13Gi`));
});

test("does not poll a paused cluster without autoGrow", async () => {
  const harness = new FullCluster();
  await harness.createReadyCluster();
  harness.applySpec({ paused: true });
  expect((await harness.reconcile())?.requeueAfterMs).toBeUndefined();
});
