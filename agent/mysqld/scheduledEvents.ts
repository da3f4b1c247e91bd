/**
 * Decides which scheduled events (CREATE EVENT) a new primary enables.
 *
 * A replica stores every event as REPLICA_SIDE_DISABLED, including those that the user disabled, so a new
 * primary cannot tell them apart. The primary therefore saves each event's state in a replicated table.
 */
import type { Row } from "./session";
import { userOption } from "./userOption";

interface EventName {
  readonly schema: string;
  readonly name: string;
}

/** An event as in information_schema. */
export interface Scheduled extends EventName {
  /** `user@host`. The user name may itself contain an @. */
  readonly definer: string;
  readonly status: string;
  /** When it was last created or altered: Unix seconds, the same on every member. */
  readonly altered: number;
  /**
   * This is a preserved one-time event whose time has passed. Only the server that was primary then knows
   * whether it ran.
   */
  readonly mayHaveRun: boolean;
  /**
   * The character set of the session that created the event. The body is stored in it, and ALTER EVENT
   * replaces it with that of the current session.
   */
  readonly charset: string;
  readonly collation: string;
}

/** The state of an event as a primary saved it. */
export interface EventNote extends EventName {
  readonly enabled: boolean;
  /**
   * The event's alteration time when the state was saved. It is EVENT_BEING_ENABLED while an agent enables
   * the event, because enabling changes that time.
   */
  readonly altered: number;
}

export const ENABLING = 0;

/** The states to save (`note`), the states to delete (`forget`) and the events to alter, in that order. */
export interface EventChanges {
  readonly note: readonly EventNote[];
  readonly forget: readonly EventNote[];
  readonly alter: readonly { readonly event: Scheduled; readonly to: "ENABLE" | "DISABLE" }[];
  /**
   * Events that stay disabled because their state is unknown, for example after an alteration just before the
   * failover. An administrator has to decide.
   */
  readonly unknown: readonly Scheduled[];
}

/** Compares a primary's events with the states that it or its predecessor saved. */
export function eventChanges(events: readonly Scheduled[], notes: readonly EventNote[]): EventChanges {
  const noted = new Map(notes.map((note) => [keyOf(note), note]));
  const there = new Set(events.map(keyOf));
  const found = events.map((event) => {
    const before = noted.get(keyOf(event));
    const to = change(event, before);
    return { event, before, to, after: noteOf(event, to) };
  });
  return {
    note: found.flatMap(({ before, after }) => (isSame(before, after) ? [] : [after])),
    forget: notes.filter((note) => !there.has(keyOf(note))),
    alter: found.flatMap(({ event, to }) => (to === undefined ? [] : [{ event, to }])),
    unknown: found.flatMap(({ event, before, to }) =>
      isOffAsReplica(event) && to === undefined && !isNotedOff(event, before) ? [event] : [],
    ),
  };
}

const keyOf = ({ schema, name }: EventName): string => JSON.stringify([schema, name]);

/** The status is called SLAVESIDE_DISABLED up to MySQL 8.3. */
const isOffAsReplica = ({ status }: Scheduled): boolean => status.endsWith("SIDE_DISABLED");

function change(event: Scheduled, note: EventNote | undefined): "ENABLE" | "DISABLE" | undefined {
  if (note === undefined) return undefined;
  const isCurrent = note.altered === event.altered || note.altered === ENABLING;
  if (!isSafeToName(event)) return undefined;
  if (isOffAsReplica(event)) return isCurrent && note.enabled && !event.mayHaveRun ? "ENABLE" : undefined;
  // The event was enabled when this member was cloned, but has since run on the primary.
  const hasRun = event.status === "ENABLED" && event.mayHaveRun && isNotedOff(event, note);
  return hasRun ? "DISABLE" : undefined;
}

/**
 * ALTER EVENT is sent in the event's own character set. In one such as gbk, the bytes of a name could absorb
 * the closing quote, and the rest of the name would run as SQL with the agent's privileges.
 */
const isSafeToName = ({ charset, schema, name, definer }: Scheduled): boolean =>
  charset.startsWith("utf8") || /^[ -~]*$/.test(schema + name + definer);

const isNotedOff = ({ altered }: Scheduled, note: EventNote | undefined): boolean =>
  note !== undefined && !note.enabled && note.altered === altered;

/** Returns the state that the next primary needs if this one fails now. */
function noteOf(
  { schema, name, status, altered }: Scheduled,
  to: "ENABLE" | "DISABLE" | undefined,
): EventNote {
  if (to === "ENABLE") return { schema, name, enabled: true, altered: ENABLING };
  return { schema, name, enabled: status === "ENABLED" && to === undefined, altered };
}

const isSame = (a: EventNote | undefined, b: EventNote): boolean =>
  a?.enabled === b.enabled && a.altered === b.altered;

export function scheduled(row: Row): Scheduled {
  const text = (name: string): string => String(row[name]);
  const [altered, mayHaveRun] = [Number(row["altered"]), Number(row["mayHaveRun"]) === 1];
  return {
    schema: text("schema"),
    name: text("name"),
    definer: text("definer"),
    status: text("status"),
    altered,
    mayHaveRun,
    charset: text("charset"),
    collation: text("collation"),
  };
}

export function noted(row: Row): EventNote {
  const of = { schema: String(row["schema"]), name: String(row["name"]) };
  return { ...of, enabled: Number(row["enabled"]) === 1, altered: Number(row["altered"]) };
}

/** The value last set at run time takes precedence, then my.cnf, then MySQL's default. */
export function wantsEvents(online: string | undefined, userConfig: string): boolean {
  const asked = online ?? userOption(userConfig, "event_scheduler") ?? "ON";
  return !/^(off|0|disabled|false)$/i.test(asked.trim());
}
