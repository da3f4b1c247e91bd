/** Formats the table of a cluster's members. */
import type { MySQLCluster, MySQLClusterStatusMembersItem } from "../../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../../api/kinds/quantity";
import { table, UNKNOWN, type Paint } from "../frame/output";
import { age } from "../frame/times";
import { formatVolumeSize } from "./accessors";

/** A mysqld exit is shown for this long. */
const LATELY_MS = 3_600_000;

const SHOWN: Readonly<Record<keyof MySQLClusterStatusMembersItem, true>> = {
  name: true,
  role: true,
  ready: true,
  phase: true,
  silentSince: true,
  lag: true,
  executed: true,
  errant: true,
  zone: true,
  node: true,
  disk: true,
  volumeDeleted: true,
  revision: true,
  lastEnd: true,
};

export function memberTable({ status }: MySQLCluster, nowMs: number, paint: Paint): string[] {
  const { members = [], rollout } = status ?? {};
  if (members.length === 0) return ["No instances have reported their status yet."];
  const head = ["INSTANCE", "ROLE", "READY", "LAG", "VOLUME", "NODE", "STATE"].map((one) =>
    paint("dim", one),
  );
  return table([
    head,
    ...members.map((member) => [
      member.name,
      member.role === "primary" ? paint("strong", "primary") : member.role,
      member.ready ? paint("good", "yes") : paint("bad", "no"),
      member.role === "primary" ? "-" : (member.lag ?? UNKNOWN),
      volumeOf(member),
      [member.node, member.zone].filter(Boolean).join(" in ") || UNKNOWN,
      doing(member, { nowMs, wanted: rollout?.revision }),
    ]),
  ]);
}

function volumeOf({ disk, volumeDeleted }: MySQLClusterStatusMembersItem): string {
  const deleted = volumeDeleted ? ", deleted" : "";
  if (disk?.free === undefined || disk.total === undefined) return `${disk?.total ?? UNKNOWN}${deleted}`;
  return `${usedPercent(disk.free, disk.total)} of ${formatVolumeSize(disk.total)}${deleted}`;
}

/** The result is approximate, because the status rounds both quantities. */
function usedPercent(free: string, total: string): string {
  try {
    const all = parseQuantity(total);
    return all === 0 ? UNKNOWN : `${Math.round((1 - parseQuantity(free) / all) * 100)}%`;
  } catch {
    return UNKNOWN;
  }
}

function endedLately(lastEnd: MySQLClusterStatusMembersItem["lastEnd"], nowMs: number): string[] {
  const { at, how = "exited" } = lastEnd ?? {};
  return nowMs - Date.parse(at ?? "") < LATELY_MS ? [`mysqld ${how} (${age(at, nowMs)} ago)`] : [];
}

function doing(
  member: MySQLClusterStatusMembersItem,
  { nowMs, wanted }: { readonly nowMs: number; readonly wanted: string | undefined },
): string {
  const { phase, silentSince, errant, revision, lastEnd } = member;
  const others = Object.entries(member).filter(([name]) => !(name in SHOWN));
  const parts = [
    ...(silentSince === undefined ? [] : [`unresponsive for ${age(silentSince, nowMs) ?? UNKNOWN}`]),
    ...(phase === undefined ? [] : [phase]),
    ...endedLately(lastEnd, nowMs),
    ...(errant ? [`errant transactions: ${errant}`] : []),
    ...(wanted !== undefined && revision !== undefined && revision !== wanted ? ["restart pending"] : []),
    ...others.map(([name, value]) => `${name}: ${JSON.stringify(value)}`),
  ];
  return parts.join(", ") || UNKNOWN;
}
