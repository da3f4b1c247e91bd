import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { PodLogFormatter } from "./logFormat";

const folder = mkdtempSync(join(tmpdir(), "printed-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const names = { cluster: "shop", instance: "shop-0" };
const file = join(folder, "output.json");
const ERROR =
  "2026-11-21T09:41:07.512340Z 0 [ERROR] [MY-010131] [Server] TCP/IP, --shared-memory, or --named-pipe should be configured";

test("the text format prefixes each line with the name of its process or log", () => {
  const formatter = new PodLogFormatter(names, file);
  expect(formatter.formatLine("mysqld", ERROR)).toBe(`mysqld | ${ERROR}`);
  expect(formatter.formatLine("agent", '{"level":"info"}')).toBe('agent | {"level":"info"}');
  expect(formatter.formatLine("agent", '{"log":"slow","seconds":2}')).toBe(
    'slow | {"log":"slow","seconds":2}',
  );
});

test("omits the value of an option that mysqld ignores", () => {
  const line = new PodLogFormatter(names, file).formatLine("mysqld", "unknown variable 'loose_pwd=a'b'.");
  expect(line).toBe("mysqld | unknown variable 'loose_pwd'.");
});

test("the JSON format applies to every process and survives a restart", async () => {
  const first = new PodLogFormatter(names, file);
  first.set({ json: true, errorsOff: false });
  await first.waitUntilSaved();
  const formatter = new PodLogFormatter(names, file);
  const parsed = (program: "mysqld" | "agent" | "supervisor", line: string): unknown =>
    JSON.parse(formatter.formatLine(program, line) ?? "");
  expect(parsed("mysqld", ERROR)).toEqual({
    log: "error",
    time: "2026-11-21T09:41:07.512340Z",
    level: "error",
    ...names,
    thread: 0,
    code: "MY-010131",
    subsystem: "Server",
    msg: "TCP/IP, --shared-memory, or --named-pipe should be configured",
  });
  expect(parsed("mysqld", 'stack_bottom = 0 "x"')).toMatchObject({
    log: "error",
    msg: 'stack_bottom = 0 "x"',
    ...names,
  });
  expect(parsed("agent", '{"level":"info","msg":"x"}')).toEqual({
    log: "agent",
    cluster: "shop",
    level: "info",
    msg: "x",
  });
  expect(formatter.formatLine("agent", '{"log":"slow","seconds":2}')).toBe('{"log":"slow","seconds":2}');
  expect(parsed("agent", "TypeError: x")).toMatchObject({ log: "agent", msg: "TypeError: x" });
});

test("suppresses only the MySQL error log, and returns to the defaults when the settings are cleared", async () => {
  const formatter = new PodLogFormatter(names, file);
  formatter.set({ json: false, errorsOff: true });
  expect(formatter.formatLine("mysqld", ERROR)).toBeUndefined();
  expect(formatter.formatLine("supervisor", "x")).toBe("supervisor | x");
  formatter.set({ json: false, errorsOff: false });
  await formatter.waitUntilSaved();
  expect(new PodLogFormatter(names, file).current).toEqual({ json: false, errorsOff: false });
});
