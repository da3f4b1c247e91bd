/** Merges failovers, operations, restores, backups, events and scheduled actions into one timeline. */
import type { ApiObject } from "../../../api/kinds/object";
import { listed, toldAt } from "../../plugin/status/accessors";
import type { ToldEvent } from "../../../kube/events";
import type { ClusterFacts } from "./wire";

export type Sort = "failover" | "operation" | "restore" | "backup" | "event" | "plan";

export interface Happening {
  readonly key: string;
  readonly sort: Sort;
  readonly atMs: number;
  /** A label shown instead of the time, for an entry that has no fixed time. */
  readonly when?: string;
  readonly tone: "good" | "bad" | "busy" | "plain";
  readonly title: string;
  readonly detail?: string;
  /** The number of entries that were collapsed into this one. */
  readonly count?: number;
  /** The operation, backup or restore whose progress page this entry links to. */
  readonly act?: { readonly kind: string; readonly name: string };
}

/** Collapses consecutive successful backups into one entry, so that they do not hide other activity. */
export function folded(all: readonly Happening[]): Happening[] {
  const isGood = ({ sort, tone }: Happening): boolean => sort === "backup" && tone === "plain";
  return all.reduce<Happening[]>((before, one) => {
    const last = before.at(-1);
    if (!last || !isGood(last) || !isGood(one)) return [...before, one];
    const count = (last.count ?? 1) + 1;
    const { act: _, ...row } = last;
    return [
      ...before.slice(0, -1),
      { ...row, count, title: `${count} backups succeeded`, detail: undefined },
    ];
  }, []);
}

/** Returns the entries in reverse chronological order, which puts scheduled actions first. */
export function happeningsOf(facts: ClusterFacts): Happening[] {
  return [
    ...plans(facts),
    ...failover(facts),
    ...listed(facts.operations).map((one) => act(one, "operation", one.spec.type)),
    ...listed(facts.restores).map((one) => act(one, "restore", "restore")),
    ...listed(facts.backups).map((one) => act(one, "backup", "backup")),
    ...events(facts),
  ]
    .filter(({ atMs }) => !Number.isNaN(atMs))
    .sort((a, b) => b.atMs - a.atMs);
}

interface ActStatus {
  readonly phase?: string;
  readonly startTime?: string;
  readonly result?: string;
  readonly size?: string;
  readonly restoredTo?: string;
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly message: string;
  }[];
}

const BAD = ["Failed", "Cancelled"];
const DONE = ["Succeeded", "Accepted", "Reverted"];

export const toneOf = (phase = "Pending"): Happening["tone"] => {
  if (BAD.includes(phase)) return "bad";
  return DONE.includes(phase) ? "plain" : "busy";
};

function act(one: ApiObject<string, object, ActStatus>, sort: Sort, what: string): Happening {
  const { kind, metadata, status = {} } = one;
  const { phase = "Pending", startTime, conditions = [] } = status;
  const failed = conditions.find(({ type, status: is }) => type === "Failed" && is === "True")?.message;
  return {
    key: `${kind}/${metadata.name}`,
    sort,
    tone: toneOf(phase),
    act: { kind, name: metadata.name },
    atMs: Date.parse(startTime ?? metadata.creationTimestamp ?? ""),
    title: `${what[0]?.toUpperCase()}${what.slice(1)} ${phase.replace(/(?<=.)[A-Z]/g, (letter) => ` ${letter}`).toLowerCase()}`,
    detail: failed ?? status.result ?? status.size ?? status.restoredTo ?? metadata.name,
  };
}

function failover({ cluster }: ClusterFacts): Happening[] {
  const last = cluster.status?.lastFailover;
  if (last?.at === undefined) return [];
  const isPlanned = last.reason === "transfer";
  return [
    {
      key: "failover",
      sort: "failover",
      atMs: Date.parse(last.at),
      tone: isPlanned ? "plain" : "bad",
      title: `${last.from ?? "no primary"} → ${last.to ?? "no primary"}`,
      detail: [last.reason, last.outage && `write downtime ${last.outage}`].filter(Boolean).join(", "),
    },
  ];
}

/** The last failover has its own entry, so a failover event this close to it is omitted. */
const SAME_MS = 30_000;

function events({ events: seen, cluster }: ClusterFacts): Happening[] {
  const lastMs = Date.parse(cluster.status?.lastFailover?.at ?? "");
  const isTold = ({ reason }: ToldEvent, atMs: number): boolean =>
    (reason === "FailedOver" || reason === "SwitchedOver") && Math.abs(atMs - lastMs) < SAME_MS;
  return listed(seen).flatMap((event) => {
    const { metadata, type, reason = "", message = "" } = event;
    const atMs = Date.parse(toldAt(event));
    if (isTold(event, atMs)) return [];
    const sort = reason === "FailedOver" ? "failover" : "event";
    const tone = type === "Warning" ? "bad" : "plain";
    return [{ key: `event/${metadata.name}`, sort, atMs, tone, title: reason, detail: message }];
  });
}

function plans({ cluster, schedules, nowMs }: ClusterFacts): Happening[] {
  const plan = (key: string, at: string | undefined, title: string, detail?: string): Happening => ({
    key: `plan/${key}`,
    sort: "plan",
    atMs: Date.parse(at ?? ""),
    tone: "plain",
    title,
    detail,
  });
  const { tls, pending = [] } = cluster.status ?? {};
  const isOver = Date.parse(tls?.notAfter ?? "") < nowMs;
  return [
    plan("certificate", tls?.notAfter, isOver ? "Certificate expired" : "Certificate expires", tls?.issuer),
    ...listed(schedules).map(({ metadata: { name }, status }) =>
      plan(name, status?.nextRun, "Next backup", name),
    ),
    ...pending.map((what, at) => ({
      ...plan(`pending-${at}`, undefined, "Pending change", what),
      atMs: nowMs + 1,
      when: "pending",
    })),
  ];
}
