/** The page's HTTP client. It contacts only the console's own server. */
import { useEffect, useState } from "preact/hooks";
import type { Refused } from "../model/wire";

export class Refusal extends Error {
  constructor(
    message: string,
    readonly forbidden: boolean,
  ) {
    super(message);
    this.name = "ConsoleRequestError";
  }
}

export async function ask<T>(path: string, body?: object): Promise<T> {
  const sent = body && { method: "POST", body: JSON.stringify(body) };
  const response = await fetch(`api/${path}`, sent).catch(() => {
    throw new Refusal("The console has stopped. Run kubectl porpoise console again.", false);
  });
  const data = (await response
    .json()
    .catch(() => ({ refused: "The console returned an invalid response.", forbidden: false }))) as
    | T
    | Refused;
  if (response.ok) return data as T;
  const { refused, forbidden } = data as Refused;
  throw new Refusal(refused, forbidden);
}

export interface Asked<T> {
  readonly data?: T;
  /** The error of the latest poll. The last successful response is kept. */
  readonly error?: Refusal;
}

/** Polls an API path while the page is visible. */
export function useLook<T>(path: string, everyMs: number): Asked<T> {
  const [asked, setAsked] = useState<Asked<T> & { readonly path: string }>({ path });
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isOver = false;
    const look = async (): Promise<void> => {
      if (!document.hidden) {
        try {
          const data = await ask<T>(path);
          if (!isOver) setAsked({ path, data });
        } catch (error) {
          if (!isOver)
            setAsked((before) => ({
              path,
              error: error as Refusal,
              ...(before.path === path && { data: before.data }),
            }));
        }
      }
      if (!isOver) timer = setTimeout(() => void look(), everyMs);
    };
    void look();
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [path, everyMs]);
  return asked.path === path ? asked : {};
}

export const query = (words: Readonly<Record<string, string>>): string =>
  new URLSearchParams(words).toString();
