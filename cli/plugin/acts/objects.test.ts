/**
 * Compares the resource that each command line creates with testdata/objects.txt. Set UPDATE_GOLDEN=1 to
 * update it.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { sample } from "../../../testkit/controller/fakes";
import { ACT_LINES, ACT_SPEC, goodBackup, WEB_USER } from "../../../testkit/plugin/acts";
import { Person } from "../../../testkit/plugin/person";

const FILE = join(__dirname, "testdata", "objects.txt");

test("each command's --dry-run output matches the golden file", async () => {
  const person = new Person();
  person.environment["TZ"] = "Europe/Berlin";
  person.api.put(sample(ACT_SPEC));
  person.api.put(goodBackup("monday", "2026-11-16T02:30:00Z"));
  person.api.put(goodBackup("friday", "2026-11-20T02:30:00Z"));
  person.api.put(goodBackup("saturday", "2026-11-21T02:30:00Z"));
  person.api.put(WEB_USER);
  const pages: string[] = [];
  for (const line of ACT_LINES) {
    const { out, err, code } = await person.types(...line, "--dry-run");
    const typed = line.map((word) => (word.includes(" ") ? JSON.stringify(word) : word)).join(" ");
    const beside = err.replace(/^(?=.)/gm, "| ");
    pages.push(`$ kubectl porpoise ${typed} --dry-run\n${beside}${out}`);
    expect([typed, code]).toEqual([typed, 0]);
  }
  expect(person.api.all("MySQLOperation")).toEqual([]);
  const text = pages.join("\n");
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(FILE, text);
  expect(text).toBe(readFileSync(FILE, "utf8"));
});
