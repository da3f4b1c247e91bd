/** Status helpers shared with the console's page, which cannot import Node.js modules. */
import type { MySQLClusterStatus } from "../../../api/kinds/mysqlcluster";
import type { StoredKubeEvent } from "../../../lib/kube/events";
import type { ResourceListResult } from "./clusterResources";
import { formatShortDuration } from "../framework/times";

/** Returns no items if the list could not be read. */
export const getVisibleItems = <T>(listing: ResourceListResult<T>): readonly T[] =>
  "all" in listing ? listing.all : [];

/** Returns a line with the reason for each list that could not be read. */
export const describeHiddenResources = (listings: Record<string, ResourceListResult<unknown>>): string[] =>
  Object.entries(listings).flatMap(([name, listing]) =>
    "hidden" in listing ? [`${name}: ${listing.hidden}`] : [],
  );

/** Returns the time of an event's last occurrence. The field depends on the API that created the event. */
export const getEventTimestamp = ({ lastTimestamp, eventTime, series, metadata }: StoredKubeEvent): string =>
  lastTimestamp ?? series?.lastObservedTime ?? eventTime ?? metadata.creationTimestamp ?? "";

export const getClusterPhaseTone = (phase: string | undefined): "good" | "bad" | "busy" => {
  if (phase === "Ready") return "good";
  return phase === "Failed" || phase === "NoQuorum" || phase === "FailingOver" ? "bad" : "busy";
};

/** The status reports volume sizes in MiB, which is hard to read for large volumes: 258019Mi becomes 252Gi. */
export function formatVolumeSize(quantity: string): string {
  const gibibytes = Number(/^(\d+)Mi$/.exec(quantity)?.[1] ?? 0) / 1_024;
  if (gibibytes < 1) return quantity;
  const [value, unit] = gibibytes < 1_024 ? [gibibytes, "Gi"] : [gibibytes / 1_024, "Ti"];
  return `${Number(value.toFixed(value < 100 ? 1 : 0))}${unit}`;
}

/** Shorter outages are shown in milliseconds. */
const LONG_OUTAGE_MS = 10_000;

export function formatWriteOutage(failover: MySQLClusterStatus["lastFailover"]): string | undefined {
  const { outage, outageIsMinimum } = failover ?? {};
  if (outage === undefined) return undefined;
  const ms = Number.parseFloat(outage);
  return `${outageIsMinimum ? "at least " : ""}${ms >= LONG_OUTAGE_MS ? formatShortDuration(ms) : outage}`;
}
