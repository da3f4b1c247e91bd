/**
 * Faults to inject into a running backup, archiver or restore. A fault is in effect when `inject` resolves,
 * and `inject` returns a function that undoes it.
 */
import { writeFileSync } from "node:fs";
import type { RandomNumberSource } from "../../kit/random";
import { type UndoFault, NO_UNDO_NEEDED } from "../members/faults";
import type { FaultTestMember } from "../members/member";
import { setLinkUp, setLinkDown } from "../../kit/faults/network";
import type { BackupTestbed } from "./testbed";
import type { BackupJobPod } from "./pod";
import type { StoreFault } from "./storeProxy";

export type BackupTaskKind = "backup" | "archive" | "restore";

export interface BackupFaultContext {
  readonly testbed: BackupTestbed;
  /** The pod that runs the task. */
  readonly pod: BackupJobPod;
  /** The member that the task reads from, or the primary for a restore. */
  readonly source: FaultTestMember;
  readonly random: RandomNumberSource;
}

interface BackupFault {
  /** The tasks to which the fault applies. Defaults to all tasks. */
  readonly taskKinds?: readonly BackupTaskKind[];
  readonly startsBeforeTask?: boolean;
  /** The fault may last until the task finishes. */
  readonly mayPersist?: boolean;
  readonly inject: (context: BackupFaultContext) => Promise<UndoFault> | UndoFault;
}

const TASKS_WITH_SOURCE: readonly BackupTaskKind[] = ["backup", "archive"];

const createSignalFault = (name: NodeJS.Signals): BackupFault => ({
  inject({ pod }) {
    pod.signal(name);
    return NO_UNDO_NEEDED;
  },
});

const createStoreFault = (storeFault: StoreFault): BackupFault => ({
  mayPersist: true,
  inject: ({ testbed }) => testbed.store.injectFault(storeFault),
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
    taskKinds: ["backup", "restore"],
    inject({ pod }) {
      pod.killMysqld();
      return NO_UNDO_NEEDED;
    },
  },
  "source-killed": {
    taskKinds: TASKS_WITH_SOURCE,
    inject({ source }) {
      source.signal("mysqld", "SIGKILL");
      return NO_UNDO_NEEDED;
    },
  },
  "source-agent-killed": {
    taskKinds: TASKS_WITH_SOURCE,
    inject({ source }) {
      source.signal("agent", "SIGKILL");
      return NO_UNDO_NEEDED;
    },
  },
  "source-pod-killed": {
    taskKinds: TASKS_WITH_SOURCE,
    inject: ({ source }) => killPod(source),
  },
  "source-cut-off": {
    taskKinds: TASKS_WITH_SOURCE,
    async inject({ source }) {
      await setLinkDown(source.veth);
      return () => setLinkUp(source.veth);
    },
  },
  failover: {
    async inject({ testbed, source }) {
      return killPod((await testbed.cluster.primary()) ?? source);
    },
  },
  switchover: {
    async inject({ testbed }) {
      const primary = await testbed.cluster.primary();
      if (primary) await testbed.cluster.requestSwitchover(primary);
      return NO_UNDO_NEEDED;
    },
  },
  /** A freshly cloned member, which has no older binary logs, becomes the primary. */
  "copied-member-leads": {
    taskKinds: ["archive"],
    inject: ({ testbed }) => testbed.promoteClonedMember(),
  },
  "link-cut": {
    mayPersist: true,
    async inject({ pod }) {
      await setLinkDown(pod.veth);
      return () => setLinkUp(pod.veth);
    },
  },
  "store-away": createStoreFault("away"),
  "store-silent": createStoreFault("silent"),
  "store-errors": createStoreFault("errors"),
  "store-full": createStoreFault("full"),
  "store-read-only": createStoreFault("read-only"),
  "store-slow": {
    async inject({ testbed, pod }) {
      if (testbed.store.config.kind === "s3") return testbed.store.injectFault("slow");
      pod.shim.slowFsync(500);
      return () => pod.shim.slowFsync(0);
    },
  },
  "disk-full": {
    mayPersist: true,
    async inject({ pod, random }) {
      await pod.disk.fill(random() * MAX_FREE_BYTES_WHEN_FULL);
      return () => pod.disk.restoreSize();
    },
  },
  "wrong-key": {
    startsBeforeTask: true,
    mayPersist: true,
    inject({ testbed, pod, random }) {
      writeFileSync(
        testbed.encryptionKey.file,
        random() < 0.5 ? testbed.encryptionKey.text.slice(1) : "swordfish",
      );
      // The archiver reads the key only at startup.
      if (pod === testbed.archive.pod) pod.signal("SIGKILL");
      return () => writeFileSync(testbed.encryptionKey.file, testbed.encryptionKey.text);
    },
  },
} as const satisfies Readonly<Record<string, BackupFault>>;

export type BackupFaultName = keyof typeof BACKUP_FAULTS;

export const getBackupFault = (name: BackupFaultName): BackupFault => BACKUP_FAULTS[name];

export const faultAppliesToTask = (name: BackupFaultName, task: BackupTaskKind): boolean =>
  getBackupFault(name).taskKinds?.includes(task) ?? true;
