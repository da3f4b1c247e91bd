/** Formats the table of clusters. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { table, UNKNOWN, type Paint } from "../frame/output";
import { age } from "../frame/times";
import { toneOfPhase } from "./accessors";
import { waitsOf } from "./waits";

export interface Shape {
  readonly nowMs: number;
  /** Set by -A. */
  readonly withNamespace: boolean;
  /** Set by -o wide. */
  readonly isWide: boolean;
  readonly paint: Paint;
}

export function overviewOf(
  clusters: readonly MySQLCluster[],
  { nowMs, withNamespace, isWide, paint }: Shape,
): string[] {
  const head = [
    ...(withNamespace ? ["NAMESPACE"] : []),
    ...["NAME", "STATUS", "READY", "PRIMARY", "LAG", "MYSQL", "BACKUP", "AGE"],
    ...(isWide ? ["RESTORABLE FROM", "RESTORABLE TO", "CERTIFICATE EXPIRES"] : []),
    "PROBLEMS",
  ];
  const row = (cluster: MySQLCluster): string[] => [
    ...(withNamespace ? [cluster.metadata.namespace] : []),
    ...coreOf(cluster, nowMs, paint),
    ...(isWide ? datesOf(cluster) : []),
    waitsOf(cluster)
      .map(({ conditionType, reason }) => `${conditionType}: ${reason}`)
      .join(", ") || "-",
  ];
  return table([head.map((one) => paint("dim", one)), ...clusters.map(row)]);
}

function coreOf({ metadata, status = {} }: MySQLCluster, nowMs: number, paint: Paint): string[] {
  const { phase, ready, primary, lag, version, backup } = status;
  const backupAge = age(backup?.last, nowMs);
  return [
    metadata.name,
    paint(toneOfPhase(phase), phase ?? UNKNOWN),
    ready ?? UNKNOWN,
    primary ?? "none",
    lag ?? "-",
    version ?? UNKNOWN,
    backupAge === undefined ? "none" : `${backupAge} ago`,
    age(metadata.creationTimestamp, nowMs) ?? UNKNOWN,
  ];
}

const datesOf = ({ status: { backup, tls } = {} }: MySQLCluster): string[] =>
  [backup?.restorableFrom, backup?.restorableTo, tls?.notAfter].map((at) => at ?? "-");
