import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { WithdrawalGuard } from "./guard";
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

test.each<[string, string[]]>([
  ["a restricted account", ["10.%"]],
  ["no restricted account yet", []],
])("a restarted agent remembers only the proxies that still poll, with %s", async (_, hostsBefore) => {
  const folder = await mkdtemp(join(tmpdir(), "proxied-logins-"));
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => {
    vi.useRealTimers();
    return rm(folder, { recursive: true });
  });
  const startAgent = (hosts: readonly string[]): WithdrawalGuard => {
    const answer = (sql: string) =>
      sql.includes("FROM mysql.user") ? hosts.map((host) => ({ user: "api", host, owner: null })) : [];
    return new WithdrawalGuard({
      session: () => ({
        query: async () => [],
        row: async () => ({ present: "" }),
        batch: async (statements) => statements.map(answer),
      }),
      stateFile: () => join(folder, "state"),
      readCopyId: async () => undefined,
      changeInitConnect: (change) => change(),
      log: () => undefined,
    });
  };
  const guard = startAgent(hostsBefore);
  for (const address of ["10.0.0.1", "10.0.0.2"]) await guard.recordProxy(address);
  await guard.poll("unchanged");
  vi.advanceTimersByTime(121_000);
  await guard.recordProxy("10.0.0.2");
  await guard.poll("unchanged");

  const restarted = startAgent(["10.%"]);
  await restarted.poll("unchanged");
  expect(restarted.exposed).toEqual([{ user: "api", host: "10.%", proxies: ["10.0.0.2"] }]);
});
