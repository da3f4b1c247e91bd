import { expect, test } from "vitest";
import { formatCidrHost, hostIncludes, hostMayShadow, mayMatchClient } from "../../../api/mysql/accountHosts";
import { advanceGuardState, selectWithdrawnSessions } from "./guard";

const withdrawal = (user: string, serial: number, host = "%") => ({ user, host, serial });
const session = (id: number, user: string, host = "10.1.2.3") => ({
  id,
  user,
  host,
  command: "Sleep",
  state: "",
});

test.each([
  { name: "refuses what only the primary has", fetched: [withdrawal("b", 7)], handled: 5, refused: ["b"] },
  {
    name: "admits an account once its row is applied",
    applied: [withdrawal("a", 6)],
    fetched: [withdrawal("a", 6)],
    handled: 6,
    refused: [],
  },
  { name: "keeps its refusals while no primary answers", isPrimary: false, handled: 5, refused: ["a"] },
  {
    name: "ends a refusal without a primary once the row is applied",
    isPrimary: false,
    applied: [withdrawal("a", 6)],
    handled: 6,
    refused: [],
  },
  { name: "forgets a withdrawal that the new primary does not have", handled: 5, refused: [] },
])("a replica $name", ({ applied = [], fetched = [], isPrimary = true, handled, refused }) => {
  const before = { handledSerial: 5, unapplied: [withdrawal("a", 6)] };
  const next = advanceGuardState(before, { applied, fetched: { isPrimary, withdrawals: fetched } });
  expect([next.handledSerial, next.unapplied.map(({ user }) => user)]).toEqual([handled, refused]);
});

test("ends only the sessions that may belong to the withdrawn account", () => {
  const sessions = [session(1, "a"), session(2, "a", "192.168.0.1"), session(3, "A"), session(4, "b")];
  const { ended } = selectWithdrawnSessions(sessions, [withdrawal("a", 1, "10.%")], new Map());
  expect(ended.map(({ id }) => id)).toEqual([1]);
});

test("ends a session that was still logging in during the withdrawal, but not a later one", () => {
  const loggingIn = [session(1, "unauthenticated user"), session(2, "unauthenticated user")];
  const { lateLogins } = selectWithdrawnSessions(loggingIn, [withdrawal("a", 1)], new Map());
  const later = selectWithdrawnSessions([session(1, "a"), session(2, "b"), session(3, "a")], [], lateLogins);
  expect([later.ended.map(({ id }) => id), later.lateLogins.size]).toEqual([[1], 0]);
});

test.each([
  ["10.%", "10.1.2.3", true],
  ["10.1.0.0/16", "10.2.0.1", false],
  ["10.%", "api.retail.svc", true],
  ["10.%", "localhost", false],
  ["127.0.0.1", "localhost", true],
])("an account with the host %s may have a session from %s: %s", (host, client, expected) => {
  expect(mayMatchClient(host, client)).toBe(expected);
});

test.each([
  ["%", "10.1.0.0/16", true],
  ["10.%", "10.1.%", true],
  ["10.%", "10.1.0.0/255.255.0.0", true],
  ["10.0.0.0/8", "10.1.%.%", true],
  ["10.1.0.0/16", "10.1.2.3", true],
  ["%.example.com", "api.example.com", true],
  ["10.1.%", "10.%", false],
  ["10.1.0.0/16", "10.2.%", false],
  ["10.%", "%", false],
  ["1%", "10.0.0.0/4", false],
  ["10.1.0.5/16", "10.1.2.%", false],
  ["10.0.0.0/255.0.255.0", "10.0.2.%", false],
  ["0.0.0.0/0", "10.%", false],
])("the host %s includes %s: %s", (wide, narrow, expected) => {
  expect(hostIncludes(wide, narrow)).toBe(expected);
});

test.each([
  ["10.0.0.0/8", "10.1.%", true],
  ["10.0.0.0/8", "10.1.0.0/255.255.0.0", true],
  ["10.0.0.0/8", "10.1.0.0/16", false],
  ["10.0.0.0/8", "10.1.2.3", false],
  ["10.0.0.0/8", "192.168.%", false],
  ["%", "10.1.%", false],
  ["%", "%.example.com", false],
  ["10.0.0.0/8", "10.1_.%", true],
  ["10.0.0.0/8", "%.1", true],
  ["10.0.0.0/255.0.0.0", "10.1.0.0/255.255.0.0", false],
  ["10.%", "10.%.5", true],
  ["10.1_.%", "10.2.%", false],
  ["localhost", "10.%", false],
])("MySQL may prefer the host %s for clients of %s: %s", (first, second, expected) => {
  expect(hostMayShadow(first, second)).toBe(expected);
});

test.each([
  ["172.20.%", "172.20.0.0/16"],
  ["10.%.%.%", "10.0.0.0/8"],
  ["10.1.0.0/255.255.128.0", "10.1.0.0/17"],
  ["10.1.2.%.%", undefined],
  ["10.1%", undefined],
  ["10.%.5", undefined],
  ["10.1.0.5/255.255.0.0", undefined],
  ["fd00:%", undefined],
])("the host %s in CIDR notation is %s", (host, expected) => {
  expect(formatCidrHost(host)).toBe(expected);
});
