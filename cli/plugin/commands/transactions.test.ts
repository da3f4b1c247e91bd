import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { buildClusterLabels } from "../../../api/kinds/labels";
import type {
  FoundTransaction,
  SearchMessage,
  SearchRequest,
  TransactionChange,
} from "../../../api/wire/transactionSearch";
import { ARCHIVER_COMPONENT } from "../../../api/wire/archive";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { formatRestoreCommand, formatTransactionLine } from "../transactions/format";

const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
/** Transaction 5812 is committed at 09:41:07, and there is one transaction each second. */
const getMicros = (number: number): number =>
  (Date.parse("2026-11-21T09:41:07Z") + (number - 5_812) * 1_000) * 1_000;

const DELETE: TransactionChange = { kind: "delete", database: "shop", table: "orders", rows: 30_000 };
const buildTransaction = (number: number, more: Partial<FoundTransaction> = {}): FoundTransaction => ({
  gtid: `${UUID}:${number}`,
  committedMicros: getMicros(number),
  rows: 30_000,
  changes: [{ kind: "insert", database: "shop", table: "audit", excluded: true }, DELETE],
  ...more,
});

/** The output of a pod that has the transactions from `first` to `last`, of 6000 in all. */
const holding = (first: number, last: number, ...matches: readonly (number | SearchMessage)[]): string =>
  [
    {
      type: "coverage",
      gtids: `${UUID}:${first}-${last}`,
      executed: `${UUID}:1-6000`,
      firstCommitMicros: getMicros(first),
    },
    ...matches.map((match) =>
      typeof match === "number" ? { type: "transaction", transaction: buildTransaction(match) } : match,
    ),
    { type: "end" },
  ]
    .map((message) => `${JSON.stringify(message)}\n`)
    .join("");

let cli: CliTestHarness;
let outputs: Record<string, string>;
let requests: Record<string, SearchRequest>;

const ARCHIVER = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "archiver", namespace: "retail", labels: buildClusterLabels("shop", ARCHIVER_COMPONENT) },
  spec: {
    containers: [
      {
        name: "backup",
        command: ["node", "--max-semi-space-size=1", "/bin/backup.js", "archive", "/job.json"],
      },
    ],
  },
  status: { phase: "Running" },
};

beforeEach(() => {
  cli = new CliTestHarness();
  cli.environment["TZ"] = "Europe/Berlin";
  const members = ["primary", "witness", "replica", "replica"].map((role, at) => ({
    name: `shop-${at}`,
    role,
    ready: true,
  }));
  const cluster = buildSampleCluster({ backup: { stores: [{ name: "local" }] } });
  cli.api.put({ ...cluster, status: { primary: "shop-0", members } } as never);
  cli.api.put(ARCHIVER);
  requests = {};
  outputs = {
    "shop-2-0": holding(5_000, 5_990),
    "shop-0-0": holding(5_500, 6_000),
    archiver: holding(1, 5_900),
  };
  cli.onCapture = (program, input) => {
    const pod = program[program.indexOf("--stdin") + 1] ?? "";
    requests[pod] = JSON.parse(input) as SearchRequest;
    const out = outputs[pod];
    return out === undefined
      ? { code: 1, out: "", err: "error: container not found\n" }
      : { code: 0, out, err: "" };
  };
});

const run = (...flags: string[]) => cli.runCommand("transactions", "shop", ...flags);
const listNumbers = (out: string): number[] =>
  [...out.matchAll(/9562:(\d+)/g)].map(([, number]) => Number(number));

test("the example in docs/kubectl.md matches the real output", async () => {
  outputs["shop-2-0"] = holding(1, 6_000, 5_812, { type: "progress", bytes: 1.25 * 2 ** 30, fraction: 1 });
  const { out, err, code } = await run("--table=shop.orders", "--kind=delete", "--min-rows=100");
  const page = readFileSync(join(__dirname, "../../../docs/kubectl.md"), "utf8");
  expect(page).toContain(`--min-rows=100\n${out}${err.replace(/^Opening.*\n/gm, "")}\`\`\``);
  expect([code, Object.keys(requests)]).toEqual([0, ["shop-2-0", "shop-0-0"]]);
});

test("each pod skips what the previous ones have, and the results are merged in order", async () => {
  outputs = {
    "shop-2-0": holding(5_000, 5_990, 5_001, 5_990),
    "shop-0-0": holding(5_500, 6_000, 5_995),
    archiver: holding(100, 5_900, 200),
    "shop-3-0": holding(50, 6_000, 60),
  };
  const { out, err, code } = await run();
  expect([listNumbers(out), code]).toEqual([[60, 200, 5_001, 5_990, 5_995], 0]);
  expect(Object.values(requests).map(({ skip }) => skip.replace(UUID, ""))).toEqual([
    "",
    ":5000-5990",
    ":5000-6000",
    ":100-6000",
  ]);
  expect(err).toContain("The available binary logs start at 2026-11-21 08:05:05Z.");
  expect(cli.executedCommands[2]?.join(" ")).toMatch(
    /archiver --container=backup -- node .* \/bin\/backup.js transactions \/job.json$/,
  );
});

