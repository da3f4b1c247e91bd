import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { formatTextTable, UNKNOWN_PLACEHOLDER, type TextColouriser } from "../framework/output";
import { formatAge } from "../framework/times";
import { getClusterPhaseTone } from "./accessors";
import { listClusterProblems } from "./problems";

export interface ClusterTableOptions {
  readonly nowMs: number;
  /** Set by -A. */
  readonly withNamespace: boolean;
  /** Set by -o wide. */
  readonly isWide: boolean;
  readonly colourise: TextColouriser;
}

export function formatClusterTable(
  clusters: readonly MySQLCluster[],
  { nowMs, withNamespace, isWide, colourise }: ClusterTableOptions,
): string[] {
  const head = [
    ...(withNamespace ? ["NAMESPACE"] : []),
    ...["NAME", "STATUS", "READY", "PRIMARY", "LAG", "MYSQL", "BACKUP", "AGE"],
    ...(isWide ? ["RESTORABLE FROM", "RESTORABLE TO", "CERTIFICATE EXPIRES"] : []),
    "PROBLEMS",
  ];
  const row = (cluster: MySQLCluster): string[] => [
    ...(withNamespace ? [cluster.metadata.namespace] : []),
    ...buildDefaultColumns(cluster, nowMs, colourise),
    ...(isWide ? buildWideColumns(cluster) : []),
    listClusterProblems(cluster)
      .map(({ conditionType, reason }) => `${conditionType}: ${reason}`)
      .join(", ") || "-",
  ];
  return formatTextTable([head.map((one) => colourise("dim", one)), ...clusters.map(row)]);
}

function buildDefaultColumns(
  { metadata, status = {} }: MySQLCluster,
  nowMs: number,
  colourise: TextColouriser,
): string[] {
  const { phase, ready, primary, lag, version, backup } = status;
  const backupAge = formatAge(backup?.last, nowMs);
  return [
    metadata.name,
    colourise(getClusterPhaseTone(phase), phase ?? UNKNOWN_PLACEHOLDER),
    ready ?? UNKNOWN_PLACEHOLDER,
    primary ?? "none",
    lag ?? "-",
    version ?? UNKNOWN_PLACEHOLDER,
    backupAge === undefined ? "none" : `${backupAge} ago`,
    formatAge(metadata.creationTimestamp, nowMs) ?? UNKNOWN_PLACEHOLDER,
  ];
}

const buildWideColumns = ({ status: { backup, tls } = {} }: MySQLCluster): string[] =>
  [backup?.restorableFrom, backup?.restorableTo, tls?.notAfter].map((at) => at ?? "-");
