/** Formats thrown values for test output. */

/** Returns an error's message, or any other thrown value as a string. */
export const formatThrownValue = (cause: unknown): string =>
  cause instanceof Error ? cause.message : String(cause);

export const getFirstErrorLine = (cause: unknown): string => formatThrownValue(cause).split("\n")[0] ?? "";
