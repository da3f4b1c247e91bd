/** Tests realistic my.cnf files: from Debian, from Windows, and pasted fragments. */
import { describe, expect, test } from "vitest";
import { parseOptionFile } from "./optionFile";

const read = (...lines: readonly string[]) => parseOptionFile(lines.join("\n"), "9.7");
const options = (...lines: readonly string[]): object =>
  Object.fromEntries(read(...lines).options.map(({ name, value }) => [name, value]));

test("reads the server's option groups and lists the other groups", () => {
  const file = read(
    ...["[client]", "port=3306", "[ MySQLd ]", "max_connections = 500", "[mysqld-8.0]", "expire_logs_days=3"],
    ...[
      "[mysqld-9.7]",
      "sort_buffer_size=1M",
      "[server]",
      "wait_timeout=60",
      "[mysqldump]",
      "quick",
      "[mysql]",
    ],
  );
  expect(file).toEqual({
    options: [
      { line: 4, name: "max_connections", value: "500" },
      { line: 8, name: "sort_buffer_size", value: "1M" },
      { line: 10, name: "wait_timeout", value: "60" },
    ],
    ignoredLines: [],
    otherGroups: ["client", "mysqld-8.0", "mysqldump"],
  });
});

describe("option file lines", () => {
  test.each<[string, object]>([
    ["innodb-buffer-pool-size = 4G", { innodb_buffer_pool_size: "4G" }],
    ["  MAX_CONNECTIONS=500  # for the shop", { max_connections: "500" }],
    ["sql_mode = 'ANSI,TRADITIONAL'", { sql_mode: "ANSI,TRADITIONAL" }],
    [`init_connect="SET @a = '#1'" # why`, { init_connect: "SET @a = '#1'" }],
    ["sql_mode=", { sql_mode: "" }],
    ["skip-name-resolve", { skip_name_resolve: true }],
    ["general_log", { general_log: true }],
    ["disable-general-log", { general_log: false }],
    ["loose-no_such_thing = 1", { loose_no_such_thing: "1" }],
    ["ft_stopword_file = C:\\\\words", { ft_stopword_file: "C:\\words" }],
    ["; max_connections=1", {}],
  ])("parses %s", (line, expected) => expect(options("[mysqld]", line)).toEqual(expected));

  test.each<[string, string]>([
    ["max_connections 500", 'has no "=" after its name'],
    ["max_connections", "has no value"],
    ["!includedir /etc/mysql/conf.d/", "included files are not read: list them in configFrom"],
    ["[mysqld", 'is missing the closing "]"'],
  ])("ignores and reports %s", (line, reason) => {
    const { ignoredLines } = read("[mysqld]", line);
    expect(ignoredLines).toEqual([expect.objectContaining({ line: 2, reason })]);
  });
});

test("accepts a fragment without groups, but ignores options before the first group", () => {
  expect(options("max_connections=500")).toEqual({ max_connections: "500" });
  expect(read("max_connections=500", "[mysqld]").ignoredLines).toEqual([
    { line: 1, name: "max_connections", reason: "appears before any group: add [mysqld] above it" },
  ]);
});

test("reads option files with Windows and classic Mac line endings", () => {
  const text = "[mysqld]\r\nmax_connections=500\r\n# ü\r\n";
  expect(parseOptionFile(text, "9.7").options).toEqual([{ line: 2, name: "max_connections", value: "500" }]);
  expect(parseOptionFile(text.replaceAll("\r\n", "\r"), "9.7").options).toHaveLength(1);
});
