/** Describes the effect of a change on binary log archiving. */
import { archiveSettings } from "../../api/kinds/archiveSettings";
import { hasChanged } from "../../api/plan/diff";
import { formatDuration } from "../../api/kinds/duration";
import { effective } from "../../api/plan/effectiveOptions";
import { memoryBytes, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { advise, plan, type Path, type Problem } from "../../api/kinds/problem";
import type { NamedStore } from "../../api/kinds/storePlace";
import type { Change } from "./rule";

const PATH: Path = ["spec", "backup", "archive"];

export const adviseArchive = ({ next, previous }: Change): Problem[] => [
  ...beginning(next, previous),
  ...interval(next),
];

interface Archived {
  readonly store?: NamedStore;
  readonly intervalMs: number;
  readonly keepMs: number;
}

function archived(cluster: MySQLCluster | undefined): Archived | undefined {
  const settings = cluster && archiveSettings(cluster.spec);
  if (!settings) return undefined;
  const stores = cluster?.spec.backup?.stores ?? [];
  const { store: name, ...rest } = settings;
  const store = name === undefined ? stores[0] : stores.find((one) => one.name === name);
  return { ...rest, ...(store && { store }) };
}

function beginning(next: MySQLCluster, previous: MySQLCluster | undefined): Problem[] {
  const [was, is] = [archived(previous), archived(next)];
  const [from, to] = [was?.store?.name ?? "the backup store", is?.store?.name ?? "the backup store"];
  if (!is) {
    const stays = `the logs already in ${from} are kept until you delete them`;
    return was ? [plan(PATH, `binary logs are no longer archived; ${stays}`)] : [];
  }
  const keep = formatDuration(is.keepMs);
  if (!was) {
    const every = formatDuration(is.intervalMs);
    return [
      plan(
        PATH,
        `binary logs are archived to ${to} every ${every}; point-in-time recovery covers the last ${keep}`,
      ),
    ];
  }
  const moved = hasChanged(was.store, is.store);
  const shorter = is.keepMs < was.keepMs;
  return [
    ...(moved
      ? [plan(PATH, `a new binary log archive starts in ${to}; recovery to earlier times uses ${from}`)]
      : []),
    ...(shorter
      ? [plan(PATH, `binary logs older than ${keep} are permanently deleted from the archive`)]
      : []),
  ];
}

/** mysqld purges binary logs by age, so they must be archived well before they expire. */
function interval(next: MySQLCluster): Problem[] {
  const is = archived(next);
  const options = effective(next.spec.config, memoryBytes(next));
  const expireMs = 1_000 * Number(options["binlog_expire_logs_seconds"] ?? 0);
  if (!is || expireMs === 0 || 4 * is.intervalMs <= expireMs) return [];
  const most = formatDuration(expireMs / 4);
  const what = `binary logs may be deleted before they are archived. Use an interval of ${most} or less.`;
  return [advise([...PATH, "interval"], what)];
}
