/** Extracts the cause of a failed start from mysqld's error log. Pure. */

/** Messages that follow every failed start, and do not name its cause. */
const CONSEQUENCE =
  /Aborting$|initialization aborted|Failed to initialize (DD|builtin)|Data Dictionary initialization failed|designated data directory|log-bin/i;
/**
 * Errors that also occur in a successful start. Cloned or restored data has no buffer pool dump, and the
 * MD5() component is not needed before 9.6.
 */
const HARMLESS = /Cannot open '.*ib_buffer_pool'|component_classic_hashing/;
const MAX_LENGTH = 400;

/** Returns mysqld's messages without timestamps and codes, or undefined if it logged no relevant error. */
export function summariseStartFailure(errorLines: readonly string[]): string | undefined {
  const texts = errorLines.map(stripLogPrefix).filter((text) => !HARMLESS.test(text));
  const causes = texts.filter((text) => !CONSEQUENCE.test(text));
  const [first, second] = causes.length > 0 ? causes : texts;
  if (first === undefined) return undefined;
  return [first, ...(second === undefined ? [] : [second])].join("; ").slice(0, MAX_LENGTH);
}

/** `2026-12-21T14:07:16.7Z 0 [ERROR] [MY-010119] [Server] text` */
const stripLogPrefix = (line: string): string => line.replace(/^.*?\[ERROR\] (\[[\w-]+\] )*/, "").trim();

/** The fields of `lastEnd` after a kill by the kernel's OOM killer. */
export const OUT_OF_MEMORY_EXIT = {
  reason: "OutOfMemory",
  how: "ran out of memory and was killed by the kernel (OOM kill)",
} as const;