test("a period that the primary covers needs neither the archive nor permission to list pods", async () => {
  cli.api.isAllowed = (verb) => verb === "get";
  const { code } = await run("--since=10:40", "--until=1h ago", "--kind=insert,DELETE", "--table=`a.b`.c");
  expect([code, Object.keys(requests)]).toEqual([0, ["shop-2-0", "shop-0-0"]]);
  expect(requests["shop-0-0"]?.filter).toEqual({
    sinceMicros: Date.parse("2026-11-21T09:40:00Z") * 1_000,
    untilMicros: Date.parse("2026-11-21T11:00:00Z") * 1_000,
    tables: [{ database: "a.b", name: "c" }],
    kinds: ["insert", "delete"],
    minRows: 0,
  });
});

test("a transaction that a former timeline shares with the members is listed once", async () => {
  const former = (number: number, micros: number): SearchMessage => ({
    type: "transaction",
    transaction: buildTransaction(number, { formerTimeline: 1, committedMicros: getMicros(number) - micros }),
  });
  outputs["shop-2-0"] = holding(5_000, 5_990, 5_001, 5_002);
  outputs["archiver"] = holding(1, 5_900, former(5_001, 0), former(5_002, 7));
  const { out } = await run("-o", "json");
  const records = out
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as object);
  expect(records).toMatchObject([
    {
      time: "2026-11-21T09:27:36.000000Z",
      rows: 30_000,
      restore: expect.stringContaining(`--to="before ${UUID}:5001"`),
    },
    { formerTimeline: 1, restore: expect.stringContaining('--to="2026-11-21T09:27:36.999992Z"') },
    { gtid: `${UUID}:5002` },
  ]);
});

test("a gap between the archive and the members is reported", async () => {
  outputs["archiver"] = holding(1, 4_000);
  expect((await run()).err).toContain(`have a gap of 999 transactions: ${UUID}:4001-4999.`);
});

describe("when a pod cannot be searched", () => {
  test.each([
    [
      "an agent of an older release",
      "shop-0-0",
      "porpoise-agent\n",
      "shop-0: the pod runs a release of Porpoise that cannot search",
    ],
    [
      "an archiver of an older release",
      "archiver",
      '{"error":"usage"}\n',
      "archive: the pod runs a release of Porpoise that cannot search",
    ],
    [
      "a store error",
      "archiver",
      '{"type":"error","message":"access denied"}\n',
      "cannot search the archive: access denied",
    ],
    [
      "a connection that breaks",
      "archiver",
      holding(1, 5_900).replace('{"type":"end"}\n', ""),
      "ended unexpectedly",
    ],
    [
      "an unreadable segment",
      "archiver",
      holding(1, 5_900, { type: "error", message: "bad segment" }),
      "in the archive: bad segment",
    ],
  ])("the command lists the rest and fails because of %s", async (_, pod, output, warning) => {
    outputs = { ...outputs, "shop-2-0": holding(5_000, 5_990, 5_812), [pod]: output };
    const { out, err, code } = await run();
    expect([listNumbers(out), code]).toEqual([[5_812], 1]);
    expect(err).toContain(warning);
  });

  test("a failed replica is only a warning", async () => {
    delete outputs["shop-2-0"];
    const { err, code } = await run();
    expect(err).toContain("warning: cannot search the binary logs of shop-2: error: container not found");
    expect([code, requests["shop-0-0"]?.skip]).toEqual([0, ""]);
  });

  test("an archiver that is not running makes the list incomplete", async () => {
    cli.api.put({ ...ARCHIVER, status: { phase: "Pending" } } as never);
    expect(await run()).toMatchObject({
      code: 1,
      err: expect.stringContaining("the archiver's pod is not running"),
    });
  });

  test("a user who may not run commands in pods gets no list", async () => {
    cli.onCapture = () => ({
      code: 1,
      out: "",
      err: 'Error from server (Forbidden): pods "shop-2-0" is forbidden\n',
    });
    expect(await run()).toMatchObject({ code: 3, out: "" });
    expect([cli.executedCommands.length, cli.stoppedCommands.size]).toEqual([3, 3]);
  });
});

test("an agent is started with the flag that keeps an older release from starting a second agent", async () => {
  await run();
  expect(cli.executedCommands[0]?.slice(-3)).toEqual(["/porpoise/agent.js", "transactions", "--check"]);
});

