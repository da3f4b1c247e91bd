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

/** Lines are dropped while this much output is waiting for the reader. */
const MAX_UNREAD_BYTES = 4 << 20;

/**
 * Info lines are buffered for a short time or until the process exits. Any other line flushes the buffer
 * immediately. Writing never waits for the reader, which would delay heartbeats.
 */
export function createAgentLogger(options: {
  readonly level: string;
  readonly instance: string;
}): AgentLogger {
  const out = process.stdout;
  out.on("error", () => undefined); // The agent must still stop mysqld if the reader has exited.
  let droppedLines = 0;
  let buffered = "";
  const flush = (): void => {
    if (buffered !== "") out.write(buffered);
    buffered = "";
  };
  process.on("exit", flush);
  const write = (line: string): void => {
    if (out.writableLength > MAX_UNREAD_BYTES) {
      droppedLines += 1;
      return;
    }
    const isFirst = buffered === "";
    buffered += line;
    if (!line.startsWith('{"level":"info"')) flush();
    else if (isFirst) setTimeout(flush, FLUSH_DELAY_MS).unref();
  };
  const log = pino(
    {
      level: options.level,
      base: { instance: options.instance },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write },
  );
  out.on("drain", () => {
    if (droppedLines > 0) log.warn({ droppedLines }, "dropped log lines because the log was not being read");
    droppedLines = 0;
  });
  return log;
}

export const silentLog: AgentLogger = { debug() {}, info() {}, warn() {}, error() {} };
