/**
 * Faults to inject into a running backup, archiver or restore. A fault is in effect when `inject` resolves,
 * and `inject` returns a function that undoes it.
 */
import { writeFileSync } from "node:fs";
import type { Random } from "../../testkit/random";
import type { Undo } from "../faults/faults";
import type { Member } from "../faults/member";
import { plug, unplug } from "../faults/network";
import type { Lab } from "./lab";
import type { Pod } from "./pod";
import type { Trouble } from "./storeProxy";

export type Work = "backup" | "archive" | "restore";

export interface Scene {
  readonly lab: Lab;
  /** The pod that runs the task. */
  readonly pod: Pod;
  /** The member that the task reads from, or the primary for a restore. */
  readonly source: Member;
  readonly random: Random;
}

interface Fault {
  /** The tasks to which the fault applies. Defaults to all tasks. */
  readonly works?: readonly Work[];
  /** The fault is injected before the task starts. */
  readonly isEarly?: boolean;
  /** The cluster's members need time to recover from the fault. */
  readonly hitsCluster?: boolean;
  /** The fault may last until the task finishes. */
  readonly mayStay?: boolean;
  readonly inject: (scene: Scene) => Promise<Undo> | Undo;
}

const nothing: Undo = () => undefined;
const COPIES: readonly Work[] = ["backup", "archive"];

const program = (name: NodeJS.Signals): Fault => ({
  inject({ pod }) {
    pod.signal(name);
    return nothing;
  },
});

const ofTheStore = (trouble: Trouble): Fault => ({
  mayStay: true,
  inject: ({ lab }) => lab.store.befall(trouble),
});

/** Kills a member's pod. Undoing the fault restarts it. */
async function killPod(member: Member): Promise<Undo> {
  await member.kill();
  return () => {
    if (!member.runs) member.start();
  };
}

const FULL_BYTES = 2_000_000;

export const FAULTS = {
  "program-killed": program("SIGKILL"),
  "program-ended": program("SIGTERM"),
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
      return nothing;
    },
  },
  "source-killed": {
    works: COPIES,
    hitsCluster: true,
    inject({ source }) {
      source.signal("mysqld", "SIGKILL");
      return nothing;
    },
  },
  "source-agent-killed": {
    works: COPIES,
    hitsCluster: true,
    inject({ source }) {
      source.signal("agent", "SIGKILL");
      return nothing;
    },
  },
  "source-pod-killed": { works: COPIES, hitsCluster: true, inject: ({ source }) => killPod(source) },
  "source-cut-off": {
    works: COPIES,
    hitsCluster: true,
    async inject({ source }) {
      await unplug(source.cable);
      return () => plug(source.cable);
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
      return nothing;
    },
  },
  /** A freshly cloned member, which has no older binary logs, becomes the primary. */
  "copied-member-leads": {
    works: ["archive"],
    hitsCluster: true,
    inject: ({ lab }) => lab.copiedMemberLeads(),
  },
  "link-cut": {
    mayStay: true,
    async inject({ pod }) {
      await unplug(pod.cable);
      return () => plug(pod.cable);
    },
  },
  "store-away": ofTheStore("away"),
  "store-silent": ofTheStore("silent"),
  "store-errors": ofTheStore("errors"),
  "store-full": ofTheStore("full"),
  "store-read-only": ofTheStore("read-only"),
  "store-slow": {
    async inject({ lab, pod }) {
      if (lab.store.config.kind === "s3") return lab.store.befall("slow");
      pod.shim.slowFsync(500);
      return () => pod.shim.slowFsync(0);
    },
  },
  "disk-full": {
    mayStay: true,
    async inject({ pod, random }) {
      await pod.disk.fill(random() * FULL_BYTES);
      return () => pod.disk.empty();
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

export type FaultName = keyof typeof FAULTS;

export const faultOf = (name: FaultName): Fault => FAULTS[name];

export const fits = (name: FaultName, work: Work): boolean => faultOf(name).works?.includes(work) ?? true;
