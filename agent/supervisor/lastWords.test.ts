import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { LastWords } from "./lastWords";

let folder = "";
const file = (): string => join(folder, "last-end.json");
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "last-"))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));
const NOON = new Date("2026-11-21T12:00:00Z");
const LATER = new Date("2026-11-21T13:00:00Z");

test("records a crash with its last errors, and reports it in the next container too", async () => {
  const words = new LastWords(file());
  words.begins();
  for (let i = 0; i < 7; i += 1) words.complains(`[ERROR] ${i}`);
  words.ends("exited unexpectedly: SIGSEGV", NOON);
  await words.saved();
  const end = {
    at: NOON.toISOString(),
    how: "exited unexpectedly: SIGSEGV",
    errors: [2, 3, 4, 5, 6].map((i) => `[ERROR] ${i}`),
  };
  expect(words.end).toEqual(end);
  expect(new LastWords(file(), LATER).end).toEqual(end);
});

test("a requested exit does not replace the previous crash report", async () => {
  const words = new LastWords(file());
  words.begins();
  words.ends("exited unexpectedly: code 1", NOON);
  words.begins();
  words.complains("[ERROR] while it stops");
  words.ends(undefined, LATER);
  await words.saved();
  expect(new LastWords(file(), LATER).end).toMatchObject({ at: NOON.toISOString(), errors: [] });
});

test("reports the last errors of a mysqld that was terminated with its container", async () => {
  const words = new LastWords(file());
  words.begins();
  words.complains("[ERROR] out of memory");
  await words.saved();
  expect(new LastWords(file(), LATER).end).toEqual({
    at: LATER.toISOString(),
    errors: ["[ERROR] out of memory"],
    how: "was terminated together with its container; the cause was not recorded",
  });
});

test("reports no crash if the state file cannot be read", () =>
  expect(new LastWords(folder).end).toBeUndefined());
