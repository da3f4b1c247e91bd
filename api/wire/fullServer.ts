/** Logs in another way when all of a server's connections are in use (ADR 147). */
import { ER_CON_COUNT_ERROR } from "./agent";

/** Also recognises the driver's error as the cause of another. */
export const isServerFullError = (error: unknown): boolean =>
  error instanceof Error &&
  (("errno" in error && error.errno === ER_CON_COUNT_ERROR) || isServerFullError(error.cause));

/** If both fail, rejects with the first error, because the administrative port may be disabled or blocked. */
export const connectWithAdminFallback = <T>(
  connect: () => Promise<T>,
  connectToAdminPort: () => Promise<T>,
): Promise<T> =>
  connect().catch((error: unknown) => {
    if (!isServerFullError(error)) throw error;
    return connectToAdminPort().catch(() => Promise.reject(error));
  });
