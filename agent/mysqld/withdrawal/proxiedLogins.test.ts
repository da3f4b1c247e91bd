import { expect, test } from "vitest";
import { selectExposedAccounts } from "./proxiedLogins";

const PROXIES = [["10.1.2.3", "proxy.example.org"], ["10.7.0.1"]];

test.each<[string, string[], string | undefined, string[]]>([
  ["a pattern that matches a proxy", ["10.1.%"], undefined, ["10.1.%"]],
  ["a network that matches a proxy", ["10.7.0.0/16"], undefined, ["10.7.0.0/16"]],
  ["a name that matches a proxy", ["%.example.org"], undefined, ["%.example.org"]],
  ["hosts that match no proxy", ["192.168.%", "localhost"], undefined, []],
  ["hosts that admit everyone", ["%", ""], undefined, []],
  ["an account made with SQL beside one for every host", ["10.%", "%"], undefined, ["10.%"]],
  ["a MySQLUser that also has the host %", ["10.%", "%"], "retail/api", []],
  ["a MySQLUser without the host %", ["10.%"], "retail/api", ["10.%"]],
])("decides whether a proxy exposes %s", (_, hosts, owner, expected) => {
  const accounts = hosts.map((host) => ({ user: "api", host, owner }));
  expect(selectExposedAccounts(accounts, PROXIES).map(({ host }) => host)).toEqual(expected);
});
