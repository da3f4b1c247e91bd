/** Reports the primary's slow disk or failing write probe, and what the controller does about it. Pure. */
import { SLOW_FSYNC_MS } from "../../../api/wire/diskProbe";
import {
  falseCondition,
  trueCondition,
  type ClusterStatus,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

/** The limit in the CRD schema. */
const MAX_RECORDS = 16;

/** The message has no measurements, so that the status does not change with every probe. */
export function buildDiskResponsiveConditions({
  cluster: { metadata },
  members,
  observed,
}: ClusterStatusContext): ConditionFinding[] {
  if (!members.leader) return [];
  const { name, diskProbe, writeProbe } = members.leader;
  if (diskProbe?.slowForMs !== undefined) {
    const problem = `The disk of the primary ${name} is slow: a flushed write has been taking ${SLOW_FSYNC_MS} ms or more.`;
    const { target, noSwitchoverReason } = observed.slowDisk ?? {};
    const blockerNote =
      noSwitchoverReason === undefined
        ? ""
        : ` Porpoise is not switching over, because ${noSwitchoverReason}.`;
    const action =
      target === undefined
        ? `${blockerNote} Check the volume and its node, reduce the load, or use faster storage.`
        : ` Switching over to ${target}, whose disk is clearly faster.`;
    return [falseCondition("DiskResponsive", "SlowDisk", problem + action)];
  }
  if (writeProbe?.error !== undefined) {
    const message = `The primary ${name} cannot commit its write probe to porpoise.nudge, so clients' writes may be failing too. If they are, move them to a replica (kubectl porpoise switchover ${metadata.name} -n ${metadata.namespace}). The error is: ${writeProbe.error}`;
    return [falseCondition("DiskResponsive", "WriteProbeFailed", message)];
  }
  return diskProbe ? [trueCondition("DiskResponsive", "The primary's disk responds promptly.")] : [];
}

/** Keeps the latest attempt for each instance, newest first. */
export function buildSlowDiskStatus({ cluster, observed }: ClusterStatusContext): Partial<ClusterStatus> {
  const { slowDisks } = cluster.status ?? {};
  const { record } = observed.slowDisk ?? {};
  if (!record) return slowDisks ? { slowDisks } : {};
  const others = (slowDisks ?? []).filter(({ instance }) => instance !== record.instance);
  return { slowDisks: [record, ...others].slice(0, MAX_RECORDS) };
}
