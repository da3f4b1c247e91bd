/** The events in a store's life. A step that does not apply when its turn comes is skipped, so any subset can run. */
import { createSeededRandom } from "../../kit/random";
import type { BackupMethod, SiteName } from "./model";

export interface KeepPolicy {
  readonly last?: number;
  readonly forDays?: number;
  readonly weekly?: number;
}

export interface BackupTemplate {
  readonly method: BackupMethod;
  readonly expiresDays?: number;
}

export interface ScheduleSettings {
  readonly cron: string;
  readonly keep: KeepPolicy;
  readonly template: BackupTemplate;
  readonly suspend: boolean;
}

export type RestoreKind = "in-place restore" | "restore test" | "restore into a new cluster";

/** `position` is a number from 0 to 1 that selects among whatever exists when the step runs, oldest first. */
export type Step =
  | { readonly do: "wait"; readonly hours: number; readonly commits: number }
  | { readonly do: "editSchedule"; readonly change: Partial<ScheduleSettings> }
  | { readonly do: "editArchive"; readonly keepDays: number | undefined }
  | { readonly do: "backUp"; readonly requester: SiteName | "guest"; readonly template: BackupTemplate }
  | { readonly do: "deleteBackup"; readonly position: number }
  | { readonly do: "restoreInPlace"; readonly position: number }
  | { readonly do: "startRestore"; readonly kind: RestoreKind; readonly position: number }
  | { readonly do: "finishRestore" }
  | { readonly do: "rollBack"; readonly transactions: number; readonly unnoticedHours: number }
  | { readonly do: "recreateCluster"; readonly afterDays: number }
  | { readonly do: "startDrill" }
  | { readonly do: "endDrill" }
  | { readonly do: "restart"; readonly target: "controller" | "archiver" }
  | { readonly do: "loseObject"; readonly target: "manifest" | "data"; readonly position: number }
  | { readonly do: "failListings" }
  | { readonly do: "omitFromListings"; readonly target: "segment" | "backup"; readonly position: number }
  | { readonly do: "hideSnapshots" }
  | {
      readonly do: "skewClock";
      readonly component: "controller" | "archiver";
      readonly days: number;
      readonly hours: number;
    };

export const INITIAL_ARCHIVE_KEEP_DAYS = 7;
export const INITIAL_SCHEDULE: ScheduleSettings = {
  cron: "30 2 * * 0,3",
  keep: { last: 1 },
  template: { method: "full" },
  suspend: false,
};

const STEPS_PER_SEQUENCE = 24;
const CRON_EXPRESSIONS = ["30 2 * * 0,3", "30 2 * * 0", "30 2 1 * *"];
const KEEP_POLICIES: readonly KeepPolicy[] = [
  {},
  { last: 1 },
  { last: 3 },
  { forDays: 10 },
  { last: 2, forDays: 20 },
  { weekly: 2 },
];
const METHODS: readonly BackupMethod[] = ["full", "full", "differential", "snapshot", "dump", "partial dump"];
const RESTORE_KINDS: readonly RestoreKind[] = [
  "in-place restore",
  "restore test",
  "restore into a new cluster",
];

type Choose = <T>(choices: readonly T[]) => T;

function listGenerators(choose: Choose): readonly (readonly [weight: number, generate: () => Step])[] {
  const position = () => choose([0, 0.2, 0.4, 0.6, 0.8, 1]);
  const template = (): BackupTemplate => ({
    method: choose(METHODS),
    expiresDays: choose([undefined, undefined, 2, 15]),
  });
  const requester = () => choose(["production", "production", "drill"] as const);
  const skewDays = () => choose([30, 30, -30]);
  const component = () => choose(["controller", "archiver"] as const);
  return [
    [14, () => ({ do: "wait", hours: choose([2, 24, 96, 240, 504]), commits: choose([0, 1, 2, 2]) })],
    [2, () => ({ do: "editSchedule", change: { keep: choose(KEEP_POLICIES) } })],
    [3, () => ({ do: "editSchedule", change: { template: template() } })],
    [1, () => ({ do: "editSchedule", change: { cron: choose(CRON_EXPRESSIONS) } })],
    [1, () => ({ do: "editSchedule", change: { suspend: choose([true, false]) } })],
    [2, () => ({ do: "editArchive", keepDays: choose([undefined, 2, 7, 30]) })],
    [3, () => ({ do: "backUp", requester: requester(), template: template() })],
    [1, () => ({ do: "backUp", requester: "guest", template: { ...template(), method: "full" } })],
    [1, () => ({ do: "deleteBackup", position: position() })],
    [1, () => ({ do: "restoreInPlace", position: position() })],
    [2, () => ({ do: "startRestore", kind: choose(RESTORE_KINDS), position: position() })],
    [2, () => ({ do: "finishRestore" })],
    [1, () => ({ do: "rollBack", transactions: choose([1, 4, 20]), unnoticedHours: choose([0, 0, 120]) })],
    [1, () => ({ do: "recreateCluster", afterDays: choose([0, 0, 10]) })],
    [1, () => ({ do: "startDrill" })],
    [2, () => ({ do: "endDrill" })],
    [1, () => ({ do: "restart", target: component() })],
    [2, () => ({ do: "loseObject", target: choose(["manifest", "data"]), position: position() })],
    [1, () => ({ do: "failListings" })],
    [2, () => ({ do: "omitFromListings", target: choose(["segment", "backup"]), position: position() })],
    [1, () => ({ do: "hideSnapshots" })],
    [2, () => ({ do: "skewClock", component: component(), days: skewDays(), hours: choose([2, 96]) })],
  ];
}

export function generateSteps(seed: number): readonly Step[] {
  const random = createSeededRandom(Math.imul(seed, 0x9e3779b1));
  const choose: Choose = (choices) => choices[Math.floor(random() * choices.length)]!;
  const generators = listGenerators(choose).flatMap(([weight, generate]) =>
    Array.from({ length: weight }, () => generate),
  );
  return Array.from({ length: STEPS_PER_SEQUENCE }, () => choose(generators)());
}
