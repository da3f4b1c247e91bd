/** Returns the message of any thrown value, for logs and responses. */
export function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
