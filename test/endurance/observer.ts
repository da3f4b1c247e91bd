/** Records the elections, backups, restore tests and resource usage of an endurance run. */
import { readdirSync } from "node:fs";
import { basename } from "node:path";
import { readPrivateMemoryBytes } from "../../agent/runtime/hostStats";
import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule } from "../../api/kinds/mysqlbackupschedule";
import type { KubeObject } from "../../lib/kube/objects";
import { listPodProcesses } from "../../sandbox/faults";
import { kubectlJson } from "../../sandbox/kube";
import { readLongestCpuWaitMs } from "../kit/cluster/cpuWaits";
import { readInstancePods, readMemberStatuses } from "../kit/cluster/read";
import { findWritablePrimary } from "../kit/cluster/snapshot";
import { ENDURANCE_CLUSTER } from "./dataset";
import type { UsageSample } from "./verdict";

const { namespace } = ENDURANCE_CLUSTER;

/** Events expire by themselves, and the run creates the operations. */
const COUNTED_KINDS = [
  ...["Pod", "Job", "ReplicaSet", "ControllerRevision", "PersistentVolumeClaim", "Secret", "ConfigMap"],
  ...["Service", "EndpointSlice", "ServiceAccount", "Role", "RoleBinding", "MySQLBackup"],
];

export interface ObservedElection {
  readonly atMs: number;
  readonly term: number;
  /** The longest time that an agent had just waited for a CPU. */
  readonly cpuWaitMs: number;
}

export class EnduranceObserver {
  readonly elections: ObservedElection[] = [];
  readonly usage: UsageSample[] = [];
  /** The last phase of each backup that has existed. */
  readonly backupPhases = new Map<string, string>();
  readonly deletedBackups = new Set<string>();
  /** The result of each restore test, by its end time. */
  readonly restoreTests = new Map<string, { readonly reason: string; readonly message?: string }>();

  constructor(private term: number) {}

  async pollTerm(): Promise<void> {
    const members = await readMemberStatuses(await readInstancePods(ENDURANCE_CLUSTER));
    const term = findWritablePrimary({ members })?.term ?? 0;
    if (term <= this.term) return;
    this.term = term;
    const atMs = Date.now();
    const cpuWaitMs = await readLongestCpuWaitMs(ENDURANCE_CLUSTER, atMs - 15_000).catch(() => 0);
    this.elections.push({ atMs, term, cpuWaitMs });
  }

  async pollObjects(): Promise<void> {
    const atMs = Date.now();
    const objects = await listObjects(namespace, [...COUNTED_KINDS, "MySQLBackupSchedule"]);
    const select = <T>(kind: string) =>
      objects.filter((object) => object.kind === kind) as (KubeObject & T)[];
    for (const kind of COUNTED_KINDS)
      this.usage.push({ subject: kind, unit: "objects", value: select(kind).length, atMs });

    const backups = select<MySQLBackup>("MySQLBackup");
    for (const { metadata, status } of backups) this.backupPhases.set(metadata.name, status?.phase ?? "");
    for (const name of this.backupPhases.keys())
      if (!backups.some(({ metadata }) => metadata.name === name)) this.deletedBackups.add(name);
    const result = select<MySQLBackupSchedule>("MySQLBackupSchedule")[0]?.status?.restoreTest?.lastResult;
    if (result?.endTime !== undefined) this.restoreTests.set(result.endTime, result);

    const pods = [...select("Pod"), ...(await listObjects("pepr-system", ["Pod"]))];
    for (const { metadata } of pods.filter((pod) => pod.metadata.labels?.["job-name"] === undefined))
      await this.sampleProcesses(`${metadata.namespace}/${metadata.name}`, atMs);
  }

  /** Our processes are the ones that run on Node.js. A pod that is restarting is skipped. */
  private async sampleProcesses(pod: string, atMs: number): Promise<void> {
    for (const { pid, cmdline } of await listPodProcesses(pod).catch(() => [])) {
      if (basename(cmdline[0] ?? "") !== "node") continue;
      // The resident size would include the executable's pages, which the kernel evicts and reads again.
      const bytes = readPrivateMemoryBytes(pid);
      if (bytes === undefined) continue;
      const script = cmdline.find((argument) => /\.c?js$/.test(argument)) ?? "node";
      const sample = { subject: `${basename(pod)} ${basename(script)}`, atMs, pid };
      this.usage.push(
        { ...sample, unit: "MiB", value: Math.round(bytes / 1024 ** 2) },
        { ...sample, unit: "descriptors", value: readdirSync(`/proc/${pid}/fd`).length },
      );
    }
  }
}

const listObjects = async (inNamespace: string, kinds: readonly string[]): Promise<KubeObject[]> =>
  (await kubectlJson<{ items: KubeObject[] }>(["-n", inNamespace, "get", kinds.join()])).items;
