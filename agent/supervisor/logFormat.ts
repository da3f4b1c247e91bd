/**
 * Formats lines for the pod's log, either prefixed with the process name or as JSON objects. The settings are
 * saved in a file, so that a restarted pod uses them from its first line.
 */
import { readFileSync } from "node:fs";
import { BackgroundJsonWriter } from "./savedFile";

export interface PodLogSettings {
  readonly json: boolean;
  readonly errorsOff: boolean;
}

export const DEFAULT_POD_LOG_SETTINGS: PodLogSettings = { json: false, errorsOff: false };

export interface PodLogLabels {
  readonly cluster?: string;
  readonly instance?: string;
}

type ProcessName = "mysqld" | "agent" | "supervisor";

/** 2026-11-21T09:41:07.512340Z 0 [System] [MY-010931] [Server] … */
const ERROR_LOG = /^(\d{4}-\d\d-\d\dT\S+) (\d+) \[(\w+)\] \[([\w-]+)\] \[(\w+)\] (.*)$/s;
const LEVELS: Readonly<Record<string, string>> = {
  ERROR: "error",
  Warning: "warn",
  Note: "info",
  System: "info",
};
/** Matches the slow, general and audit lines that the agent prints, which name their own log. */
const QUERY_LOG_LINE = /^\{"log":"(\w+)"/;

export class PodLogFormatter {
  private settings: PodLogSettings;
  private readonly settingsFile: BackgroundJsonWriter;

  constructor(
    private readonly labels: PodLogLabels,
    file: string,
  ) {
    this.settings = readSettings(file);
    this.settingsFile = new BackgroundJsonWriter(file);
  }

  get current(): PodLogSettings {
    return this.settings;
  }

  /** Resolves when the settings have been written or the write has failed. */
  waitUntilSaved(): Promise<void> {
    return this.settingsFile.waitUntilSaved();
  }

  /** Applies the settings immediately and saves them for the next start. */
  set(settings: PodLogSettings): void {
    this.settings = settings;
    // A failed write is harmless, because the agent sends the settings again when it starts.
    this.settingsFile.save(settings.json || settings.errorsOff ? settings : undefined);
  }

  /** Formats a line. Returns undefined if the line is suppressed. */
  formatLine(program: ProcessName, text: string): string | undefined {
    if (program === "mysqld" && this.settings.errorsOff) return undefined;
    // mysqld warns at every start about a `loose_` option that it lacks, and its value may come from a Secret.
    const line = program === "mysqld" ? text.replace(/(unknown variable 'loose[_-][^=']*)=.*'/, "$1'") : text;
    if (!this.settings.json) return `${QUERY_LOG_LINE.exec(line)?.[1] ?? program} | ${line}`;
    if (program === "agent" && line.startsWith("{") && line.endsWith("}")) return this.formatAgentLine(line);
    return JSON.stringify(
      program === "mysqld" ? this.parseErrorLogLine(line) : this.buildEntry(program, line),
    );
  }

  /** The agent's lines are already JSON objects. */
  private formatAgentLine(line: string): string {
    if (QUERY_LOG_LINE.test(line)) return line;
    const { cluster } = this.labels;
    return `${JSON.stringify({ log: "agent", ...(cluster !== undefined && { cluster }) }).slice(0, -1)},${line.slice(1)}`;
  }

  private parseErrorLogLine(line: string): object {
    const [, time, thread, level = "", code, subsystem, msg] = ERROR_LOG.exec(line) ?? [];
    if (time === undefined) return this.buildEntry("error", line);
    return {
      log: "error",
      time,
      level: LEVELS[level] ?? level.toLowerCase(),
      ...this.labels,
      thread: Number(thread),
      code,
      subsystem,
      msg,
    };
  }

  private buildEntry(log: string, msg: string): object {
    return { log, time: new Date().toISOString(), level: "info", ...this.labels, msg };
  }
}

function readSettings(file: string): PodLogSettings {
  try {
    const { json, errorsOff } = JSON.parse(readFileSync(file, "utf8")) as Partial<PodLogSettings>;
    return { json: json === true, errorsOff: errorsOff === true };
  } catch {
    return DEFAULT_POD_LOG_SETTINGS;
  }
}