test("Ctrl-C stops the search in the pod without a warning", async () => {
  cli.startProcess = async () => {
    let stop = (): void => undefined;
    const stopped = new Promise<void>((resolve) => (stop = resolve));
    async function* readLines(): AsyncGenerator<string> {
      cli.stop();
      await stopped;
      yield* [];
    }
    return { lines: readLines(), ended: stopped.then(() => ({ code: 130, err: "" })), stop };
  };
  expect(await run()).toEqual({ code: 130, out: "", err: "Opening the binary logs of shop-2\n" });
  expect(cli.stoppedCommands.size).toBe(3);
});

test("a search of a recent period starts nothing in the archiver's pod", async () => {
  expect((await run("--since=2026-11-21T09:41:07Z")).code).toBe(0);
  expect(cli.executedCommands).toHaveLength(2);
});

test.each([
  [["--kind=drop"], "DROP and TRUNCATE are ddl"],
  [["--table=orders"], "database.table"],
  [["--min-rows=1k"], "whole number"],
  [["--min-rows=5", "--kind=ddl"], "has no rows"],
  [["--since=soon"], "not a valid time"],
  [["--since=1h ago", "--until=2h ago"], "is later than"],
  [["-o", "name"], "use -o json"],
])("%j is rejected", async (flags, message) => {
  expect(await run(...flags)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});

const ddl = (
  table: string | undefined,
  effect?: TransactionChange["effect"],
  database = "shop",
): TransactionChange => ({ kind: "ddl", database, table, effect });

test.each<[string, TransactionChange[], string]>([
  [
    "two tables with the same name",
    [DELETE, { ...DELETE, kind: "update" }, { ...DELETE, database: "b" }],
    "--into=shop-recovered",
  ],
  [
    "a cascade into tables that the search excluded",
    [
      { kind: "delete", database: "shop", table: "items", excluded: true },
      { kind: "update", database: "help", table: "tickets", excluded: true },
      DELETE,
    ],
    "--table=shop.orders --table=shop.items --table=help.tickets --into=shop_recovered",
  ],
  [
    "more tables than a restore accepts",
    Array.from({ length: 101 }, (_, at) => ddl(`t${at}`)),
    "--into=shop-recovered",
  ],
  ["DROP TABLE", [ddl("a", "dropped"), ddl("b", "dropped", "c")], "--table=shop.a --table=c.b"],
  ["DROP DATABASE", [ddl(undefined, "dropped")], "--database=shop"],
  ["RENAME TABLE", [ddl("a"), ddl("b", "created")], "--table=shop.a --into=shop_recovered"],
  [
    "CREATE TABLE … SELECT",
    [ddl("orders", "created"), { ...DELETE, kind: "insert" }],
    "--into=shop-recovered",
  ],
  ["DROP VIEW", [ddl(undefined)], "--into=shop-recovered"],
  ["a change of a system table", [{ ...DELETE, database: "mysql" }], "--into=shop-recovered"],
  ["a name with shell syntax", [ddl("it's $(x)", "dropped")], "--table='shop.it'\\''s $(x)'"],
  [
    "a long database name",
    [ddl("a", undefined, "d".repeat(64))],
    `--table=${"d".repeat(64)}.a --into=${"d".repeat(54)}_recovered`,
  ],
])("the restore command for %s", (_, changes, flags) => {
  const cluster = { name: "shop", namespace: "retail", connection: { context: "live", cluster: undefined } };
  expect(formatRestoreCommand(buildTransaction(7, { changes }), cluster)).toBe(
    `kubectl porpoise restore shop -n retail --context=live --to="before ${UUID}:7" ${flags}`,
  );
});

test("a table name cannot add a line or a colour to the list", () => {
  const line = formatTransactionLine(
    buildTransaction(7, { changes: [{ ...DELETE, table: "a\n\u001b[8mb" }] }),
  );
  expect(line).toContain("delete shop.a��[8mb (30000 rows)");
});

test("the restore command is one printable line, and a shell still passes the table's exact name", () => {
  const table = "a'\n\u001b[8m\u202eb";
  const cluster = { name: "shop", namespace: "retail", connection: {} };
  const command = formatRestoreCommand(buildTransaction(7, { changes: [ddl(table, "dropped")] }), cluster);
  expect(command).toMatch(/^[ -~]+$/);
  expect(execFileSync("bash", ["-c", `printf '%s|' ${command}`], { encoding: "utf8" })).toContain(
    `|--table=shop.${table}|`,
  );
});

test.each<[string, Partial<FoundTransaction>, RegExp]>([
  [
    "a table's former name",
    { changes: [{ ...ddl("old"), excluded: true }, ddl("orders", "created")] },
    /earlier changes, add --table=shop.old\n.* --table=shop.old --into=shop_recovered/s,
  ],
  [
    "cascades that the server did not log",
    { mayHideCascades: true },
    /Add --table for each table that refers/,
  ],
])("the command points out %s", async (_, fields, notice) => {
  outputs["shop-2-0"] = holding(1, 6_000, { type: "transaction", transaction: buildTransaction(7, fields) });
  expect((await run("--table=shop.orders")).err).toMatch(notice);
});
