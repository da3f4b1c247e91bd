/**
 * Keeps the connection URLs in the `<cluster>-app` Secret up to date. A user changes only the `password` key,
 * and the URLs follow. Parameters that the user added to a URL are preserved.
 */

export interface Login {
  readonly username: string;
  readonly password: string;
  readonly database: string;
}

/** Builds a URI such as `mysql://app:…@shop.retail.svc.cluster.local:3306/app`. */
export function uriOf({ username, password, database }: Login, place: string): string {
  const login = `${encodeURIComponent(username)}:${encodeURIComponent(password)}`;
  return `mysql://${login}@${place}/${encodeURIComponent(database)}`;
}

/** Returns the URI unchanged if it already has this login, has no login at all, or is not a valid URL. */
export function followed(uri: string, login: Login): string {
  const url = parse(uri);
  if (!url || url.username + url.password === "") return uri;
  const says = [url.username, url.password, url.pathname.slice(1)].map(decoded);
  const wanted = [login.username, login.password, login.database];
  if (says.every((one, at) => one === wanted[at])) return uri;
  return `${uriOf(login, url.host)}${url.search}`;
}

const JDBC = "jdbc:";

/** Updates the database of a JDBC URL, and its `user` and `password` properties if it has them. */
export function followedJdbc(jdbc: string, login: Login): string {
  const url = jdbc.startsWith(JDBC) ? parse(jdbc.slice(JDBC.length)) : undefined;
  if (!url) return jdbc;
  const before = url.href;
  if (decoded(url.pathname.slice(1)) !== login.database) url.pathname = encodeURIComponent(login.database);
  const properties = { user: login.username, password: login.password };
  for (const [name, value] of Object.entries(properties))
    if (url.searchParams.has(name) && url.searchParams.get(name) !== value) url.searchParams.set(name, value);
  return url.href === before ? jdbc : `${JDBC}${url.href}`;
}

/** Sets the host and port of a URI or JDBC URL, but only if it points to one of the cluster's `own` hosts. */
export function ledTo(
  address: string,
  { host, port, own }: { readonly host: string; readonly port: number; readonly own: readonly string[] },
): string {
  const scheme = address.startsWith(JDBC) ? JDBC : "";
  const url = parse(address.slice(scheme.length));
  const isLed = url?.hostname === host && url.port === String(port);
  if (!url || isLed || !own.includes(url.hostname)) return address;
  [url.hostname, url.port] = [host, String(port)];
  return `${scheme}${url.href}`;
}

function parse(text: string): URL | undefined {
  return URL.canParse(text) ? new URL(text) : undefined;
}

/** Treats text with an invalid percent escape as unencoded. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
