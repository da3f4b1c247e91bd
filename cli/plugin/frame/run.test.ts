import { describe, expect, test } from "vitest";
import { sample } from "../../../testkit/controller/fakes";
import { Person } from "../../../testkit/plugin/person";
import { KubeError } from "../../../kube/port";
import { VERBS } from "../verbs";
import { readLine } from "./commandLine";
import { harmless, table } from "./output";
import { COMMON } from "./switches";

/** Each of kubectl's flags, with a valid value. */
const KUBECTLS: readonly (readonly [name: keyof typeof COMMON, ...words: readonly string[]])[] = [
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

describe.each(VERBS)("the $name command", (verb) => {
  const words = (verb.words ?? []).filter(({ optional }) => !optional).map(({ name }) => name);

  test.each(KUBECTLS)("accepts the kubectl flag %s as %s", (name, ...switches) => {
    const { common } = readLine(verb, [...words, ...switches]);
    expect(common[name]).toBeTruthy();
    expect(readLine(verb, [...switches, ...words]).common).toEqual(common);
  });

  test("has no flag that conflicts with a kubectl flag", () => {
    const own = Object.entries<{ readonly short?: string }>(verb.switches);
    const names = own.flatMap(([name, { short }]) => [name, ...(short === undefined ? [] : [short])]);
    const taken = Object.entries<{ readonly short?: string }>(COMMON).flatMap(([name, { short }]) => [
      name,
      short,
    ]);
    expect(names.filter((name) => taken.includes(name))).toEqual([]);
  });

  test("prints its description, examples, flags and usage with --help", async () => {
    const { out, code } = await new Person().types(verb.name, "--help");
    expect(out).toContain(verb.help);
    if (!verb.hidden) expect(out).toMatch(/\nExamples:\n  # .*\nGlobal flags:\n.*\nUsage:\n/s);
    expect(code).toBe(0);
  });
});

describe("prints a one-line error and sets the exit code", () => {
  test.each([
    [["statis"], 'unknown command "statis"'],
    [["stat"], "did you mean status?"],
    [["-n", "retail", "status"], "flags must follow the command name"],
    [["status", "--foo"], "unknown flag '--foo'"],
    [["status", "-o", "xml"], '--output must be one of wide, yaml, json, name; got "xml"'],
    [["status", "a", "b"], 'unexpected argument "b" for status'],
    [["status", "--", "x"], "does not accept arguments after --"],
  ])("for the invalid command line %j", async (line, said) => {
    const { out, err, code } = await new Person().types(...line);
    expect(err).toContain(said);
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
    const person = new Person();
    person.api.list = () => Promise.reject(new KubeError(status, "list MySQLCluster", "first\n  second"));
    const { err, code } = await person.types("status");
    expect([err, code]).toEqual(["error: cannot list MySQLCluster: first; second\n", exit]);
  });
});

test("output is coloured in a terminal unless NO_COLOR is set", async () => {
  const person = new Person();
  person.isAtTerminal = true;
  expect((await person.types("nonsense")).err).toContain("\u001b[31m");
  person.environment["NO_COLOR"] = "1";
  expect((await person.types("nonsense")).err).not.toContain("\u001b");
});

test("terminal control sequences other than colours are replaced", () => {
  expect(harmless("\u001b]0;title\u0007 \u001b[2J \u001b[31mred\u001b[0m")).toBe(
    "�]0;title� �[2J \u001b[31mred\u001b[0m",
  );
});

test("table column widths ignore colour codes", () => {
  expect(
    table([
      ["a", "b"],
      ["\u001b[31mccc\u001b[0m", "d"],
    ]),
  ).toEqual(["a     b", "\u001b[31mccc\u001b[0m   d"]);
});

test("-o json and -o name print machine-readable output", async () => {
  const person = new Person();
  person.api.put(sample());
  expect(JSON.parse((await person.types("status", "-o", "json")).out)).toMatchObject({ kind: "List" });
  expect((await person.types("status", "-o", "name")).out).toBe("mysqlcluster.porpoise.dev/shop\n");
});
