/**
 * Keeps the connection URLs in the `<cluster>-app` Secret up to date. A user changes only the `password` key,
 * and the URLs follow. Parameters that the user added to a URL are preserved.
 */

export interface ApplicationLogin {
  readonly username: string;
  readonly password: string;
  readonly database: string;
}

/** Builds a URI such as `mysql://app:…@shop.retail.svc.cluster.local:3306/app`. */
export function buildMysqlUri(
  { username, password, database }: ApplicationLogin,
  hostAndPort: string,
): string {
  const login = `${encodeURIComponent(username)}:${encodeURIComponent(password)}`;
  return `mysql://${login}@${hostAndPort}/${encodeURIComponent(database)}`;
}

/** Returns the URI unchanged if it already has this login, has no login at all, or is not a valid URL. */
export function updateUriLogin(uri: string, login: ApplicationLogin): string {
  const url = parseUrl(uri);
  if (!url || url.username + url.password === "") return uri;
  const current = [url.username, url.password, url.pathname.slice(1)].map(decodeLeniently);
  const desired = [login.username, login.password, login.database];
  if (current.every((one, at) => one === desired[at])) return uri;
  return `${buildMysqlUri(login, url.host)}${url.search}`;
}

const JDBC_PREFIX = "jdbc:";

/** Updates the database of a JDBC URL, and its `user` and `password` properties if it has them. */
export function updateJdbcUrlLogin(jdbc: string, login: ApplicationLogin): string {
  const url = jdbc.startsWith(JDBC_PREFIX) ? parseUrl(jdbc.slice(JDBC_PREFIX.length)) : undefined;
  if (!url) return jdbc;
  const before = url.href;
  if (decodeLeniently(url.pathname.slice(1)) !== login.database)
    url.pathname = encodeURIComponent(login.database);
  const properties = { user: login.username, password: login.password };
  for (const [name, value] of Object.entries(properties))
    if (url.searchParams.has(name) && url.searchParams.get(name) !== value) url.searchParams.set(name, value);
  return url.href === before ? jdbc : `${JDBC_PREFIX}${url.href}`;
}

/** Sets the host and port of a URI or JDBC URL, but only if it points to one of `clusterHosts`. */
export function updateUrlHost(
  address: string,
  {
    host,
    port,
    clusterHosts,
  }: { readonly host: string; readonly port: number; readonly clusterHosts: readonly string[] },
): string {
  const scheme = address.startsWith(JDBC_PREFIX) ? JDBC_PREFIX : "";
  const url = parseUrl(address.slice(scheme.length));
  const isUpToDate = url?.hostname === host && url.port === String(port);
  if (!url || isUpToDate || !clusterHosts.includes(url.hostname)) return address;
  [url.hostname, url.port] = [host, String(port)];
  return `${scheme}${url.href}`;
}

function parseUrl(text: string): URL | undefined {
  return URL.canParse(text) ? new URL(text) : undefined;
}

/** Treats text with an invalid percent escape as unencoded. */
function decodeLeniently(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
