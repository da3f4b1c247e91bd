import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { getBackupDataTime, listCompleteBackups } from "../../../api/plan/recoverableBackups";
import { describeRestoredCopies, listRestoredNames } from "../../../api/plan/restoreScope";
import { toObjectRef } from "../../../lib/kube/objects";
import { ACTION_FLAGS, createResourceAndWait } from "../actions/runAction";
import { getClusterCreationProgress } from "../actions/clusters";
import { confirmByTypingName } from "../actions/confirm";
import { waitForCompletion } from "../actions/waitForCompletion";
import { formatKubectlDelete } from "../actions/names";
import { resolveClusterArgument } from "../framework/clusters";
import { CLI_EXIT_CODES, CliError, createUsageError } from "../framework/errors";
import { defineCommand, type CommandInvocation } from "../framework/command";
import { selectBaseBackup } from "../restore/backups";
import {
  getRestoreConclusionProgress,
  buildRestoredCluster,
  buildInPlaceRestore,
  buildRestoreFromSource,
  getRestoreProgress,
  type RecoveryOptions,
} from "../restore/objects";
import { locateBackup, referToBackup, resolveSourceCluster } from "../restore/otherCluster";
import { parseAcceptedDifferences } from "../restore/differences";
import { listCopiedAccountSteps } from "../../../api/plan/copiedAccounts";
import { buildReleaseOfAllEvents } from "../restore/heldEvents";
import { parseRestoreSelection, parseSkippedGtids, precedesSkippedGtids } from "../restore/selection";
import { parseRecoveryTarget, getLocalTimeZone } from "../restore/target";

const FLAGS = {
  to: {
    type: "string",
    valueName: "TARGET",
    help: "Point in time to restore to. By default only the backup is restored, without replaying binary logs.",
  },
  skip: {
    type: "string",
    valueName: "GTID",
    multiple: true,
    help: "Do not replay this transaction or GTID set. Requires --to.",
  },
  "accept-skip-conflicts": {
    type: "boolean",
    help: "Replay transactions that conflict with --skip, and warn instead of failing. Rows may be wrong.",
  },
  "accept-differences": {
    type: "string",
    valueName: "KINDS",
    multiple: true,
    help: "Use the restored data even if it differs from its source in these ways, which a failed restore names. Use all to accept any difference.",
  },
  backup: {
    type: "string",
    valueName: "BACKUP",
    help: "MySQLBackup to start from. Defaults to the newest one that can reach the target.",
  },
  from: {
    type: "string",
    valueName: "[NAMESPACE/]CLUSTER",
    help: "Restore a backup of this other cluster, for example to refresh staging. The restored cluster keeps its own accounts and passwords.",
  },
  into: {
    type: "string",
    valueName: "NAME",
    help: "Restore into a new cluster with this name or, with --table, into this database. The current data stays unchanged.",
  },
  database: {
    type: "string",
    valueName: "NAME",
    multiple: true,
    help: "Restore only this database, while the others stay available.",
  },
  table: {
    type: "string",
    valueName: "DATABASE.TABLE",
    multiple: true,
    help: "Restore only this table, while the others stay available.",
  },
  "hold-events": {
    type: "boolean",
    help: "Keep the restored scheduled events disabled even after you accept the restore.",
  },
  "no-hold-events": {
    type: "boolean",
    help: "Let the restored scheduled events run at once. By default they are held until you accept the restore or release them.",
  },
  "release-events": {
    type: "boolean",
    help: "Enable the scheduled events that earlier restores hold, instead of starting a restore.",
  },
  "from-source": {
    type: "boolean",
    help: "Replace a replica cluster's data with a new clone of its source cluster, instead of restoring a backup.",
  },
  "auto-accept": {
    type: "boolean",
    help: "Accept the restore as soon as it has succeeded, which permanently deletes the previous data.",
  },
  conclude: {
    type: "string",
    valueName: "ACTION",
    choices: ["accept", "revert"],
    help: "Finish an in-place restore by keeping the restored data or returning to the previous data.",
  },
  ...ACTION_FLAGS,
} as const;

type RestoreCall = CommandInvocation<typeof FLAGS>;

