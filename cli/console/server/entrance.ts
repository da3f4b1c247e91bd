/**
 * Authenticates console requests. A token in the URL redirects to a secret path and sets a session cookie
 * scoped to that path. The scope matters because cookies ignore ports: without it, the browser would send the
 * cookie to every other server on this machine.
 */
import { createHash, timingSafeEqual } from "node:crypto";

export interface Entrance {
  readonly port: number;
  /** The secret first segment of every path except the login URL. */
  readonly room: string;
  /** The value of the session cookie. */
  readonly key: string;
  /** The login token that is printed on the user's terminal. */
  readonly token: string;
  /**
   * The login token passed to the command that opens the browser. Other local users can read a process's
   * arguments, so this token works only once. It is absent after use.
   */
  readonly once?: string;
}

export interface Visit {
  readonly method: string;
  /** The path and query from the request line. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

export type Admission =
  | { readonly is: "in"; readonly path: string; readonly query: URLSearchParams }
  /** A login with a token in the URL. `isSpent` is true if it used the single-use token. */
  | {
      readonly is: "entering";
      readonly cookie: string;
      readonly location: string;
      readonly isSpent: boolean;
    }
  | { readonly is: "out"; readonly why: string };

const COOKIE = "porpoise";
const STRANGER = "not logged in: open the URL that kubectl porpoise console printed";

export const addressOf = ({ port }: Entrance, token: string): string =>
  `http://127.0.0.1:${port}/?token=${token}`;

export function admit(visit: Visit, entrance: Entrance): Admission {
  const { port, room, key, token, once } = entrance;
  const host = one(visit.headers["host"]);
  // Any other host name could be a DNS rebinding attack.
  if (host !== `127.0.0.1:${port}` && host !== `localhost:${port}`) return out("invalid Host header");
  if (!isOwnPage(visit, host)) return out("cross-origin request denied");
  const url = new URL(visit.url, `http://${host}`);
  const root = `/${room}/`;
  const shown = url.searchParams.get("token");
  if (visit.method === "GET" && url.pathname === "/" && shown !== null) {
    const isSpent = once !== undefined && isSame(shown, once);
    if (!isSpent && !isSame(shown, token)) return out(STRANGER);
    const cookie = `${COOKIE}=${key}; Path=${root}; HttpOnly; SameSite=Strict`;
    return { is: "entering", cookie, location: root, isSpent };
  }
  if (!url.pathname.startsWith(root) || !isSame(cookieOf(visit), key)) return out(STRANGER);
  return { is: "in", path: url.pathname.slice(root.length), query: url.searchParams };
}

/**
 * Only the console's own page may make changes. A page on another port may not even read, although browsers
 * consider it same-site.
 */
function isOwnPage({ method, headers }: Visit, host: string): boolean {
  const origin = one(headers["origin"]);
  const site = one(headers["sec-fetch-site"]);
  if (origin !== undefined ? origin !== `http://${host}` : method !== "GET") return false;
  // A URL that the user types or opens arrives as a navigation or as "none". All other requests must come
  // from the page.
  const isVisit = method === "GET" && one(headers["sec-fetch-mode"]) === "navigate";
  return site === undefined || site === "same-origin" || site === "none" || isVisit;
}

function cookieOf({ headers }: Visit): string {
  const pairs = (one(headers["cookie"]) ?? "").split(/; */);
  return pairs.find((pair) => pair.startsWith(`${COOKIE}=`))?.slice(COOKIE.length + 1) ?? "";
}

const out = (why: string): Admission => ({ is: "out", why });

const one = (value: string | readonly string[] | undefined): string | undefined =>
  typeof value === "string" || value === undefined ? value : value[0];

const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
const isSame = (a: string, b: string): boolean => timingSafeEqual(digest(a), digest(b));
