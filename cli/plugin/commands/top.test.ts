import { beforeEach, expect, test } from "vitest";
import type { StatementCost, TopStatementsReport } from "../../../api/wire/statements";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

const cost = (digest: string, more: Partial<StatementCost>): StatementCost => ({
  digest: digest.repeat(8),
  database: "shop",
  text: `SELECT ${digest}`,
  count: 10,
  seconds: 1,
  longestSeconds: 0.5,
  rowsExamined: 100,
  rowsSent: 10,
  errors: 0,
  ...more,
});

let cli: CliTestHarness;
let answer: TopStatementsReport | { readonly reason: string };
beforeEach(() => {
  cli = new CliTestHarness();
  const members = [
    { name: "shop-0", role: "primary", ready: true },
    { name: "shop-1", role: "replica", ready: true },
  ];
  cli.api.put({ ...buildSampleCluster(), status: { phase: "Ready", primary: "shop-0", members } } as never);
  const statements = [
    cost("12345678", { seconds: 30, text: `SELECT *\n  FROM \u001b[2Jorders ${"x".repeat(200)}` }),
    cost("abcdefab", { rowsExamined: 5_000_000, errors: 3 }),
  ];
  answer = { since: "2026-11-21T11:01:00Z", seconds: 40, statements };
  cli.onCapture = (program) => {
    const isOne = /\/v1\/statements\/./.test(program.at(-1) ?? "");
    const example = { example: "SELECT * FROM orders WHERE id = 7", plan: "-> Rows fetched" };
    return { code: 0, out: JSON.stringify(isOne ? example : answer), err: "" };
  };
});

test("top prints one line per query, most expensive first", async () => {
  cli.isAtTerminal = true;
  cli.environment["NO_COLOR"] = "1";
  const { out, code } = await cli.runCommand("top", "shop");
  const [title, head, first = "", second] = out.split("\n");
  expect([title, code]).toEqual(["Top queries on shop-0 (primary) in the last 59 min", 0]);
  expect(head).toBe("SHARE   TIME    CALLS   AVG      ROWS/CALL   ERRORS   DIGEST     STATEMENT");
  expect(first).toMatch(
    /^75 %    30 s    10      3\.0 s    10          0        12345678   SELECT \* FROM �\[2Jorders x+…$/,
  );
  expect(first).toHaveLength(120);
  expect(second).toBe("3 %     1.0 s   10      100 ms   500,000     3        abcdefab   SELECT abcdefab");
});

test("top supports another sort key, a replica and JSON output", async () => {
  const { out } = await cli.runCommand("top", "shop", "--by=errors", "--replica", "-o", "json");
  const statistics = JSON.parse(out) as TopStatementsReport;
  expect(statistics.statements.map(({ errors }) => errors)).toEqual([3]);
  expect(cli.executedCommands.flat()).toContain("shop-1-0");
});

test("top --digest prints a sample and its execution plan", async () => {
  const { out } = await cli.runCommand("top", "shop", "--digest=abcd");
  expect(out).toContain("Rows       5,000,000 examined, 10 sent\n");
  expect(out).toContain("  SELECT * FROM orders WHERE id = 7\n\nPlan\n  -> Rows fetched\n");
});

test.each([
  [["--digest=99"], "no query of the last hour has a digest that starts with 99"],
  [["--limit=0"], "--limit must be an integer from 1 to 50; got 0"],
])("top rejects %j", async (flags, message) => {
  expect((await cli.runCommand("top", "shop", ...flags)).err).toContain(message);
});

test("top reports a disabled performance_schema", async () => {
  answer = { since: "2026-11-21T11:01:00Z", seconds: 0, statements: [], isOff: true };
  expect((await cli.runCommand("top", "shop")).err).toContain("performance_schema is off");
});
