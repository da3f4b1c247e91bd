/** Keeps docs/kubectl.md consistent with the plugin. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { PLUGIN_COMMANDS } from "./commands";

const page = readFileSync(join(__dirname, "..", "..", "docs", "kubectl.md"), "utf8");

test("docs/kubectl.md mentions every command", () => {
  const named = PLUGIN_COMMANDS.filter(({ hidden, name }) => !hidden && !page.includes(`\`${name}\``));
  expect(named.map(({ name }) => name)).toEqual([]);
});

test("the status example in docs/kubectl.md matches the real output", () => {
  const printed = readFileSync(join(__dirname, "status", "testdata", "healthy.txt"), "utf8");
  expect(page).toContain(printed);
});
