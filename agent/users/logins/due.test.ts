import { expect, test } from "vitest";
import { dueLogins, type Account } from "./due";

const account = (values: Partial<Account>): Account => ({
  ...{ user: "api", host: "%", hashes: ["h1"], bySocket: true, byNetwork: true, isFree: true },
  ...values,
});
const local = { host: "localhost", byNetwork: false };
const network = { host: "10.%", bySocket: false };

const cases: { name: string; accounts: Partial<Account>[]; logins: string[] }[] = [
  { name: "by the socket", accounts: [{}], logins: ["api@% p1 socket"] },
  {
    name: "each of two passwords",
    accounts: [{ hashes: ["h1", "h2"] }],
    logins: ["api@% p1 socket", "api@% p2 socket"],
  },
  { name: "none whose password is unknown", accounts: [{ hashes: ["other"] }], logins: [] },
  {
    name: "the other one of two is enough",
    accounts: [{ hashes: ["other", "h2"] }],
    logins: ["api@% p2 socket"],
  },
  { name: "none that is locked, or comes with TLS", accounts: [{ isFree: false }], logins: [] },
  { name: "by the network, from where it may come", accounts: [network], logins: ["api@10.% p1 network"] },
  { name: "none from elsewhere", accounts: [{ ...network, byNetwork: false }], logins: [] },
  {
    name: "past a namesake with another password, which the socket leads to",
    accounts: [{ ...local, hashes: ["other"] }, {}],
    logins: ["api@% p1 network"],
  },
  {
    name: "none that could be taken for a namesake with another password, and lock it",
    accounts: [{ ...local, hashes: ["other"] }, { ...network, hashes: ["other"] }, {}],
    logins: [],
  },
];

test.each(cases)("cache warming $name", ({ accounts, logins }) => {
  const passwords: Record<string, string> = { h1: "p1", h2: "p2" };
  const due = dueLogins(accounts.map(account), (_, hash) => passwords[hash]);
  expect(
    due.map(({ user, password, way, key }) => `${user}@${key.split("\n")[1]} ${password} ${way}`),
  ).toEqual(logins);
});
