/** The page's HTTP client. It contacts only the console's own server. */
import { useEffect, useState } from "preact/hooks";
import type { ConsoleErrorResponse } from "../model/wire";

export class ConsoleRequestError extends Error {
  constructor(
    message: string,
    readonly forbidden: boolean,
  ) {
    super(message);
    this.name = "ConsoleRequestError";
  }
}

export async function callConsoleApi<T>(path: string, body?: object): Promise<T> {
  const sent = body && { method: "POST", body: JSON.stringify(body) };
  const response = await fetch(`api/${path}`, sent).catch(() => {
    throw new ConsoleRequestError("The console has stopped. Run kubectl porpoise console again.", false);
  });
  const data = (await response
    .json()
    .catch(() => ({ message: "The console returned an invalid response.", forbidden: false }))) as
    | T
    | ConsoleErrorResponse;
  if (response.ok) return data as T;
  const { message, forbidden } = data as ConsoleErrorResponse;
  throw new ConsoleRequestError(message, forbidden);
}

export interface PollResult<T> {
  readonly data?: T;
  /** The error of the latest poll. The last successful response is kept. */
  readonly error?: ConsoleRequestError;
}

/** Polls an API path while the page is visible. */
export function usePolling<T>(path: string, intervalMs: number): PollResult<T> {
  const [result, setResult] = useState<PollResult<T> & { readonly path: string }>({ path });
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isCancelled = false;
    const poll = async (): Promise<void> => {
      if (!document.hidden) {
        try {
          const data = await callConsoleApi<T>(path);
          if (!isCancelled) setResult({ path, data });
        } catch (error) {
          if (!isCancelled)
            setResult((before) => ({
              path,
              error: error as ConsoleRequestError,
              ...(before.path === path && { data: before.data }),
            }));
        }
      }
      if (!isCancelled) timer = setTimeout(() => void poll(), intervalMs);
    };
    void poll();
    return () => {
      isCancelled = true;
      clearTimeout(timer);
    };
  }, [path, intervalMs]);
  return result.path === path ? result : {};
}

/** Calls an API path whenever `load` is called. */
export function useLoadOnRequest<T>(
  path: string,
): PollResult<T> & { readonly isLoading: boolean; readonly load: () => void } {
  const [result, setResult] = useState<PollResult<T>>({});
  const [isLoading, setLoading] = useState(false);
  const load = (): void => {
    setLoading(true);
    void callConsoleApi<T>(path)
      .then(
        (data) => setResult({ data }),
        (error: unknown) => setResult(({ data }) => ({ data, error: error as ConsoleRequestError })),
      )
      .finally(() => setLoading(false));
  };
  return { ...result, isLoading, load };
}

export const buildQueryString = (parameters: Readonly<Record<string, string>>): string =>
  new URLSearchParams(parameters).toString();
