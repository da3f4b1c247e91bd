/**
 * Faults to inject into a running backup, archiver or restore. A fault is in effect when `inject` resolves,
 * and `inject` returns a function that undoes it.
 */
import { writeFileSync } from "node:fs";
import type { RandomNumberSource } from "../../kit/random";
import type { UndoFault } from "../members/faults";
import type { FaultTestMember } from "../members/member";
import { setLinkUp, setLinkDown } from "../../kit/faults/network";
import type { BackupTestbed } from "./testbed";
import type { BackupJobPod } from "./pod";
import type { StoreFault } from "./storeProxy";

export type BackupTaskKind = "backup" | "archive" | "restore";

export interface BackupFaultContext {
  readonly lab: BackupTestbed;
  /** The pod that runs the task. */
  readonly pod: BackupJobPod;
  /** The member that the task reads from, or the primary for a restore. */
  readonly source: FaultTestMember;
  readonly random: RandomNumberSource;
}

interface Fault {
  /** The tasks to which the fault applies. Defaults to all tasks. */
  readonly works?: readonly BackupTaskKind[];
  /** The fault is injected before the task starts. */
  readonly isEarly?: boolean;
  /** The cluster's members need time to recover from the fault. */
  readonly hitsCluster?: boolean;
  /** The fault may last until the task finishes. */
  readonly mayStay?: boolean;
  readonly inject: (scene: BackupFaultContext) => Promise<UndoFault> | UndoFault;
}

const noUndo: UndoFault = () => undefined;
const TASKS_WITH_SOURCE: readonly BackupTaskKind[] = ["backup", "archive"];

const createSignalFault = (name: NodeJS.Signals): Fault => ({
  inject({ pod }) {
    pod.signal(name);
    return noUndo;
  },
});

const createStoreFault = (storeFault: StoreFault): Fault => ({
  mayStay: true,
  inject: ({ lab }) => lab.store.injectFault(storeFault),
});

/** Kills a member's pod. Undoing the fault restarts it. */
async function killPod(member: FaultTestMember): Promise<UndoFault> {
  await member.kill();
  return () => {
    if (!member.isRunning) member.start();
  };
}

const MAX_FREE_BYTES_WHEN_FULL = 2_000_000;

export const BACKUP_FAULTS = {
  "program-killed": createSignalFault("SIGKILL"),
  "program-ended": createSignalFault("SIGTERM"),
  "program-stopped": {
    inject({ pod }) {
      pod.signal("SIGSTOP");
      return () => void pod.signal("SIGCONT");
    },
  },
  "own-mysqld-killed": {
    works: ["backup", "restore"],
    inject({ pod }) {
      pod.killMysqld();
      return noUndo;
    },
  },
  "source-killed": {
    works: TASKS_WITH_SOURCE,
    hitsCluster: true,
    inject({ source }) {
      source.signal("mysqld", "SIGKILL");
      return noUndo;
    },
  },
  "source-agent-killed": {
    works: TASKS_WITH_SOURCE,
    hitsCluster: true,
    inject({ source }) {
      source.signal("agent", "SIGKILL");
      return noUndo;
    },
  },
  "source-pod-killed": {
    works: TASKS_WITH_SOURCE,
    hitsCluster: true,
    inject: ({ source }) => killPod(source),
  },
  "source-cut-off": {
    works: TASKS_WITH_SOURCE,
    hitsCluster: true,
    async inject({ source }) {
      await setLinkDown(source.cable);
      return () => setLinkUp(source.cable);
    },
  },
  failover: {
    hitsCluster: true,
    async inject({ lab, source }) {
      return killPod((await lab.cluster.primary()) ?? source);
    },
  },
  switchover: {
    hitsCluster: true,
    async inject({ lab }) {
      const primary = await lab.cluster.primary();
      if (primary) await lab.cluster.transfer(primary);
      return noUndo;
    },
  },
  /** A freshly cloned member, which has no older binary logs, becomes the primary. */
  "copied-member-leads": {
    works: ["archive"],
    hitsCluster: true,
    inject: ({ lab }) => lab.promoteClonedMember(),
  },
  "link-cut": {
    mayStay: true,
    async inject({ pod }) {
      await setLinkDown(pod.cable);
      return () => setLinkUp(pod.cable);
    },
  },
  "store-away": createStoreFault("away"),
  "store-silent": createStoreFault("silent"),
  "store-errors": createStoreFault("errors"),
  "store-full": createStoreFault("full"),
  "store-read-only": createStoreFault("read-only"),
  "store-slow": {
    async inject({ lab, pod }) {
      if (lab.store.config.kind === "s3") return lab.store.injectFault("slow");
      pod.shim.slowFsync(500);
      return () => pod.shim.slowFsync(0);
    },
  },
  "disk-full": {
    mayStay: true,
    async inject({ pod, random }) {
      await pod.disk.fill(random() * MAX_FREE_BYTES_WHEN_FULL);
      return () => pod.disk.restoreSize();
    },
  },
  "wrong-key": {
    isEarly: true,
    mayStay: true,
    inject({ lab, pod, random }) {
      writeFileSync(lab.key.file, random() < 0.5 ? lab.key.text.slice(1) : "swordfish");
      // The archiver reads the key only at startup.
      if (pod === lab.archive.pod) pod.signal("SIGKILL");
      return () => writeFileSync(lab.key.file, lab.key.text);
    },
  },
} as const satisfies Readonly<Record<string, Fault>>;

export type BackupFaultName = keyof typeof BACKUP_FAULTS;

export const getBackupFault = (name: BackupFaultName): Fault => BACKUP_FAULTS[name];

export const faultAppliesToTask = (name: BackupFaultName, work: BackupTaskKind): boolean =>
  getBackupFault(name).works?.includes(work) ?? true;
