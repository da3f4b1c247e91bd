/** docs/troubleshooting.md must list exactly the condition reasons that the code can report. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { CONDITIONS, NOT_TOLD_YET } from "../api/kinds/conditions";

const ROOT = join(__dirname, "..");
const page = readFileSync(join(ROOT, "docs/troubleshooting.md"), "utf8");
/** Parses table rows that start with `Type`: `Reason`, `Reason`. */
const told = [...page.matchAll(/^\| `(\w+)`: (.*?) +\|/gm)].flatMap(([, type = "", reasons = ""]) =>
  [...reasons.matchAll(/`(\w+)`/g)].map(([, reason = ""]) => `${type} ${reason}`),
);

test("the troubleshooting page explains exactly the condition reasons in use", () => {
  const untold: readonly string[] = NOT_TOLD_YET;
  const possible = Object.entries(CONDITIONS).flatMap(([type, reasons]) =>
    reasons.filter((reason) => !untold.includes(reason)).map((reason) => `${type} ${reason}`),
  );
  expect([...told].sort()).toEqual([...possible].sort());
});
