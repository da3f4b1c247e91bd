import { expect, test } from "vitest";
import { planCacheWarmingLogins, type CacheWarmingAccount } from "./planLogins";

const account = (values: Partial<CacheWarmingAccount>): CacheWarmingAccount => ({
  user: "api",
  host: "%",
  hashes: ["h1"],
  matchesSocket: true,
  matchesNetwork: true,
  isUnrestricted: true,
  ...values,
});
const local = { host: "localhost", matchesNetwork: false };
const network = { host: "10.%", matchesSocket: false };

const cases: { name: string; accounts: Partial<CacheWarmingAccount>[]; logins: string[] }[] = [
  { name: "logs in through the socket", accounts: [{}], logins: ["api@% p1 socket"] },
  {
    name: "logs in with each of two passwords",
    accounts: [{ hashes: ["h1", "h2"] }],
    logins: ["api@% p1 socket", "api@% p2 socket"],
  },
  { name: "skips an account with an unknown password", accounts: [{ hashes: ["other"] }], logins: [] },
  {
    name: "logs in with the known one of two passwords",
    accounts: [{ hashes: ["other", "h2"] }],
    logins: ["api@% p2 socket"],
  },
  {
    name: "skips an account that is locked or requires TLS",
    accounts: [{ isUnrestricted: false }],
    logins: [],
  },
  {
    name: "logs in over TCP if the account's host matches the pod",
    accounts: [network],
    logins: ["api@10.% p1 network"],
  },
  {
    name: "skips an account whose host does not match the pod",
    accounts: [{ ...network, matchesNetwork: false }],
    logins: [],
  },
  {
    name: "uses TCP if the socket matches an account with another password",
    accounts: [{ ...local, hashes: ["other"] }, {}],
    logins: ["api@% p1 network"],
  },
  {
    name: "skips a login that could lock another account with the same name",
    accounts: [{ ...local, hashes: ["other"] }, { ...network, hashes: ["other"] }, {}],
    logins: [],
  },
];

test.each(cases)("cache warming $name", ({ accounts, logins }) => {
  const passwords: Record<string, string> = { h1: "p1", h2: "p2" };
  const due = planCacheWarmingLogins(accounts.map(account), (_, hash) => passwords[hash]);
  expect(
    due.map(
      ({ user, password, transport, cacheKey }) =>
        `${user}@${cacheKey.split("\n")[1]} ${password} ${transport}`,
    ),
  ).toEqual(logins);
});
