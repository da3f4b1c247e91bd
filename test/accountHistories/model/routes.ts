/** What a client should be able to do if it reaches MySQL through the gateway or a proxy. */
import { logIn, type Login } from "./expectations";
import type { Account, User } from "./state";
import { HOSTS } from "./steps";

export type RouteName = "gateway" | "haproxy" | "router" | "proxysql";

type Via = { readonly name: RouteName } | undefined;

/** These terminate TLS, and give a client another server connection when its own has been ended. */
export const sharesConnections = (via: Via): boolean => via?.name === "router" || via?.name === "proxysql";

export interface LoginVerdict {
  /** The account as which the client may be logged in. Without one, it must be refused. */
  readonly account: Account | undefined;
  /** The client must not be refused. */
  readonly isRequired: boolean;
}

/** Of a history's hosts, only `%` covers the address of the gateway or of a proxy. */
export function judgeLogin(user: User, login: Login, via: Via): LoginVerdict {
  const route = via?.name;
  if (route === undefined) return { account: logIn(user, login), isRequired: true };
  const general = logIn({ ...user, accounts: user.accounts.filter(({ host }) => host === "%") }, login);
  if (route === "haproxy") return { account: general, isRequired: true };
  const isSupported = login.transport !== "x509" && (route !== "router" || login.transport === "ssl");
  const isKnownToProxysql = user.spec !== undefined && login.password >= (user.firstProxyPassword ?? 0);
  if (route === "proxysql" && !isKnownToProxysql) return { account: general, isRequired: false };
  if (route !== "gateway") return { account: general, isRequired: isSupported };
  const hasOwnHost = user.accounts.some(({ host }) => host !== "%" && HOSTS[host]?.includes(login.address));
  return { account: logIn(user, login), isRequired: isSupported && !hasOwnHost };
}
