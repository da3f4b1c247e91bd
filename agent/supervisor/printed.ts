/**
 * Formats lines for the pod's log, either prefixed with the process name or as JSON objects. The settings are
 * saved in a file, so that a restarted pod uses them from its first line.
 */
import { readFileSync } from "node:fs";
import { SavedFile } from "./savedFile";

export interface OutputSettings {
  readonly json: boolean;
  /** MySQL's error log is not printed. */
  readonly errorsOff: boolean;
}

export const AS_TEXT: OutputSettings = { json: false, errorsOff: false };

/** The labels that every JSON line carries. */
export interface Names {
  readonly cluster?: string;
  readonly instance?: string;
}

type Program = "mysqld" | "agent" | "supervisor";

/** 2026-11-21T09:41:07.512340Z 0 [System] [MY-010931] [Server] … */
const ERROR_LOG = /^(\d{4}-\d\d-\d\dT\S+) (\d+) \[(\w+)\] \[([\w-]+)\] \[(\w+)\] (.*)$/s;
const LEVELS: Readonly<Record<string, string>> = {
  ERROR: "error",
  Warning: "warn",
  Note: "info",
  System: "info",
};
/** Matches the slow, general and audit lines that the agent prints, which name their own log. */
const OTHER_LOG = /^\{"log":"(\w+)"/;

export class Printed {
  private settings: OutputSettings;
  private readonly kept: SavedFile;

  constructor(
    private readonly names: Names,
    file: string,
  ) {
    this.settings = readSettings(file);
    this.kept = new SavedFile(file);
  }

  get current(): OutputSettings {
    return this.settings;
  }

  /** Resolves when the settings have been written or the write has failed. */
  saved(): Promise<void> {
    return this.kept.saved();
  }

  /** Applies the settings immediately and saves them for the next start. */
  set(settings: OutputSettings): void {
    this.settings = settings;
    // A failed write is harmless, because the agent sends the settings again when it starts.
    this.kept.save(settings.json || settings.errorsOff ? settings : undefined);
  }

  /** Formats a line. Returns undefined if the line is suppressed. */
  line(program: Program, line: string): string | undefined {
    if (program === "mysqld" && this.settings.errorsOff) return undefined;
    if (!this.settings.json) return `${OTHER_LOG.exec(line)?.[1] ?? program} | ${line}`;
    if (program === "agent" && line.startsWith("{") && line.endsWith("}")) return this.ofAgent(line);
    return JSON.stringify(program === "mysqld" ? this.ofMysqld(line) : this.of(program, line));
  }

  /** The agent's lines are already JSON objects. */
  private ofAgent(line: string): string {
    if (OTHER_LOG.test(line)) return line;
    const { cluster } = this.names;
    return `${JSON.stringify({ log: "agent", ...(cluster !== undefined && { cluster }) }).slice(0, -1)},${line.slice(1)}`;
  }

  private ofMysqld(line: string): object {
    const [, time, thread, level = "", code, subsystem, msg] = ERROR_LOG.exec(line) ?? [];
    if (time === undefined) return this.of("error", line);
    return {
      log: "error",
      time,
      level: LEVELS[level] ?? level.toLowerCase(),
      ...this.names,
      thread: Number(thread),
      code,
      subsystem,
      msg,
    };
  }

  private of(log: string, msg: string): object {
    return { log, time: new Date().toISOString(), level: "info", ...this.names, msg };
  }
}

function readSettings(file: string): OutputSettings {
  try {
    const { json, errorsOff } = JSON.parse(readFileSync(file, "utf8")) as Partial<OutputSettings>;
    return { json: json === true, errorsOff: errorsOff === true };
  } catch {
    return AS_TEXT;
  }
}
