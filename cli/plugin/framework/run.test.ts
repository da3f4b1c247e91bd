import { describe, expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { KubeError } from "../../../lib/kube/port";
import { PLUGIN_COMMANDS } from "../commands";
import { parseCommandLine } from "./commandLine";
import { sanitiseForTerminal, formatTextTable } from "./output";
import { moveCommandNameFirst } from "./commandLine";
import { CliError } from "./errors";
import { GLOBAL_FLAGS, type FlagDefinition } from "./flags";

/** Each of kubectl's flags, with a valid value. */
const KUBECTL_FLAGS: readonly (readonly [name: keyof typeof GLOBAL_FLAGS, ...words: readonly string[]])[] = [
  ["namespace", "-n", "retail"],
  ["namespace", "--namespace=retail"],
  ["all-namespaces", "-A"],
  ["output", "-o", "json"],
  ["output", "-oyaml"],
  ["context", "--context", "test"],
  ["cluster", "--cluster=test"],
  ["user", "--user=ann"],
  ["kubeconfig", "--kubeconfig", "config"],
  ["as", "--as=ann"],
  ["as-group", "--as-group=retail-developers", "--as-group=others"],
  ["request-timeout", "--request-timeout=5s"],
];

describe.each(PLUGIN_COMMANDS)("the $name command", (command) => {
  const words = (command.args ?? [])
    .filter(({ optional }) => !optional)
    .map(({ name, choices }) => choices?.[0] ?? name);

  test.each(KUBECTL_FLAGS)("accepts the kubectl flag %s as %s", (name, ...flags) => {
    const { globalFlags } = parseCommandLine(command, [...words, ...flags]);
    expect(globalFlags[name]).toBeTruthy();
    expect(parseCommandLine(command, [...flags, ...words]).globalFlags).toEqual(globalFlags);
  });

  test("accepts --yes", () =>
    expect(parseCommandLine(command, [...words, "--yes"]).globalFlags.yes).toBe(true));

  test("has no flag that conflicts with a kubectl flag", () => {
    const own = Object.entries<FlagDefinition>(command.flags);
    const names = own.flatMap(([name, { short }]) => [name, ...(short === undefined ? [] : [short])]);
    const taken = Object.entries<FlagDefinition>(GLOBAL_FLAGS).flatMap(([name, { short }]) => [name, short]);
    expect(names.filter((name) => taken.includes(name))).toEqual([]);
  });

  test("prints its description, examples, flags and usage with --help", async () => {
    const { out, code } = await new CliTestHarness().runCommand(command.name, "--help");
    expect(out).toContain(command.help);
    if (!command.hidden) expect(out).toMatch(/\nExamples:\n  # .*\nGlobal flags:\n.*\nUsage:\n/s);
    expect(code).toBe(0);
  });
});

describe("prints a one-line error and sets the exit code", () => {
  test.each([
    [["statis"], 'unknown command "statis"'],
    [["stat"], "did you mean status?"],
    [["--watch", "status"], "flags must follow the command name"],
    [["status", "--foo"], "unknown flag '--foo'"],
    [["status", "-o", "xml"], '--output must be one of wide, yaml, json, name; got "xml"'],
    [["users", "revoke-pasword", "--help"], "the action for users must be one of list, create"],
    [["statis", "--help"], 'unknown command "statis"'],
    [["status", "a", "b"], 'unexpected argument "b" for status'],
    [["status", "--", "x"], "does not accept arguments after --"],
  ])("for the invalid command line %j", async (line, message) => {
    const { out, err, code } = await new CliTestHarness().runCommand(...line);
    expect(err).toContain(message);
    expect(err.trim().split("\n")).toHaveLength(1);
    expect([out, code]).toEqual(["", 2]);
  });

  test.each([
    [403, 3],
    [404, 4],
    [0, 5],
    [503, 5],
    [422, 1],
  ])("if the API server responds with %i", async (status, exit) => {
    const cli = new CliTestHarness();
    cli.api.list = () => Promise.reject(new KubeError(status, "list MySQLCluster", "first\n  second"));
    const { err, code } = await cli.runCommand("status");
    expect([err, code]).toEqual(["error: cannot list MySQLCluster: first; second\n", exit]);
  });

  test("with a report, whose items and notes keep their own lines", async () => {
    const cli = new CliTestHarness();
    const report = "Found 2 problems:\n- One.\n- Two.\nNote: three.";
    cli.api.list = () => Promise.reject(new CliError(report));
    expect((await cli.runCommand("status")).err).toBe(`error: ${report}\n`);
  });
});

test("output is coloured in a terminal unless NO_COLOR is set", async () => {
  const cli = new CliTestHarness();
  cli.isAtTerminal = true;
  expect((await cli.runCommand("nonsense")).err).toContain("\u001b[31m");
  cli.environment["NO_COLOR"] = "1";
  expect((await cli.runCommand("nonsense")).err).not.toContain("\u001b");
});

test("terminal control sequences other than colours are replaced", () => {
  expect(sanitiseForTerminal("\u001b]0;title\u0007 \u001b[2J \u001b[31mred\u001b[0m")).toBe(
    "�]0;title� �[2J \u001b[31mred\u001b[0m",
  );
});

test("table column widths ignore colour codes", () => {
  expect(
    formatTextTable([
      ["a", "b"],
      ["\u001b[31mccc\u001b[0m", "d"],
    ]),
  ).toEqual(["a     b", "\u001b[31mccc\u001b[0m   d"]);
});

test("-o json and -o name print machine-readable output", async () => {
  const cli = new CliTestHarness();
  cli.api.put(buildSampleCluster());
  expect(JSON.parse((await cli.runCommand("status", "-o", "json")).out)).toMatchObject({ kind: "List" });
  expect((await cli.runCommand("status", "-o", "name")).out).toBe("mysqlcluster.porpoise.dev/shop\n");
});

test.each([[["-n", "retail"]], [["--namespace=retail", "-A"]], [["-v=6", "--context", "status"]]])(
  "accepts the global flags %j before the command name",
  (flags) => expect(moveCommandNameFirst([...flags, "status", "shop"])).toEqual(["status", ...flags, "shop"]),
);
