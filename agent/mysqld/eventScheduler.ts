/**
 * Runs mysqld's event scheduler only while this member is the writable primary.
 *
 * super_read_only is turned off before the member accepts writes. If the scheduler ran in between, due events
 * would fail, one-time events would be dropped, and that drop would precede the barrier as the term's first
 * transaction.
 */
import { errorText } from "../../api/kinds/errorText";
import { EVENT_TABLE } from "../../api/mysql/ownData";
import { computeBackoffMs } from "../../lib/backoff";
import { sleep } from "../sleep";
import {
  eventChanges,
  noted,
  scheduled,
  wantsEvents,
  type EventChanges,
  type EventNote,
  type Scheduled,
} from "./scheduledEvents";
import type { Server } from "./server";
import { errorNumber, type Row, type Session } from "./session";
import { alterEvent, EVENT_NOTES, EVENTS, forgetEvent, noteEvent } from "./sql";

/**
 * Changes to events within this time before a failover are unknown to the next primary. A poll takes 1 ms.
 */
const LOOK_MS = 1_000;
const PAUSE_MAX_MS = 30_000;
/** A statement may have to wait for an acknowledgement or for a running event. */
const LIMIT_MS = 10_000;
const NO_SUCH_TABLE = 1146;
const MODE = "SELECT @@global.read_only readOnly, @@global.event_scheduler scheduler";

export class EventScheduler {
  /** The user's `event_scheduler` value, if it was set at run time. */
  asked: string | undefined;
  private leaderships = 0;
  /** This agent has confirmed that the scheduler is off. */
  private isOff = false;
  /**
   * A cache of the saved event states, which only the primary writes. Undefined until they have been read.
   */
  private notes: readonly EventNote[] | undefined;

  constructor(private readonly server: Server) {}

  /**
   * In the background, enables the events that ran on the previous primary, and then keeps saving event
   * states for as long as mysqld is writable.
   */
  start(): void {
    this.leaderships += 1;
    this.isOff = false;
    this.notes = undefined;
    void this.keep(this.leaderships);
  }

  /** Call this when the member is no longer the primary. Never rejects. */
  async stop(): Promise<void> {
    const leadership = (this.leaderships += 1);
    if (this.isOff) return; // During a failover another login would cost the new primary time.
    const session = this.server.session("scheduler");
    try {
      await turn(session, await session.row(MODE, LIMIT_MS), false);
      this.isOff = leadership === this.leaderships;
    } catch (error) {
      this.log("failed to stop the event scheduler", error);
    }
  }

  private async keep(leadership: number): Promise<void> {
    let failures = 0;
    while (leadership === this.leaderships) {
      try {
        if (!(await this.look(leadership))) return;
        failures = 0;
      } catch (error) {
        if (this.server.runningPid === undefined) return;
        this.log("failed to synchronise the scheduled events", error);
        failures += 1;
      }
      await sleep(computeBackoffMs({ initialMs: LOOK_MS, maxMs: PAUSE_MAX_MS }, failures));
    }
  }

  /** Returns whether this member is still the primary. @throws the server's error, after doing all it can */
  private async look(leadership: number): Promise<boolean> {
    const session = this.server.session("scheduler");
    const [[mode = {}] = [], rows = []] = await session.batch([MODE, EVENTS], LIMIT_MS);
    if (Number(mode["readOnly"]) !== 0) return false;
    try {
      this.notes ??= await readNotes(session);
      await this.carryOut(session, eventChanges(rows.map(scheduled), this.notes));
    } finally {
      const wanted = wantsEvents(this.asked, await this.server.userConfig());
      if (leadership === this.leaderships) await turn(session, mode, wanted);
    }
    return leadership === this.leaderships;
  }

  private async carryOut(session: Session, { note, forget, alter, unknown }: EventChanges): Promise<void> {
    await this.write(session, [...forget.map(forgetEvent), ...note.map(noteEvent)]);
    this.tell(
      "some scheduled events stay disabled because their state on the previous primary is unknown; enable those that should run with ALTER EVENT",
      unknown,
    );
    const failed: unknown[] = [];
    const taken: Scheduled[] = [];
    for (const { event, to } of alter)
      await this.server
        .session("event")
        .batch(alterEvent(event, to), LIMIT_MS)
        .then(() => taken.push(event))
        .catch((error: unknown) => failed.push(error));
    this.tell("restored the state of the previous primary's scheduled events", taken);
    if (failed.length > 0) throw failed[0];
  }

  private async write(session: Session, statements: readonly string[]): Promise<void> {
    if (statements.length === 0) return;
    this.notes = undefined;
    await session.batch(statements, LIMIT_MS).catch(async (error: unknown) => {
      if (errorNumber(error) !== NO_SUCH_TABLE) throw error;
      await session.batch([EVENT_TABLE, ...statements], LIMIT_MS);
    });
  }

  private tell(what: string, events: readonly Scheduled[]): void {
    if (events.length === 0) return;
    this.server.options.log(what, { events: events.map(({ schema, name }) => `${schema}.${name}`) });
  }

  private log(what: string, error: unknown): void {
    this.server.options.log(what, { error: errorText(error) });
  }
}

/** A scheduler that was DISABLED at startup cannot be turned on. */
async function turn(session: Session, { scheduler }: Row, on: boolean): Promise<void> {
  if (scheduler === (on ? "OFF" : "ON"))
    await session.query(`SET GLOBAL event_scheduler=${on ? "ON" : "OFF"}`, LIMIT_MS);
}

async function readNotes(session: Session): Promise<readonly EventNote[]> {
  try {
    return (await session.query(EVENT_NOTES, LIMIT_MS)).map(noted);
  } catch (error) {
    if (errorNumber(error) === NO_SUCH_TABLE) return [];
    throw error;
  }
}
