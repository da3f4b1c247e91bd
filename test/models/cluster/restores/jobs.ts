/** Simulates Kubernetes' Job controller, and the life of the process in each Job's pod. */
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { Job } from "../../../../capabilities/backup/jobs/jobs";
import type { Pod } from "../../../../lib/kube/objects";
import { merge } from "../../../kit/controller/mergePatch";
import { NAMESPACE, type ValidatingKube } from "../simulated/apiServer";
import { describeMissing, recordWarning } from "../simulated/kubelet";
import { buildOwnerReferences, isJobPod } from "../simulated/workloads";

/** Takes one step in each moment, and returns the Job's result. */
export type Program = Generator<"working" | "blocked", object>;

export class SimulatedJobs {
  private readonly processes = new Map<
    string | undefined,
    { readonly pod: Pod; readonly program: Program }
  >();

  constructor(
    private readonly server: ValidatingKube,
    private readonly startProgram: (command: string, config: unknown, pod: Pod) => Program,
  ) {}

  /** Returns whether a process has made progress. */
  advance(): boolean {
    const { server, processes } = this;
    const progress = [...processes.values()].map(({ pod, program }) => this.runProcess(pod, program));
    for (const pod of server.all<Pod>("Pod").filter(isJobPod)) this.startPod(pod);
    for (const job of server.all<Job>("Job")) this.syncJob(job);
    return progress.includes(true);
  }

  /** The process of a deleted pod takes one last step, which on a lost node is delayed until the node returns. */
  private runProcess(pod: Pod, program: Program): boolean {
    const { server, processes } = this;
    if (server.isOnLostNode(pod)) return false;
    const current = server.all("Pod").find(({ metadata }) => metadata.uid === pod.metadata.uid);
    const { done, value } = program.next();
    if (done || !current) processes.delete(pod.metadata.uid);
    if (done && current) {
      const hasFailed = "error" in value;
      const terminated = { exitCode: Number(hasFailed), message: JSON.stringify(value) };
      const containerStatuses = [{ name: "backup", restartCount: 0, state: { terminated } }];
      server.update(current, { status: { phase: hasFailed ? "Failed" : "Succeeded", containerStatuses } });
    }
    return value !== "blocked";
  }

  private startPod(pod: Pod): void {
    const { server } = this;
    const { metadata, spec, status } = pod;
    if (spec?.nodeName === undefined || status?.phase !== "Pending" || server.isOnLostNode(pod)) return;
    const [missing] = (spec.volumes ?? []).flatMap(({ secret }) =>
      describeMissing(server, "Secret", secret && { name: secret.secretName, optional: secret.optional }),
    );
    if (missing !== undefined) return recordWarning(server, pod, "FailedMount", missing);
    const config: unknown = JSON.parse(metadata.annotations![ANNOTATION.job]!);
    const program = this.startProgram(spec.containers[0]!.command!.at(-2)!, config, pod);
    this.processes.set(metadata.uid, { pod, program });
    server.update(pod, { status: { phase: "Running" } });
  }

  /** Porpoise's Jobs have no retries, so a Job creates one pod. */
  private syncJob(job: Job): void {
    const { server } = this;
    const { metadata, spec, status } = job;
    const name = `${metadata.name}-${parseInt(metadata.uid!)}`;
    if (!status) {
      const labels = { "batch.kubernetes.io/job-name": metadata.name };
      server.write(
        merge(spec!.template as Pod, {
          apiVersion: "v1",
          kind: "Pod",
          metadata: { name, namespace: NAMESPACE, labels, ownerReferences: buildOwnerReferences(job) },
          status: { phase: "Pending" },
        }),
      );
      return void server.update(job, { status: { active: 1 } });
    }
    if (status.conditions) return;
    const pod = server.findByName<Pod>("Pod", name);
    const finish = (type: string, reason: string) =>
      void server.update(job, { status: { active: 0, conditions: [{ type, status: "True", reason }] } });
    if (!pod || pod.status?.phase === "Failed") return finish("Failed", "BackoffLimitExceeded");
    if (pod.status?.phase === "Succeeded") return finish("Complete", "CompletionsReached");
    if (server.clockMs - Date.parse(metadata.creationTimestamp!) < spec!.activeDeadlineSeconds! * 1_000)
      return;
    server.remove(pod);
    finish("Failed", "DeadlineExceeded");
  }
}
