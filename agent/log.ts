/** The agent's logger. It writes JSON lines to stdout, each with the instance name for searching. */
import pino from "pino";

export interface AgentLogger {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

/**
 * Lines are batched because a switchover logs a dozen, and each write wakes the supervisor and the container
 * runtime.
 */
const FLUSH_DELAY_MS = 200;

/**
 * Info lines are buffered for a short time or until the process exits. Any other line flushes the buffer
 * immediately.
 */
export function createAgentLogger(options: {
  readonly level: string;
  readonly instance: string;
}): AgentLogger {
  const out = pino.destination({ fd: 1, sync: true });
  let buffered = "";
  const flush = (): void => {
    if (buffered !== "") out.write(buffered);
    buffered = "";
  };
  process.on("exit", flush);
  const write = (line: string): void => {
    const isFirst = buffered === "";
    buffered += line;
    if (!line.startsWith('{"level":"info"')) flush();
    else if (isFirst) setTimeout(flush, FLUSH_DELAY_MS).unref();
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

/** A logger for tests that discards everything. */
export const silentLog: AgentLogger = { debug() {}, info() {}, warn() {}, error() {} };
