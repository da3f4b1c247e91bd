/**
 * Authenticates console requests. A token in the URL redirects to a secret path and sets a session cookie
 * scoped to that path. The scope matters because cookies ignore ports: without it, the browser would send the
 * cookie to every other server on this machine.
 */
import { createHash, timingSafeEqual } from "node:crypto";

export interface ConsoleAuthSecrets {
  readonly port: number;
  /** The secret first segment of every path except the login URL. */
  readonly pathPrefix: string;
  /** The value of the session cookie. */
  readonly sessionKey: string;
  /** The login token that is printed on the user's terminal. */
  readonly token: string;
  /**
   * The login token passed to the command that opens the browser. Other local users can read a process's
   * arguments, so this token works only once. It is absent after use.
   */
  readonly singleUseToken?: string;
}

export interface ConsoleHttpRequest {
  readonly method: string;
  /** The path and query from the request line. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

export type ConsoleAuthResult =
  | { readonly kind: "authenticated"; readonly path: string; readonly query: URLSearchParams }
  | {
      readonly kind: "login";
      readonly cookie: string;
      readonly location: string;
      readonly usedSingleUseToken: boolean;
    }
  | { readonly kind: "denied"; readonly reason: string };

const COOKIE = "porpoise";
const UNAUTHENTICATED_MESSAGE = "not logged in: open the URL that kubectl porpoise console printed";

export const buildConsoleLoginUrl = ({ port }: ConsoleAuthSecrets, token: string): string =>
  `http://127.0.0.1:${port}/?token=${token}`;

export function authenticateConsoleRequest(
  request: ConsoleHttpRequest,
  secrets: ConsoleAuthSecrets,
): ConsoleAuthResult {
  const { port, pathPrefix, sessionKey, token, singleUseToken } = secrets;
  const host = getFirstValue(request.headers["host"]);
  // Any other host name could be a DNS rebinding attack.
  if (host !== `127.0.0.1:${port}` && host !== `localhost:${port}`) return deny("invalid Host header");
  if (!isAllowedOrigin(request, host)) return deny("cross-origin request denied");
  const url = new URL(request.url, `http://${host}`);
  const root = `/${pathPrefix}/`;
  const presented = url.searchParams.get("token");
  if (request.method === "GET" && url.pathname === "/" && presented !== null) {
    const usedSingleUseToken =
      singleUseToken !== undefined && isEqualInConstantTime(presented, singleUseToken);
    if (!usedSingleUseToken && !isEqualInConstantTime(presented, token)) return deny(UNAUTHENTICATED_MESSAGE);
    const cookie = `${COOKIE}=${sessionKey}; Path=${root}; HttpOnly; SameSite=Strict`;
    return { kind: "login", cookie, location: root, usedSingleUseToken };
  }
  if (!url.pathname.startsWith(root) || !isEqualInConstantTime(readSessionCookie(request), sessionKey))
    return deny(UNAUTHENTICATED_MESSAGE);
  return { kind: "authenticated", path: url.pathname.slice(root.length), query: url.searchParams };
}

/**
 * Only the console's own page may make changes. A page on another port may not even read, although browsers
 * consider it same-site.
 */
function isAllowedOrigin({ method, headers }: ConsoleHttpRequest, host: string): boolean {
  const origin = getFirstValue(headers["origin"]);
  const site = getFirstValue(headers["sec-fetch-site"]);
  if (origin !== undefined ? origin !== `http://${host}` : method !== "GET") return false;
  // A URL that the user types or opens arrives as a navigation or as "none". All other requests must come
  // from the page.
  const isNavigation = method === "GET" && getFirstValue(headers["sec-fetch-mode"]) === "navigate";
  return site === undefined || site === "same-origin" || site === "none" || isNavigation;
}

function readSessionCookie({ headers }: ConsoleHttpRequest): string {
  const pairs = (getFirstValue(headers["cookie"]) ?? "").split(/; */);
  return pairs.find((pair) => pair.startsWith(`${COOKIE}=`))?.slice(COOKIE.length + 1) ?? "";
}

const deny = (reason: string): ConsoleAuthResult => ({ kind: "denied", reason });

const getFirstValue = (value: string | readonly string[] | undefined): string | undefined =>
  typeof value === "string" || value === undefined ? value : value[0];

const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
const isEqualInConstantTime = (a: string, b: string): boolean => timingSafeEqual(digest(a), digest(b));