export const restoreCommand = defineCommand({
  name: "restore",
  help: "Restore a backup or recover to a point in time",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  description: [
    "Without --into, the restore replaces the cluster's data after asking for confirmation. You can revert it until you accept it with --conclude.",
    'The target is a time, "latest", a GTID such as uuid:23, or "before uuid:23". Times are in your local time zone unless you specify one, as in "2026-11-21 09:41 +01:00" or "9:41 Europe/Berlin".',
  ],
  examples: `
# Restore into a new cluster
kubectl porpoise restore shop --to="yesterday 23:10" --into=shop-restored
# Restore in place
kubectl porpoise restore shop --to=14:05
# Restore one database in place
kubectl porpoise restore shop --to="10 min ago" --database=orders
# Put a copy of a table beside the live one, to copy rows back
kubectl porpoise restore shop --to=14:05 --table=app.orders --into=app_recovered
# Refresh staging from the latest backup of shop in the namespace production
kubectl porpoise restore staging --from=production/shop --auto-accept
# Accept an in-place restore after checking the data
kubectl porpoise restore shop --conclude=accept
# Let the scheduled events of a restored cluster run
kubectl porpoise restore shop-restored --release-events`,
  async run(call) {
    const { conclude: conclusion, into, to, skip, "accept-skip-conflicts": acceptSkipConflicts } = call.flags;
    const selection = parseRestoreSelection(call.flags);
    rejectConflictingFlags(call.flags);
    const skipGtids = parseSkippedGtids(skip, to);
    if (acceptSkipConflicts && skipGtids === undefined)
      throw createUsageError("--accept-skip-conflicts requires --skip");
    const acceptDifferences = parseAcceptedDifferences(call.flags["accept-differences"]);
    const holdEvents = parseEventHold(call.flags);
    const nowMs = call.host.nowMs();
    const target = parseRecoveryTarget(to, { nowMs, zone: getLocalTimeZone(call.host.environment) });
    const cluster = await resolveClusterArgument(call, call.args[0]);
    if (call.flags["release-events"]) return releaseEvents(call, cluster);
    if (conclusion !== undefined) return concludeRestore(call, cluster, conclusion as Conclusion);
    if (call.flags["from-source"]) return restoreFromSource(call, cluster);
    const source = await resolveSourceCluster(call, cluster, call.flags.from);
    // An unattended refresh must not fail because the newest backup happens to be a dump, or on a local volume.
    const isUsable = (one: MySQLBackup): boolean =>
      source === cluster || typeof locateBackup(one, cluster, selection) !== "string";
    const backup = await resolveBaseBackup(call, source, { to: target.to, skipGtids, isUsable });
    const reference =
      source === cluster ? { backup: backup.metadata.name } : referToBackup(backup, cluster, selection);
    call.output.printNotice(`Recovery target: ${target.description}`);
    call.output.printNotice(
      `Base backup: ${backup.metadata.name}, with data from ${getBackupDataTime(backup) ?? "an unknown time"}`,
    );
    if (skipGtids !== undefined)
      call.output.printNotice(
        `Skipped transactions: ${skipGtids}\nThe restore checks for later writes to the same rows. It cannot detect transactions that only read the skipped changes.`,
      );
    if (holdEvents && selection.tables)
      throw createUsageError(
        "--hold-events cannot be used with --table, because a table restore leaves the live events running",
      );
    const origin = {
      ...reference,
      holdEvents,
      to: target.to,
      skipGtids,
      acceptSkipConflicts,
      acceptDifferences,
    };
    if (into === undefined || selection.tables)
      return restoreInPlace(
        call,
        cluster,
        buildInPlaceRestore(
          cluster,
          { ...origin, ...selection, autoAccept: call.flags["auto-accept"] },
          nowMs,
        ),
      );
    return restoreIntoNewCluster(call, buildRestoredCluster(cluster, into, origin, nowMs));
  },
});

/** These flags would otherwise be ignored. */
function rejectConflictingFlags(flags: RestoreCall["flags"]): void {
  const isSet = (name: keyof typeof FLAGS): boolean => flags[name] !== undefined && flags[name] !== false;
  const flag = (["from", "auto-accept"] as const).find(isSet);
  const other = (["conclude", "release-events", "from-source"] as const).find(isSet);
  if (flag && other) throw createUsageError(`--${flag} cannot be combined with --${other}`);
  if (flag && flags.into !== undefined && flags.table.length === 0)
    throw createUsageError(`--${flag} applies to an existing cluster, so --into cannot name a new one`);
}

function parseEventHold(flags: RestoreCall["flags"]): boolean | undefined {
  const { "hold-events": holds, "no-hold-events": runs } = flags;
  if (holds && runs) throw createUsageError("--hold-events cannot be combined with --no-hold-events");
  return holds || runs ? holds : undefined;
}

