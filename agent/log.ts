/** The agent's log: JSON lines on stdout, with the names a reader greps for on each line. */
import pino from "pino";

export interface Log {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

/** A hand-over logs a dozen lines, and each write wakes the supervisor and the container's runtime. */
const GATHER_MS = 200;

/** Warnings and errors are written at once, with all before them; the rest soon, or when the process ends. */
export function createLog(options: { readonly level: string; readonly instance: string }): Log {
  const out = pino.destination({ fd: 1, sync: true });
  let gathered = "";
  const flush = (): void => {
    if (gathered !== "") out.write(gathered);
    gathered = "";
  };
  process.on("exit", flush);
  const write = (line: string): void => {
    const isFirst = gathered === "";
    gathered += line;
    if (!line.startsWith('{"level":"info"')) flush();
    else if (isFirst) setTimeout(flush, GATHER_MS).unref();
  };
  return pino(
    {
      level: options.level,
      base: { instance: options.instance },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write },
  );
}

/** A log that says nothing, for tests. */
export const silentLog: Log = { debug() {}, info() {}, warn() {}, error() {} };
