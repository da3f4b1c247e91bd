/** Formats thrown values for test output. */

/** Returns an error's message, or any other thrown value as a string. */
export const errorText = (cause: unknown): string => (cause instanceof Error ? cause.message : String(cause));

export const errorLine = (cause: unknown): string => errorText(cause).split("\n")[0] ?? "";
