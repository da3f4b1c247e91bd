/**
 * The fault names that `FAULT=` accepts and reports use. Each harness supports a subset: incident.ts and
 * inject.ts inject faults on Kubernetes, and test/faults/faults.ts without it.
 */
export const FAULT_NAMES = {
  "mysqld-sigkill": "mysqld is killed",
  "mysqld-sigterm": "mysqld is asked to end",
  "mysqld-sigstop": "mysqld stops running and keeps its connections",
  "agent-sigkill": "the agent is killed",
  "agent-sigterm": "the agent is asked to end",
  "agent-sigstop": "the agent stops running and keeps its connections",
  "supervisor-sigstop": "PID 1 of the pod stops running",
  "pod-killed": "all processes of the pod are killed",
  "pod-deleted": "the pod is deleted and ends in order",
  "pod-frozen": "the pod's processes stop running and keep their connections",
  "node-lost": "the node is gone, without a word to anybody",
  "node-drained": "the node's pods are evicted",
  "cable-pulled": "the pod is off the network, for its clients too",
  isolated: "the pod does not reach the other members; its clients reach it",
  deaf: "the pod receives nothing from the other members",
  mute: "the other members receive nothing from the pod",
  "pair-cut": "two members do not reach each other",
  split: "the members are in two groups that do not reach each other",
  flapping: "the pod is isolated again and again",
  "disk-full": "the data volume is full",
  "fsync-slow": "the member's disk is slow",
  "fsync-slow-everywhere": "every member's disk is slow",
  "clock-jump": "the member's wall clock jumps",
  "purged-while-away": "the member was away, and the logs it needs are purged",
  "volume-lost": "the pod comes back with an empty volume",
  "all-killed": "all pods are killed",
  "majority-killed": "most pods are killed",
  "all-mysqlds-killed": "every mysqld is killed",
  "power-lost": "the member's node loses power",
  "power-lost-everywhere": "all nodes lose power",
  "external-acknowledger": "an external semi-synchronous replica connects, then the pod is isolated",
  transfer: "a planned switchover",
} as const;

export type FaultName = keyof typeof FAULT_NAMES;

export interface InjectedFault {
  /** The time just before the injection, in epoch milliseconds. */
  readonly at: number;
  /** Reverts the fault. Undefined if the cluster recovers automatically. */
  readonly undo?: () => Promise<void>;
}
