/**
 * Tests the tools for diagnosing slow queries under load: MySQL's logs as JSON, `kubectl porpoise top`, and
 * the console, which queries real agents through the API server.
 */
import { execFile, type ChildProcess } from "node:child_process";
import { afterAll, expect } from "vitest";
import type { QueryLogLine } from "../../../../agent/diagnostics/logs/logLine";
import type { TopQueriesResponse, LiveClusterMetrics } from "../../../../cli/console/model/wire";
import { resourceNames } from "../../../../api/kinds/names";
import { getKubectlTarget } from "../../../../sandbox/kube";
import { readCluster, readInstancePods } from "../../../kit/cluster/read";
import { buildKubectlPlugin, createPluginCommandRunner } from "../../../kit/plugin/program";
import { waitFor } from "../../../kit/waits";
import { patchClusterSpec } from "../../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  clusterTest,
  SHOP_CLUSTER,
  runUnderWriteLoad,
  LIGHT_WRITE_LOAD,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

const LIMIT = { deadlineMs: 60_000, intervalMs: 1_000 };
const primary = async (): Promise<string> => (await readCluster(SHOP_CLUSTER))?.status?.primary ?? "";
let consoleProcess: ChildProcess | undefined;
afterAll(() => void consoleProcess?.kill());

/** Returns the MySQL log entries in the primary's pod log. */
async function readMysqlLogs(): Promise<QueryLogLine[]> {
  const text = await kubectlInNamespace(
    "logs",
    resourceNames.pod(await primary()),
    "-c",
    "mysql",
    "--tail=2000",
  );
  return text
    .split("\n")
    .flatMap((line) => (line.startsWith('{"log":') ? [JSON.parse(line) as QueryLogLine] : []));
}

clusterTest(
  "the slow query and audit logs are enabled without a restart and omit literal values",
  async () => {
    await ensureHealthyCluster();
    const uids = async () => (await readInstancePods(SHOP_CLUSTER)).map(({ uid }) => uid).sort();
    const before = await uids();
    const invokePlugin = await createPluginCommandRunner(getKubectlTarget());
    await runUnderWriteLoad(LIGHT_WRITE_LOAD, async () => {
      await patchClusterSpec(SHOP_CLUSTER, { logs: { slow: { over: "200ms" }, audit: true } });
      const sql = "SELECT SLEEP(0.5), 'geheim'; CREATE TABLE IF NOT EXISTS audited (id INT PRIMARY KEY)";
      await waitFor("both logs", { ...LIMIT, intervalMs: 3_000 }, async () => {
        await invokePlugin("sql", "shop", "-n", E2E_NAMESPACE, "--", "-e", sql);
        const all = await readMysqlLogs();
        const slow = all.find(({ log, statement = "" }) => log === "slow" && statement.includes("SLEEP"));
        const audit = all.find(
          ({ log, statement = "" }) => log === "audit" && statement.includes("`audited`"),
        );
        return slow && audit ? { value: undefined } : `${all.length} lines, not both`;
      });
      const lines = await readMysqlLogs();
      expect(JSON.stringify(lines)).not.toContain("geheim");
      // Only the agent logs in as root, and its sessions must not be logged.
      expect(lines.filter(({ user }) => user === "root")).toEqual([]);
      const { out, err } = await invokePlugin("top", "shop", "-n", E2E_NAMESPACE);
      expect(err).toBe("");
      expect(out).toMatch(/INSERT INTO/);
    });
    expect(await uids()).toEqual(before);
    await patchClusterSpec(SHOP_CLUSTER, { logs: null });
  },
);

interface Page {
  fetchJson<T>(path: string): Promise<T>;
}

/** Logs in as a browser does: the printed URL sets a session cookie. */
async function openConsole(): Promise<Page> {
  const { kubectl: program, kubeconfig } = getKubectlTarget();
  const PATH = `${await buildKubectlPlugin()}:${process.env["PATH"]}`;
  const args = ["porpoise", "console", "--no-open", "-n", E2E_NAMESPACE];
  const child = execFile(program, args, { env: { ...process.env, KUBECONFIG: kubeconfig, PATH } });
  consoleProcess = child;
  const address = await new Promise<string>((resolve, reject) => {
    child.stdout?.once("data", (text: string) => resolve(text.trim()));
    child.once("exit", () => reject(new Error("the console exited")));
  });
  const entered = await fetch(address, { redirect: "manual" });
  const [cookie = ""] = (entered.headers.get("set-cookie") ?? "").split(";");
  const baseUrl = new URL(entered.headers.get("location") ?? "", address);
  return {
    async fetchJson<T>(path: string): Promise<T> {
      const response = await fetch(new URL(path, baseUrl), { headers: { cookie } });
      if (!response.ok) throw new Error(await response.text());
      return (await response.json()) as T;
    },
  };
}

clusterTest("the console queries the agents through the API server", async () => {
  await ensureHealthyCluster();
  const page = await openConsole();
  const query = `namespace=${E2E_NAMESPACE}&name=shop`;
  const live = await page.fetchJson<LiveClusterMetrics>(`api/live?${query}`);
  expect(live.limitationNotice).toBeUndefined();
  expect(live.members.map(({ role }) => role).sort()).toEqual(["primary", "replica", "replica"]);
  expect(live.members.every(({ commits = 0, disk }) => commits > 0 && disk !== undefined)).toBe(true);
  const { statements } = await page.fetchJson<TopQueriesResponse>(`api/statements?${query}`);
  expect(statements.length).toBeGreaterThan(0);
});