async function releaseEvents(call: RestoreCall, cluster: MySQLCluster): Promise<number> {
  const { to, backup, into, database, table, conclude, "from-source": fromSource } = call.flags;
  if (fromSource || [to, backup, into, database, table, conclude].flat().some((value) => value !== undefined))
    throw createUsageError(
      "--release-events applies to earlier restores, and is used alone. For a new restore, use --no-hold-events",
    );
  const { api } = await call.connect();
  const { name } = cluster.metadata;
  const patch = buildReleaseOfAllEvents(cluster, await findAwaitedRestore(call, cluster));
  if (call.flags["dry-run"]) {
    if (call.flags["dry-run"] === "server") await api.dryRunPatch(toObjectRef(cluster), patch);
    call.output.show(patch, () => [`would release the held events of cluster ${name}`]);
    return CLI_EXIT_CODES.done;
  }
  const names = (cluster.status?.heldEvents ?? []).flatMap(({ examples }) => examples).join(", ");
  call.output.printNotice(
    `This enables the held events of cluster ${name}${names && `, such as ${names}`}. They can change or delete restored rows at once.`,
  );
  await confirmByTypingName(call, name);
  const patched = await api.patch<MySQLCluster>(toObjectRef(cluster), patch);
  call.output.show(patched, () => [
    `Released the held events of cluster ${name}. Its condition EventsReleased disappears once they are enabled.`,
  ]);
  return CLI_EXIT_CODES.done;
}

async function findAwaitedRestore(
  call: RestoreCall,
  { metadata: { name, namespace } }: MySQLCluster,
): Promise<MySQLRestore | undefined> {
  const { api } = await call.connect();
  const all = await api.list<MySQLRestore>({ apiVersion: API_VERSION, kind: MYSQLRESTORE_KIND, namespace });
  return all.find(({ spec, status }) => spec.cluster === name && status?.phase === "AwaitingConclusion");
}

async function resolveBaseBackup(
  call: RestoreCall,
  cluster: MySQLCluster,
  { to, skipGtids, isUsable }: RecoveryOptions & { readonly isUsable: (backup: MySQLBackup) => boolean },
): Promise<MySQLBackup> {
  const { api } = await call.connect();
  const { namespace } = cluster.metadata;
  const kind = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace } as const;
  const { backup: name } = call.flags;
  if (name === undefined) {
    const all = await api.list<MySQLBackup>(kind);
    // If none is usable, the newest is rejected with its reason.
    const backups = listCompleteBackups(all, cluster).some(isUsable) ? all.filter(isUsable) : all;
    const newest = selectBaseBackup(to, cluster, backups);
    if (skipGtids === undefined || precedesSkippedGtids(newest, skipGtids)) return newest;
    try {
      const earlier = backups.filter((one) => precedesSkippedGtids(one, skipGtids));
      return selectBaseBackup(to, cluster, earlier);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      throw new CliError(
        `cannot skip ${skipGtids}: every backup of cluster ${cluster.metadata.name} that can reach the target already contains a skipped transaction`,
        CLI_EXIT_CODES.absent,
      );
    }
  }
  const named = await api.get<MySQLBackup>({ ...kind, name });
  if (named) return named;
  throw new CliError(`MySQLBackup ${name} not found in namespace ${namespace}`, CLI_EXIT_CODES.absent);
}

async function restoreIntoNewCluster(call: RestoreCall, object: MySQLCluster): Promise<number> {
  const { name, namespace } = object.metadata;
  return createResourceAndWait(call, {
    object,
    getProgress: getClusterCreationProgress,
    cancelCommand: formatKubectlDelete(object.kind, object.metadata),
    listWarnings: ({ status }) => status?.restored?.warnings,
    listNextSteps: () => [
      `To check the data, run: kubectl porpoise sql ${name} -n ${namespace}`,
      ...listCopiedAccountSteps(object).map((step) => `${step}.`),
      `To list the locked accounts, run: kubectl porpoise status ${name} -n ${namespace}`,
    ],
  });
}

