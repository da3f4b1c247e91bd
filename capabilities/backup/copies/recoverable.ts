/** Derives the Recoverable condition from the existence and age of a successful backup. Pure. */
import { GOOD } from "../../../api/kinds/conditions";
import { bad, good, type Facts, type Finding } from "../../run/status/facts";
import { rfc3339 } from "../../../kube/time";
import type { EndedBackup, Summary } from "../../run/observedBackups";
import { ensureFullStop } from "../jobs/progress";

const UNKNOWN: Finding = {
  type: "Recoverable",
  status: "Unknown",
  reason: GOOD,
  message: "The controller has not loaded this cluster's backups yet.",
};

/** Checks the age of the last successful backup, because a backup that never runs reports no failure. */
export function recoverable({ cluster, observed }: Facts): readonly Finding[] {
  const { metadata, spec, status } = cluster;
  if ((spec.backup?.stores ?? []).length === 0)
    return [
      bad(
        "Recoverable",
        "NoStore",
        "No backup store is configured in spec.backup.stores, so the cluster cannot be backed up or restored.",
      ),
    ];
  const { summary } = observed.backups ?? {};
  // Keep the stored condition if the controller has just started or is not reconciling the cluster.
  if (!summary) {
    const before = status?.conditions?.find(({ type }) => type === "Recoverable");
    return [{ ...(before ? (before as Finding) : UNKNOWN) }];
  }
  return [judged(summary, metadata.name)];
}

function judged({ good: last, failed, former, expectedSinceMs = 0 }: Summary, cluster: string): Finding {
  const known = last ? `The last successful backup is ${textOf(last)}.` : lacking(cluster, former);
  if (failed) {
    const remedy =
      last && last.endedMs >= failed.endedMs
        ? ` That backup is in a different store. Create a backup in store ${failed.store}, or delete the failed MySQLBackups of that store.`
        : "";
    return bad(
      "Recoverable",
      "BackupFailed",
      `Backup ${failed.name} failed: ${ensureFullStop(failed.failure ?? "")} ${known}${remedy}`,
    );
  }
  if (!last) return bad("Recoverable", "BackupOverdue", known);
  const since = rfc3339(new Date(expectedSinceMs));
  if (last.endedMs < expectedSinceMs)
    return bad(
      "Recoverable",
      "BackupOverdue",
      `${known} According to the schedule, a backup should have succeeded since ${since}.`,
    );
  return good("Recoverable", known);
}

const lacking = (cluster: string, former: EndedBackup | undefined): string =>
  former === undefined
    ? `${cluster} has no successful backup yet.`
    : `${cluster} has no successful backup of its current data: backup ${textOf(former)} was taken before the data was replaced. Create a MySQLBackup.`;

const textOf = ({ name, endedMs }: EndedBackup): string => `${name} (${rfc3339(new Date(endedMs))})`;
