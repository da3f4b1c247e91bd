/**
 * Tests the tools for diagnosing slow queries under load: MySQL's logs as JSON, `kubectl porpoise top`, and
 * the console, which queries real agents through the API server.
 */
import { execFile, type ChildProcess } from "node:child_process";
import { afterAll, expect } from "vitest";
import type { LogLine } from "../../../agent/logs/describe";
import type { Dearest, Live } from "../../../cli/console/model/wire";
import { names } from "../../../api/kinds/names";
import { admin, kubectl } from "../../../sandbox/kube";
import { readCluster, readPods } from "../../../testkit/cluster/read";
import { buildPlugin, pluginOf } from "../../../testkit/plugin/program";
import { waitFor } from "../../../testkit/waits";
import { patchSpec } from "../members";
import { NAMESPACE, scenario, SHOP, underWriters, UNHURRIED, wholeShop } from "../shop";

const LIMIT = { deadlineMs: 60_000, everyMs: 1_000 };
const primary = async (): Promise<string> => (await readCluster(SHOP))?.status?.primary ?? "";
let console: ChildProcess | undefined;
afterAll(() => void console?.kill());

/** Returns the MySQL log entries in the primary's pod log. */
async function printed(): Promise<LogLine[]> {
  const text = await kubectl([
    "-n",
    NAMESPACE,
    "logs",
    names.pod(await primary()),
    "-c",
    "mysql",
    "--tail=2000",
  ]);
  return text
    .split("\n")
    .flatMap((line) => (line.startsWith('{"log":') ? [JSON.parse(line) as LogLine] : []));
}

scenario("the slow query and audit logs are enabled without a restart and omit literal values", async () => {
  await wholeShop();
  const uids = async () => (await readPods(SHOP)).map(({ uid }) => uid).sort();
  const before = await uids();
  const type = await pluginOf(admin());
  await underWriters(UNHURRIED, async () => {
    await patchSpec(SHOP, { logs: { slow: { over: "200ms" }, audit: true } });
    const sql = "SELECT SLEEP(0.5), 'geheim'; CREATE TABLE IF NOT EXISTS audited (id INT PRIMARY KEY)";
    await waitFor("both logs", { ...LIMIT, everyMs: 3_000 }, async () => {
      await type("sql", "shop", "-n", NAMESPACE, "--", "-e", sql);
      const all = await printed();
      const slow = all.find(({ log, statement = "" }) => log === "slow" && statement.includes("SLEEP"));
      const audit = all.find(({ log, statement = "" }) => log === "audit" && statement.includes("`audited`"));
      return slow && audit ? { value: undefined } : `${all.length} lines, not both`;
    });
    const lines = await printed();
    expect(JSON.stringify(lines)).not.toContain("geheim");
    // Only the agent logs in as root, and its sessions must not be logged.
    expect(lines.filter(({ user }) => user === "root")).toEqual([]);
    const { out, err } = await type("top", "shop", "-n", NAMESPACE);
    expect(err).toBe("");
    expect(out).toMatch(/INSERT INTO/);
  });
  expect(await uids()).toEqual(before);
  await patchSpec(SHOP, { logs: null });
});

interface Page {
  ask<T>(path: string): Promise<T>;
}

/** Logs in as a browser does: the printed URL sets a session cookie. */
async function openConsole(): Promise<Page> {
  const { kubectl: program, kubeconfig } = admin();
  const PATH = `${await buildPlugin()}:${process.env["PATH"]}`;
  const words = ["porpoise", "console", "--no-open", "-n", NAMESPACE];
  const child = execFile(program, words, { env: { ...process.env, KUBECONFIG: kubeconfig, PATH } });
  console = child;
  const address = await new Promise<string>((told, failed) => {
    child.stdout?.once("data", (text: string) => told(text.trim()));
    child.once("exit", () => failed(new Error("the console exited")));
  });
  const entered = await fetch(address, { redirect: "manual" });
  const [cookie = ""] = (entered.headers.get("set-cookie") ?? "").split(";");
  const room = new URL(entered.headers.get("location") ?? "", address);
  return {
    async ask<T>(path: string): Promise<T> {
      const response = await fetch(new URL(path, room), { headers: { cookie } });
      if (!response.ok) throw new Error(await response.text());
      return (await response.json()) as T;
    },
  };
}

scenario("the console queries the agents through the API server", async () => {
  await wholeShop();
  const page = await openConsole();
  const query = `namespace=${NAMESPACE}&name=shop`;
  const live = await page.ask<Live>(`api/live?${query}`);
  expect(live.narrowed).toBeUndefined();
  expect(live.members.map(({ role }) => role).sort()).toEqual(["primary", "replica", "replica"]);
  expect(live.members.every(({ commits = 0, disk }) => commits > 0 && disk !== undefined)).toBe(true);
  const { statements } = await page.ask<Dearest>(`api/statements?${query}`);
  expect(statements.length).toBeGreaterThan(0);
});