async function restoreFromSource(call: RestoreCall, cluster: MySQLCluster): Promise<number> {
  const { name, namespace } = cluster.metadata;
  const { to, backup, into, database, table } = call.flags;
  if ([to, backup, into, database, table].flat().some((value) => value !== undefined))
    throw createUsageError(
      "--from-source cannot be combined with --to, --backup, --into, --database or --table",
    );
  if (!call.flags["dry-run"]) {
    call.output.printNotice(
      `This replaces all data of cluster ${name} in namespace ${namespace} with a clone of its source, and cannot be reverted. Transactions that the source lacks are lost.`,
    );
    await confirmByTypingName(call, name);
  }
  const object = buildRestoreFromSource(cluster, call.host.nowMs());
  return createResourceAndWait(call, {
    object,
    getProgress: getRestoreProgress,
    cancelCommand: formatKubectlDelete(object.kind, object.metadata),
    listNextSteps: () => [
      `To delete the previous data, run: kubectl porpoise restore ${name} -n ${namespace} --conclude=accept`,
    ],
  });
}

async function restoreInPlace(
  call: RestoreCall,
  cluster: MySQLCluster,
  object: MySQLRestore,
): Promise<number> {
  const { name, namespace } = cluster.metadata;
  const { into, autoAccept } = object.spec;
  if (!call.flags["dry-run"] && into === undefined) {
    const scope = listRestoredNames(object.spec)?.join(", ") ?? "all data";
    const afterwards = autoAccept
      ? "The current data is then permanently deleted."
      : "You can revert the restore until you accept it.";
    call.output.printNotice(
      `This replaces ${scope} of cluster ${name} in namespace ${namespace}. ${afterwards}`,
    );
    await confirmByTypingName(call, name);
  }
  const conclusion = `kubectl porpoise restore ${name} -n ${namespace} --conclude=`;
  return createResourceAndWait(call, {
    object,
    getProgress: getRestoreProgress,
    cancelCommand: formatKubectlDelete(object.kind, object.metadata),
    listWarnings: ({ status }) => status?.warnings,
    listNextSteps: autoAccept
      ? undefined
      : () =>
          into === undefined
            ? ["Check the restored data, then run one of:", `  ${conclusion}accept`, `  ${conclusion}revert`]
            : [
                `To compare the data, run: kubectl porpoise sql ${name} -n ${namespace} --as root`,
                "Later restores wait until you run one of:",
                `  ${conclusion}revert   # drops the restored tables`,
                `  ${conclusion}accept   # keeps them`,
              ],
  });
}

type Conclusion = NonNullable<MySQLRestore["spec"]["conclude"]>;

function describeConclusion({ spec }: MySQLRestore, conclusion: Conclusion): string {
  if (spec.into !== undefined)
    return `This ${conclusion === "accept" ? "keeps" : "drops"} ${describeRestoredCopies(spec)}. Rows that you copied back are not affected.`;
  const names = listRestoredNames(spec)?.join(", ");
  const subject = `${names === undefined ? "" : `${names} of `}cluster ${spec.cluster}`;
  return conclusion === "accept"
    ? `This permanently deletes the data that ${subject} had before the restore.${spec.tables || spec.followed || spec.holdEvents !== undefined ? "" : " Any held events start to run."}`
    : `This returns ${subject} to the data from before the restore. Everything written ${names === undefined ? "" : "there "}since the restore is lost.`;
}

async function concludeRestore(
  call: RestoreCall,
  cluster: MySQLCluster,
  conclusion: Conclusion,
): Promise<number> {
  const { api } = await call.connect();
  const { name } = cluster.metadata;
  const waiting = await findAwaitedRestore(call, cluster);
  if (!waiting)
    throw new CliError(
      `cluster ${name} has no restore that is waiting to be accepted or reverted`,
      CLI_EXIT_CODES.absent,
    );
  const change = { spec: { conclude: conclusion } };
  if (call.flags["dry-run"]) {
    if (call.flags["dry-run"] === "server") await api.dryRunPatch(toObjectRef(waiting), change);
    call.output.show({ ...waiting, spec: { ...waiting.spec, ...change.spec } }, () => [
      `would set spec.conclude to ${conclusion} on MySQLRestore ${waiting.metadata.name}`,
    ]);
    return CLI_EXIT_CODES.done;
  }
  call.output.printNotice(describeConclusion(waiting, conclusion));
  await confirmByTypingName(call, name);
  const patched = await api.patch<MySQLRestore>(toObjectRef(waiting), change);
  if (call.flags["no-wait"]) return CLI_EXIT_CODES.done;
  const ended = await waitForCompletion(call, patched, { getProgress: getRestoreConclusionProgress });
  if (ended) call.output.show(ended.finalObject ?? patched, () => [ended.result]);
  return CLI_EXIT_CODES.done;
}
