/** Formats a cluster's running actions and recent events. */
import type { ApiObject } from "../../../api/kinds/object";
import { table } from "../frame/output";
import { age } from "../frame/times";
import type { Facts, Seen } from "./facts";
import { toldAt } from "./accessors";

interface Progress {
  readonly step?: string;
  readonly percent?: string;
  readonly left?: string;
}

interface ActStatus {
  readonly phase?: string;
  readonly progress?: string | Progress;
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly message: string;
  }[];
}

type Act = ApiObject<string, object, ActStatus>;

/** When an action finishes, one of these conditions becomes True permanently. */
const ENDS = ["Complete", "Failed"];

const isOpen = ({ status }: Act): boolean =>
  !(status?.conditions ?? []).some(({ type, status: is }) => ENDS.includes(type) && is === "True");

export function underWay({ operations, restores, backups, nowMs }: Facts): string[] {
  const open = [...actsIn(operations), ...actsIn(restores), ...actsIn(backups)];
  return table(
    open.filter(isOpen).map((act) => {
      const { kind, metadata, status = {} } = act;
      const says = status.conditions?.find(({ type }) => type === "Complete")?.message;
      return [
        `${kind} ${metadata.name}`,
        [status.phase ?? "Pending", progressOf(status)].filter(Boolean).join(" "),
        `${age(metadata.creationTimestamp, nowMs) ?? ""}`,
        says ?? "",
      ];
    }),
  );
}

const actsIn = (seen: Seen<Act>): readonly Act[] => ("all" in seen ? seen.all : []);

function progressOf({ progress }: ActStatus): string {
  if (progress === undefined || typeof progress === "string") return progress ?? "";
  const { step, percent, left } = progress;
  return [step, percent, left === undefined ? undefined : `${left} left`].filter(Boolean).join(", ");
}

const EVENTS_MAX = 10;

export function eventLines({ events, nowMs }: Facts): string[] {
  if ("hidden" in events) return [];
  const latest = [...events.all].sort((a, b) => toldAt(b).localeCompare(toldAt(a))).slice(0, EVENTS_MAX);
  return table(
    latest.map((event) => [
      `${age(toldAt(event), nowMs) ?? ""} ago`,
      event.type ?? "",
      event.reason ?? "",
      (event.message ?? "").replace(/\s+/g, " "),
    ]),
  );
}
