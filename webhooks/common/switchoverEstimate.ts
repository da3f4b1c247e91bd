/** Estimates the write downtime of a switchover for the plans that include one. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { getUsualSwitchoverMs } from "../../api/plan/plan";

export interface SwitchoverEstimate {
  /** A phrase such as "about 0.1 s". */
  readonly duration: string;
  /** A clause to append if the cluster's own measurement was used. */
  readonly basisText?: string;
}

/** The cluster's last switchover reflects its network and disks, which the benchmark does not. */
export function estimateSwitchover(
  spec: Parameters<typeof getUsualSwitchoverMs>[0],
  status: MySQLCluster["status"],
): SwitchoverEstimate {
  const measuredMs = Number.parseFloat(status?.lastSwitchover?.outage ?? "");
  return Number.isFinite(measuredMs)
    ? { duration: formatEstimate(measuredMs), basisText: ", based on this cluster's last switchover" }
    : { duration: formatEstimate(getUsualSwitchoverMs(spec)) };
}

const formatEstimate = (ms: number): string => `about ${Math.max(1, Math.round(ms / 100)) / 10} s`;
