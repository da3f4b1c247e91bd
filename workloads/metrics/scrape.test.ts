import { once } from "node:events";
import { expect, test } from "vitest";
import type { MetricsConfig } from "../../api/wire/metrics";
import { parseMetricFamilies } from "./exposition";
import { buildExporterOptionFile } from "./login";
import { selectClusterMetricsSource, scrapeCluster, type ScrapeSources } from "./scrape";

const member = (instance: string, port?: number) => ({
  instance,
  host: `${instance}.example`,
  healthPort: 8080,
  ...(port !== undefined && { port }),
});
const config: MetricsConfig = {
  namespace: "retail",
  cluster: "shop",
  listen: { port: 9104 },
  members: [member("shop-0", 3306), member("shop-1", 3306), member("shop-witness")],
  exporter: {
    url: "http://exporter",
    account: "",
    authority: "",
    login: "",
    collectors: { each: ["global_status"], once: ["info_schema.tables"] },
  },
};
const ROLES: Readonly<Record<string, string>> = { "shop-0": "primary", "shop-1": "replica" };

function createFakeSources(
  unreachable: readonly string[] = [],
): ScrapeSources & { readonly requests: string[]; readonly logs: string[] } {
  const [requests, logs]: [string[], string[]] = [[], []];
  return {
    requests,
    logs,
    log: (message) => void logs.push(message),
    get: async (text) => {
      requests.push(text);
      const url = new URL(text);
      const name = (url.searchParams.get("target") ?? url.hostname).split(".")[0] ?? "";
      if (unreachable.includes(name)) throw new Error("no answer");
      if (url.hostname !== "exporter")
        return `porpoise_role{role="witness"} 0\nporpoise_role{role="${ROLES[name] ?? "witness"}"} 1\nporpoise_term 3\n`;
      const isOnce = url.search.includes("tables");
      return isOnce ? 'mysql_up 1\nmysql_tables{t="a"} 5\n' : "mysql_up 1\n";
    },
  };
}

const lines = async (sources: ScrapeSources): Promise<string[]> =>
  (await scrapeCluster(config, sources, AbortSignal.timeout(5_000)))
    .split("\n")
    .filter((line) => /^\w/.test(line));

test("scrapes every agent and server, and collects cluster-wide metrics once from a replica", async () => {
  const sources = createFakeSources();
  const found = await lines(sources);
  const of = (instance: string, role: string) =>
    `namespace="retail",cluster="shop",instance="${instance}",role="${role}"`;
  expect(found).toContain(`mysql_up{${of("shop-0", "primary")}} 1`);
  expect(found).toContain('porpoise_term{namespace="retail",cluster="shop",instance="shop-witness"} 3');
  expect(found.filter((line) => line.startsWith("porpoise_role"))).toEqual([
    `porpoise_role{${of("shop-0", "primary")}} 1`,
    `porpoise_role{${of("shop-1", "replica")}} 1`,
    `porpoise_role{${of("shop-witness", "witness")}} 1`,
  ]);
  expect(found.filter((line) => /tables/.test(line))).toEqual([
    'mysql_tables{namespace="retail",cluster="shop",instance="shop",t="a"} 5',
  ]);
  expect(sources.requests.filter((url) => url.includes("tables"))).toEqual([
    "http://exporter/probe?target=shop-1.example%3A3306&collect%5B%5D=info_schema.tables",
  ]);
});

test.each([
  { state: "full", usedUp: 1, up: "1" },
  { state: "down", usedUp: 0, up: "0" },
])(
  "a server that is $state and rejects the exporter on port 3306 has mysql_up $up",
  async ({ usedUp, up }) => {
    const get = async (url: string): Promise<string> =>
      url.startsWith("http://exporter")
        ? `mysql_up ${Number(url.includes("%3A33062"))}\n`
        : `porpoise_connections_used_up ${usedUp}\n`;
    const found = (await lines({ ...createFakeSources(), get })).filter((line) =>
      line.startsWith("mysql_up"),
    );
    expect(found.map((line) => line.at(-1))).toEqual([up, up]);
  },
);

