import { ACTION_FLAGS, createResourceAndWait } from "../actions/runAction";
import { buildBackupResource, getBackupProgress, checkBackupStoreExists } from "../actions/backups";
import { formatKubectlDelete } from "../actions/names";
import { resolveClusterArgument } from "../framework/clusters";
import { CliError, createUsageError } from "../framework/errors";
import { defineCommand } from "../framework/command";

export const backupCommand = defineCommand({
  name: "backup",
  help: "Take a backup of a cluster",
  words: [{ name: "CLUSTER", optional: true }],
  switches: {
    store: {
      type: "string",
      value: "NAME",
      help: "Backup store to use. Defaults to the first in spec.backup.stores.",
    },
    dump: { type: "boolean", help: "Take a logical backup (SQL dump) instead of a physical backup." },
    snapshot: { type: "boolean", help: "Take a VolumeSnapshot instead of copying the data files." },
    database: {
      type: "string",
      value: "NAME",
      multiple: true,
      help: "Back up only this database. Implies --dump.",
    },
    expires: {
      type: "string",
      value: "DURATION",
      help: "Delete the backup this long after it completes, for example 30d. By default it never expires.",
    },
    wait: {
      type: "boolean",
      help: "Wait for the backup to finish. This is the default unless --no-wait is given.",
    },
    ...ACTION_FLAGS,
  },
  examples: `
# Take a physical backup of the cluster shop
kubectl porpoise backup shop
# Take a volume snapshot
kubectl porpoise backup shop --snapshot
# Dump one database and keep the dump for 30 days
kubectl porpoise backup shop --database=orders --expires=30d`,
  async run(call) {
    const { store, dump, snapshot, database, expires, wait, "no-wait": noWait } = call.switches;
    if (wait && noWait) throw createUsageError("--wait and --no-wait cannot be used together");
    const isDump = dump || database.length > 0;
    if (snapshot && isDump)
      throw createUsageError("--snapshot covers the whole volume, and excludes --dump and --database");
    const cluster = await resolveClusterArgument(call, call.words[0]);
    const problem = checkBackupStoreExists(cluster, store);
    if (problem !== undefined) {
      // A script may generate a manifest, or queue a backup with --no-wait, before it configures the store.
      const dryRun = call.switches["dry-run"];
      if (dryRun ? dryRun === "server" : !noWait) throw new CliError(problem);
      call.output.printNotice(`warning: ${problem}`);
    }
    const details = {
      ...(store !== undefined && { store }),
      ...(snapshot && { method: "snapshot" as const }),
      ...(isDump && { method: "dump" as const }),
      ...(database.length > 0 && { databases: database }),
      ...(expires !== undefined && { expires }),
    };
    const object = buildBackupResource(cluster, details, call.world.nowMs());
    const cancel = formatKubectlDelete(object.kind, object.metadata);
    return createResourceAndWait(call, { object, getProgress: getBackupProgress, cancel });
  },
});
