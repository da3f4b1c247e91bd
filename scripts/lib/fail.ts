/** Prints an error's message without a stack trace, and sets the exit code to 1. */
export function reportScriptFailure(error: unknown): void {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
