/** Extends the backup harness with a simulated binary log archiver and its Deployment. */
import { ARCHIVE_ANNOTATION, type ArchiveState } from "../../../api/wire/archiveState";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { Deployment } from "../../../capabilities/backup/archive/deployment";
import type { KubeObject } from "../../../lib/kube/objects";
import { BackupTestHarness } from "./backupHarness";

export class ArchiveTestHarness extends BackupTestHarness {
  private podCounter = 0;

  deployment(): Deployment | undefined {
    return this.kube.find<Deployment>("Deployment retail/shop-archive");
  }

  getArchiverConfig(): Readonly<Record<string, unknown>> {
    const { annotations } = this.deployment()?.spec?.template.metadata ?? {};
    return JSON.parse(annotations?.[ANNOTATION.job] ?? "{}") as Readonly<Record<string, unknown>>;
  }

  pod(): KubeObject | undefined {
    return this.kube.all("Pod").find(({ metadata }) => metadata.name.startsWith("shop-archive-"));
  }

  /** Simulates Kubernetes: deletes the pod and, if the Deployment exists, creates one from its template. */
  startPod(status: object = { phase: "Running" }): void {
    const before = this.pod();
    if (before) this.kube.objects.delete(`Pod retail/${before.metadata.name}`);
    const deployment = this.deployment();
    if (!deployment) return;
    const { labels = {}, annotations = {} } = deployment.spec?.template.metadata ?? {};
    const metadata = { name: `shop-archive-${++this.podCounter}`, namespace: "retail", labels, annotations };
    this.kube.put({ apiVersion: "v1", kind: "Pod", metadata, status });
  }

  /** Simulates the archiver publishing its state in a pod annotation. */
  reportArchiveState(state: Partial<ArchiveState>): void {
    const text = JSON.stringify({ at: new Date(this.nowMs).toISOString(), bytes: 1, ...state });
    this.kube.update(this.pod()!, { metadata: { annotations: { [ARCHIVE_ANNOTATION]: text } } });
  }
}
