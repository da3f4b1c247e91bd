/** Backups, schedules and binary log archives that fail, and those that must stay quiet. */
import { randomBytes } from "node:crypto";
import {
  archiveAllCommits,
  breakStore,
  buildResource,
  listBackups,
  provideStore,
  repairStore,
  takeBackup,
  WITH_ARCHIVE,
  WITHOUT_ARCHIVE,
  runWaitingKubectl,
} from "../backups";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";

const EVERY_MINUTE = "* * * * *";
const TWO_RUNS_MS = 120_000;
const ARCHIVE_LAG_LIMIT_MS = 300_000;

async function applySchedule(
  drill: DrillContext,
  name: string,
  spec: object,
  until = "condition=Ready",
): Promise<void> {
  await drill.apply(buildResource("MySQLBackupSchedule", { name }, spec));
  await runWaitingKubectl(drill.namespace, "wait", `mysqlbackupschedule/${name}`, `--for=${until}`);
}

/** Its backups wait for a store that the cluster does not have, so they neither fail nor succeed. */
const applyBlockedSchedule = (drill: DrillContext): Promise<void> =>
  applySchedule(
    drill,
    "often",
    { schedule: EVERY_MINUTE, template: { store: "missing" } },
    'jsonpath={.status.conditions[?(@.type=="Ready")].reason}=NoStore',
  );

const deleteSchedule = (drill: DrillContext) => drill.kubectl("delete", "mysqlbackupschedule", "often");

export const BACKUP_DRILLS: readonly Drill[] = [
  {
    name: "stuck-archive",
    instances: [1, 3],
    prepare: provideStore,
    spec: () => WITH_ARCHIVE,
    stages: [
      {
        async act(drill) {
          await runWaitingKubectl(
            drill.namespace,
            "wait",
            "mysqlcluster/shop",
            "--for=jsonpath={.status.backup.archiveLag}",
          );
          breakStore(drill);
        },
        expectedAlerts: ["PorpoiseArchiveBehind"],
        extraWaitMs: ARCHIVE_LAG_LIMIT_MS,
      },
    ],
    recover: async (drill) => repairStore(drill),
  },
  {
    name: "archive-gap",
    // The archiver handles a new key without involving the members.
    instances: [1],
    prepare: provideStore,
    spec: () => WITH_ARCHIVE,
    stages: [
      {
        async act(drill) {
          await takeBackup(drill, "unencrypted");
          await archiveAllCommits(drill);
          await drill.startWriter();
          const stringData = { key: randomBytes(32).toString("hex") };
          await drill.apply({
            apiVersion: "v1",
            kind: "Secret",
            metadata: { name: "backup-key" },
            stringData,
          });
          await drill.patchSpec({ backup: { encryption: { secretName: "backup-key" } } });
        },
        expectedAlerts: ["PorpoiseArchiveGap"],
      },
    ],
    recover: (drill) => drill.runRunbook("PorpoiseArchiveGap", "Remedy"),
  },
  {
    name: "failing-backups",
    instances: [1, 3],
    prepare: provideStore,
    spec: () => WITHOUT_ARCHIVE,
    stages: [
      {
        async act(drill) {
          breakStore(drill);
          await applySchedule(drill, "often", { schedule: EVERY_MINUTE, immediate: true });
          await drill.waitUntil(
            "two failed backups",
            async () =>
              (await listBackups(drill.namespace)).filter(({ status }) => status?.phase === "Failed")
                .length >= 2,
          );
        },
        expectedAlerts: ["PorpoiseBackupFailed"],
      },
    ],
    async recover(drill) {
      await deleteSchedule(drill);
      repairStore(drill);
      await takeBackup(drill, "repaired");
    },
  },
  {
    name: "weekly-and-deleted-schedule",
    instances: [1, 3],
    prepare: provideStore,
    spec: () => WITHOUT_ARCHIVE,
    stages: [
      {
        act: (drill) =>
          applySchedule(drill, "weekly", { schedule: `0 3 * * ${(new Date().getUTCDay() + 3) % 7}` }),
        expectedAlerts: [],
      },
      { act: applyBlockedSchedule, expectedAlerts: ["PorpoiseNeverBackedUp"], extraWaitMs: TWO_RUNS_MS },
      // The weekly schedule remains, and the cluster still has no backup.
      { act: deleteSchedule, expectedAlerts: [] },
    ],
  },
  {
    name: "overdue-backup",
    // The alert depends only on MySQLBackups and schedules.
    instances: [1],
    prepare: provideStore,
    spec: () => WITHOUT_ARCHIVE,
    stages: [
      {
        async act(drill) {
          await takeBackup(drill, "first");
          await applyBlockedSchedule(drill);
        },
        expectedAlerts: ["PorpoiseBackupOverdue"],
        extraWaitMs: TWO_RUNS_MS,
      },
    ],
    recover: (drill) => drill.runRunbook("PorpoiseBackupOverdue", "Remedy"),
  },
];
