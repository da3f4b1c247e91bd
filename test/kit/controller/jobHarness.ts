/**
 * Extends the cluster harness with a simulation of the Kubernetes Job controller and the Jobs' containers.
 */
import type { JobProgress } from "../../../api/wire/jobProgress";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { Job } from "../../../capabilities/backup/jobs/jobs";
import type { KubeObject } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "./clusterHarness";

export class JobTestHarness extends ClusterTestHarness {
  jobs(): Job[] {
    return this.kube.all("Job");
  }

  /** Gives each Job a pod, which is running by default. */
  startJobs(status: object = { phase: "Running" }): void {
    for (const job of this.jobs()) {
      const { name, namespace, uid = "" } = job.metadata;
      if (this.findJobPod(name)) continue;
      const { labels, annotations } = job.spec?.template.metadata ?? {};
      const own = { ...labels, "batch.kubernetes.io/job-name": name };
      const owner = { apiVersion: "batch/v1", kind: "Job", name, uid };
      const metadata = {
        name: `${name}-x7k2p`,
        namespace,
        labels: own,
        annotations,
        ownerReferences: [owner],
      };
      this.kube.put({ apiVersion: "v1", kind: "Pod", metadata, status });
    }
  }

  findJobPod(job: string): KubeObject | undefined {
    return this.kube.all("Pod").find(({ metadata }) => metadata.name === `${job}-x7k2p`);
  }

  /** Simulates the Job publishing its progress in a pod annotation. */
  reportJobProgress(job: string, progress: JobProgress): void {
    const annotations = { "porpoise.dev/progress": JSON.stringify(progress) };
    this.kube.update(this.findJobPod(job)!, { metadata: { annotations } });
  }

  /** Terminates the Job's container, with `result` as its termination message if given. */
  finishJob(job: string, result: object | undefined, exitCode = 0): void {
    const message = result && JSON.stringify(result);
    const terminated = { exitCode, ...(message !== undefined && { message }) };
    const status = {
      phase: exitCode === 0 ? "Succeeded" : "Failed",
      containerStatuses: [{ name: "backup", state: { terminated } }],
    };
    this.kube.putStatus(this.findJobPod(job)!, status);
  }

  getJobConfig({ spec }: Job): Readonly<Record<string, unknown>> {
    const text = spec?.template.metadata?.annotations?.[ANNOTATION.job] ?? "{}";
    return JSON.parse(text) as Readonly<Record<string, unknown>>;
  }
}
