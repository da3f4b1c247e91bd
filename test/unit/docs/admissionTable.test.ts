/**
 * Checks that docs/admission.md is complete, and that every message in it is tested against a real API
 * server.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { UNLISTED_SCHEMA_CASES } from "../../samples/admission/unlistedSchemaCases";
import { SCHEMA_REJECTION_CASES } from "../../samples/admission/schemaCases";
import { WEBHOOK_REJECTION_CASES } from "../../samples/admission/webhookCases";
import { renderAdmissionPage } from "../../samples/admission/page";
import { ADMISSION_ADVICE_ROWS, ALL_REJECTION_ROWS } from "../../samples/admission/rows";
import type { AdmissionCase } from "../../samples/admission/fixtures";
import { ADMISSION_WARNING_CASES } from "../../samples/admission/warningCases";

const ROOT = join(__dirname, "../../..");
const PAGE = join(ROOT, "docs/admission.md");

/** The cases that test/process/core/admission.test.ts runs. */
const REJECTION_CASES = [...SCHEMA_REJECTION_CASES, ...UNLISTED_SCHEMA_CASES, ...WEBHOOK_REJECTION_CASES];
const listMessages = (cases: readonly AdmissionCase[]): readonly string[] =>
  cases.map(({ expectedMessage }) => expectedMessage);

describe("every documented message has an API server test", () => {
  test.each(ALL_REJECTION_ROWS)("$expectedMessage", ({ expectedMessage }) =>
    expect(listMessages(REJECTION_CASES)).toContain(expectedMessage),
  );
  test.each(ADMISSION_ADVICE_ROWS)("$expectedMessage", ({ expectedMessage }) =>
    expect(listMessages(ADMISSION_WARNING_CASES)).toContain(expectedMessage),
  );
});

test("every documented webhook message has a unit test", () => {
  const units = readdirSync(join(ROOT, "webhooks"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".test.ts"))
    .map((name) => readFileSync(join(ROOT, "webhooks", name), "utf8"))
    .join("\n");
  const inSchema = listMessages([...SCHEMA_REJECTION_CASES, ...UNLISTED_SCHEMA_CASES]);
  const untested = listMessages([...ALL_REJECTION_ROWS, ...ADMISSION_ADVICE_ROWS]).filter(
    (message) => !inSchema.includes(message) && !units.includes(withoutValues(extractRuleText(message))),
  );
  expect(untested).toEqual([]);
});

/** Extracts the rule from a message: "spec.x: is reserved; got y. Remove it." gives "is reserved". */
function extractRuleText(message: string): string {
  const [, words = ""] =
    /^(?:(?:advice|(?:metadata|spec)[^ ]*): )?(.*?)(?:; got|\. |\.$)/.exec(message) ?? [];
  return words;
}

/** Returns the longest part without numbers or names, which tests may interpolate. */
function withoutValues(text: string): string {
  const [longest = ""] = text.split(/\s*\S*[\d-]\S*\s*/).sort((one, other) => other.length - one.length);
  return longest;
}

/** Messages that the page does not have to list. */
const EXEMPT_MESSAGES = /spec\.type: .* got promote\./;

test("every tested rejection rule is documented", () => {
  const here = ALL_REJECTION_ROWS.map(({ expectedMessage }) => extractRuleText(expectedMessage));
  const missing = listMessages([...SCHEMA_REJECTION_CASES, ...WEBHOOK_REJECTION_CASES]).filter(
    (message) => !EXEMPT_MESSAGES.test(message) && !here.some((rule) => message.includes(rule)),
  );
  expect(missing).toEqual([]);
});

test("docs/admission.md is up to date (regenerate it with UPDATE_GOLDEN=1)", () => {
  const text = renderAdmissionPage();
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(PAGE, text);
  expect(readFileSync(PAGE, "utf8")).toBe(text);
});
