/** Statements whose text imitates the general log's own format must not hide anything from the audit log. */
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { getStreamingUsername } from "../../../api/mysql/binlogAccount";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { silentLog } from "../../runtime/log";
import type { QueryLogLine } from "./logLine";
import { QueryLogWatcher } from "./watch";

let directory: string;
let watch: QueryLogWatcher;
let printed: QueryLogLine[];
/** The process list: user names by connection id. */
let connected: Record<number, string>;
let startedAt: string;

const entry = (id: number, command: string, text = "", time = "2026-12-23T01:00:00Z") =>
  `${time}\t    ${id} ${command}\t${text}`;
const login = (id: number, user: string, time?: string) =>
  entry(id, "Connect", `${user}@10.1.0.7 on shop using SSL/TLS`, time);
const DROP = entry(8, "Query", "DROP TABLE orders");
const CONSUMERS = ["cdc", "change-data-capture-of-orders"];
const BANNER = "mysqld, Version: 9 started with:";

function answer(statement: string) {
  if (/processlist/i.test(statement))
    return Object.entries(connected).map(([id, user]) => ({ id, user, host: "10.1.0.7:4000" }));
  if (statement.includes("Uptime")) return [{ started: Date.parse(startedAt) / 1_000 }];
  return [{ general_on: 1, general_path: join(directory, "general.log") }];
}

async function write(...lines: string[]): Promise<void> {
  appendFileSync(join(directory, "general.log"), lines.map((line) => `${line}\n`).join(""));
  // The last entry is complete only after a poll that finds nothing new.
  await watch.poll();
  await watch.poll();
}

beforeEach(async () => {
  directory = createTemporaryDirectory();
  printed = [];
  connected = {};
  startedAt = "2026-12-23T00:00:00Z";
  const mysqld = { runBatch: async (statements: readonly string[]) => statements.map(answer) };
  watch = new QueryLogWatcher({
    getSettings: () => ({ audit: true, values: true, auditUsers: CONSUMERS }),
    mysqld,
    persistentSession: mysqld,
    listOwnUsers: async () => ["porpoise"],
    isExcludedLogin: () => false,
    print: (line) => void printed.push(line),
    labels: { cluster: "shop", instance: "shop-0" },
    positionsFile: join(directory, "logs.json"),
    log: silentLog,
  });
  await write();
});

const drops = () => printed.filter(({ statement }) => statement?.includes("DROP TABLE"));

describe.each(["open", "closed"])("in a session that is %s when the log is read", (state) => {
  beforeEach(() => void (connected = state === "open" ? { 8: "app" } : {}));

  test.each([
    ["a login", [login(8, "porpoise")]],
    ["two logins", [login(8, "porpoise"), login(8, "porpoise")]],
    ["a logout and a login", [entry(8, "Quit"), login(8, "porpoise")]],
    ["a change of user", [entry(8, "Ping"), entry(8, "Change user", "porpoise@localhost on  using Socket")]],
    ["a server start", [entry(8, "Ping"), BANNER]],
  ])("a string that imitates %s does not hide the next statement", async (_, lines) => {
    await write(login(8, "app"), entry(8, "Query", "SELECT '"), ...lines, "'", DROP);
    expect(drops()).toMatchObject([{ user: "app" }]);
    expect(printed.some(({ doubtful }) => doubtful)).toBe(true);
  });

  test.each(CONSUMERS)("the reads of %s through the gateway are audited under its name", async (user) => {
    const streaming = getStreamingUsername(user);
    if (state === "open") connected = { 8: streaming };
    const change = entry(8, "Change user", `${streaming}@10.1.0.7 on shop using SSL/TLS`);
    await write(login(8, user), change, entry(8, "Query", "SELECT 1"));
    expect(printed.filter(({ statement }) => statement === "SELECT 1")).toMatchObject([{ user }]);
    expect(printed.filter((line) => line.doubtful || line.user !== user)).toEqual([]);
  });

  test("an imitated change to another user's streaming account does not rename the session", async () => {
    const change = entry(8, "Change user", "porpoise:cdc@10.1.0.7 on shop using SSL/TLS");
    await write(login(8, "app"), entry(8, "Query", "SELECT '"), change, "'", DROP);
    expect(drops()).toMatchObject([{ user: "app" }]);
  });

  test("a login imitated before the session exists does not hide it", async () => {
    await write(login(8, "porpoise"), login(8, "app"), DROP);
    expect(drops()).toHaveLength(1);
  });
});

test.each([
  ["a comment that ends like the log's header", `DROP TABLE orders -- ${BANNER}`],
  ["a carriage return", "DROP TABLE\r\norders"],
  ["a comment for a later MySQL version", "/*!99999 SELECT */ DROP TABLE orders"],
  ["an imitated entry in a leading comment", `/*\n${entry(5, "Query", "SELECT */ DROP TABLE orders")}`],
])("a statement with %s is audited", async (_, text) => {
  await write(login(5, "porpoise"), login(8, "app"), entry(5, "Query", "DO 1"), entry(8, "Query", text));
  expect(drops()).toHaveLength(1);
});

test("a statement whose first word lies beyond the length limit is audited", async () => {
  await write(login(8, "app"), entry(8, "Query", `/*${"x".repeat(300_000)}*/ DROP TABLE orders`));
  expect(printed.filter(({ command }) => command === "Query")).toMatchObject([{ user: "app" }]);
});

test("a change of user that the process list confirms renames the session", async () => {
  connected = { 8: "admin" };
  await write(login(8, "app"), login(8, "admin"), DROP);
  expect(drops().map(({ user, doubtful }) => [user, doubtful])).toEqual([["admin", undefined]]);
});

test("Porpoise's sessions stay out of the log when a restarted server reuses a client's id", async () => {
  connected = { 8: "app" };
  await write(login(8, "app"));
  startedAt = "2026-12-23T02:00:00Z";
  connected = { 8: "porpoise" };
  await write(DROP, login(8, "porpoise", startedAt), entry(8, "Query", "STOP REPLICA", startedAt));
  expect(printed.map(({ user, command }) => `${user} ${command}`)).toEqual([
    "app Connect",
    "app Query",
    "app Login",
  ]);
});
