import type { PorpoiseResource } from "../../../api/kinds/object";
import { formatTextTable } from "../framework/output";
import { formatAge } from "../framework/times";
import type { ClusterWithRelatedResources } from "./clusterResources";
import { getVisibleItems, getEventTimestamp } from "./accessors";

interface Progress {
  readonly step?: string;
  readonly percent?: string;
  readonly left?: string;
}

interface ActionStatus {
  readonly phase?: string;
  readonly progress?: string | Progress;
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly message: string;
  }[];
}

type ActionResource = PorpoiseResource<string, object, ActionStatus>;

/** When an action finishes, one of these conditions becomes True permanently. */
const TERMINAL_CONDITIONS = ["Complete", "Failed"];

const isInProgress = ({ status }: ActionResource): boolean =>
  !(status?.conditions ?? []).some(
    ({ type, status: is }) => TERMINAL_CONDITIONS.includes(type) && is === "True",
  );

export function formatRunningActions({
  operations,
  restores,
  backups,
  nowMs,
}: ClusterWithRelatedResources): string[] {
  const open = [operations, restores, backups].flatMap((listing) => getVisibleItems<ActionResource>(listing));
  return formatTextTable(
    open.filter(isInProgress).map((action) => {
      const { kind, metadata, status = {} } = action;
      const message = status.conditions?.find(({ type }) => type === "Complete")?.message;
      return [
        `${kind} ${metadata.name}`,
        [status.phase ?? "Pending", formatProgress(status)].filter(Boolean).join(" "),
        `${formatAge(metadata.creationTimestamp, nowMs) ?? ""}`,
        message ?? "",
      ];
    }),
  );
}

function formatProgress({ progress }: ActionStatus): string {
  if (progress === undefined || typeof progress === "string") return progress ?? "";
  const { step, percent, left } = progress;
  return [step, percent, left === undefined ? undefined : `${left} left`].filter(Boolean).join(", ");
}

const MAX_EVENTS = 10;

export function formatRecentEvents({ events, nowMs }: ClusterWithRelatedResources): string[] {
  if ("hidden" in events) return [];
  const latest = [...events.all]
    .sort((a, b) => getEventTimestamp(b).localeCompare(getEventTimestamp(a)))
    .slice(0, MAX_EVENTS);
  return formatTextTable(
    latest.map((event) => [
      `${formatAge(getEventTimestamp(event), nowMs) ?? ""} ago`,
      event.type ?? "",
      event.reason ?? "",
      (event.message ?? "").replace(/\s+/g, " "),
    ]),
  );
}
