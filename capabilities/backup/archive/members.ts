/** Applies the binary log retention rule to the disk usage that the members report. Pure. */
import { memoryBytes } from "../../../api/kinds/mysqlcluster";
import { configOf } from "../../../api/plan/effectiveOptions";
import { effective } from "../../cluster/options";
import type { ObservedInstance } from "../../cluster/instance";
import type { Context } from "../../run/context";
import type { FoundArchive, Kept } from "../../run/observedBackups";
import { keepingLogs } from "./keeping";
import { lagMs } from "./lag";

type KeepingFacts = Pick<Context, "cluster" | "now" | "observed">;

export function keepingOf({ cluster, now, observed }: KeepingFacts, archive: FoundArchive): Kept {
  const { backup } = cluster.status ?? {};
  const options = effective(configOf(cluster.spec), memoryBytes(cluster));
  const isAutomatic = options["binlog_expire_logs_auto_purge"] !== "OFF";
  const expireMs = isAutomatic ? 1_000 * Number(options["binlog_expire_logs_seconds"]) : 0;
  const withData = (observed.instances ?? []).filter(({ wanted, kind }) => wanted && kind !== "witness");
  return keepingLogs({
    lagMs: lagMs(archive, backup, now),
    intervalMs: archive.intervalMs,
    expireMs,
    before: backup?.keepingLogs ?? [],
    members: withData.map((instance) => ({ name: instance.name, ...freeOf(instance) })),
  });
}

function freeOf({ member }: ObservedInstance): { readonly free?: number } {
  const { freeBytes = 0, totalBytes = 0 } = member?.disk ?? {};
  return totalBytes === 0 ? {} : { free: freeBytes / totalBytes };
}