test("reports an unresponsive member as down and still reports the others", async () => {
  const found = await lines(createFakeSources(["shop-1"]));
  expect(found.filter((line) => /^(mysql_up|porpoise_agent_up)/.test(line)).sort()).toEqual([
    'mysql_up{namespace="retail",cluster="shop",instance="shop-0",role="primary"} 1',
    'mysql_up{namespace="retail",cluster="shop",instance="shop-1",role="unknown"} 0',
    'porpoise_agent_up{namespace="retail",cluster="shop",instance="shop-0"} 1',
    'porpoise_agent_up{namespace="retail",cluster="shop",instance="shop-1"} 0',
    'porpoise_agent_up{namespace="retail",cluster="shop",instance="shop-witness"} 1',
  ]);
});

test.each([
  ["a replica", ["primary", "replica"], 1],
  ["no member while the replicas are down", ["primary", "unknown"], -1],
  ["the primary of a single-instance cluster", ["primary"], 0],
  ["no member while the only instance is down", ["unknown"], -1],
])("collects cluster-wide metrics from %s", (_, roles, at) => {
  const all = roles.map((role, n) => ({ role, member: member(`shop-${n}`, 3306) }));
  expect(selectClusterMetricsSource(all)).toBe(all[at]);
});

test("escapes a dollar sign in the password, which the exporter would expand", () => {
  const text = buildExporterOptionFile({ username: "u", password: "a$b" }, "/ca.crt");
  expect(text).toBe('[client]\nuser=u\npassword="a${PORPOISE_DOLLAR}b"\nssl-ca=/ca.crt\n');
});

test("a member that stays silent until the deadline costs only its own metrics", async () => {
  const sources = createFakeSources();
  const deadline = new AbortController();
  const get: ScrapeSources["get"] = async (url, signal) => {
    if (url.includes("shop-2") && !signal.aborted) await once(signal, "abort");
    signal.throwIfAborted();
    // The cluster-wide request is the last one that the healthy members need.
    if (url.includes("tables")) deadline.abort();
    return sources.get(url, signal);
  };
  const members = [member("shop-2", 3306), ...config.members];
  const signal = AbortSignal.any([deadline.signal, AbortSignal.timeout(4_000)]);
  const text = await scrapeCluster({ ...config, members }, { ...sources, get }, signal);
  expect(
    [...text.matchAll(/^mysql_up.*"(shop-\d)".* (\d)$/gm)].map(([, name, up]) => `${name} ${up}`),
  ).toEqual(["shop-2 0", "shop-0 1", "shop-1 1"]);
  expect(text).toContain("mysql_tables{");
});

test.each([
  ["mysql_global_status_innodb_row_lock_current_waits 2", "42"],
  ['mysql_info_schema_processlist_threads{command="query",state="waiting_for_table_metadata_lock"} 1', "42"],
  ["mysql_global_status_innodb_row_lock_current_waits 0", "0"],
  ["mysql_up 0", undefined],
])("given %s, reports the oldest lock wait as %s", async (sample, seconds) => {
  const found = await lines({
    ...createFakeSources(),
    get: async () => `${sample}\n`,
    readOldestLockWait: async () => 42,
  });
  expect(found.find((line) => line.startsWith("porpoise_oldest_lock_wait"))?.split(" ")[1]).toBe(seconds);
});

test("scans the primary's AUTO_INCREMENT columns without waiting for the result", async () => {
  const scanned: string[] = [];
  const autoIncrement: ScrapeSources["autoIncrement"] = {
    scanIfDue: ({ instance }) => new Promise(() => scanned.push(instance)),
    buildMetrics: (labels) => parseMetricFamilies("last_scan 1", labels),
  };
  expect(await lines({ ...createFakeSources(), autoIncrement })).toContain(
    'last_scan{namespace="retail",cluster="shop",instance="shop"} 1',
  );
  await lines({ ...createFakeSources(["shop-0"]), autoIncrement });
  expect(scanned).toEqual(["shop-0"]);
});
