/** Applies the binary log retention rule to the disk usage that the members report. Pure. */
import { getMysqlMemoryBytes } from "../../../api/kinds/mysqlcluster";
import { computeEffectiveOptions, collectRequestedOptions } from "../../../api/plan/effectiveOptions";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedArchiver, ObservedBinlogRetention } from "../../core/reconciler/observedBackups";
import { decideBinlogRetention } from "./logRetention";
import { computeArchiveLagMs } from "./lag";

type RetentionFacts = Pick<ReconcileContext, "cluster" | "now" | "observed">;

export function selectMembersRetainingBinlogs(
  { cluster, now, observed }: RetentionFacts,
  archive: ObservedArchiver,
): ObservedBinlogRetention {
  const { backup } = cluster.status ?? {};
  const options = computeEffectiveOptions(
    collectRequestedOptions(cluster.spec),
    getMysqlMemoryBytes(cluster),
  );
  const isAutomatic = options["binlog_expire_logs_auto_purge"] !== "OFF";
  const expireMs = isAutomatic ? 1_000 * Number(options["binlog_expire_logs_seconds"]) : 0;
  const withData = (observed.instances ?? []).filter(({ isInSpec, kind }) => isInSpec && kind !== "witness");
  return decideBinlogRetention({
    lagMs: computeArchiveLagMs(archive, backup, now),
    intervalMs: archive.intervalMs,
    expireMs,
    suspendedMembers: backup?.keepingLogs ?? [],
    members: withData.map((instance) => ({ name: instance.name, ...getFreeFraction(instance) })),
  });
}

function getFreeFraction({ member }: ObservedInstance): { readonly freeFraction?: number } {
  const { freeBytes = 0, totalBytes = 0 } = member?.disk ?? {};
  return totalBytes === 0 ? {} : { freeFraction: freeBytes / totalBytes };
}
