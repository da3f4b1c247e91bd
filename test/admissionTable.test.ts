/**
 * Checks that docs/admission.md is complete, and that every message in it is tested against a real API
 * server.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { format } from "prettier";
import { describe, expect, test } from "vitest";
import { BESIDE } from "./samples/admission/beside";
import { BY_SCHEMA } from "./samples/admission/bySchema";
import { BY_WEBHOOK } from "./samples/admission/byWebhook";
import { admissionPage } from "./samples/admission/page";
import { ADVICE, REFUSALS } from "./samples/admission/rows";
import type { Case } from "./samples/admission/things";
import { WARNED } from "./samples/admission/warned";

const ROOT = join(__dirname, "..");
const PAGE = join(ROOT, "docs/admission.md");

/** The cases that test/process/admission.test.ts runs. */
const REFUSED = [...BY_SCHEMA, ...BESIDE, ...BY_WEBHOOK];
const texts = (cases: readonly Case[]): readonly string[] => cases.map(({ says }) => says);

describe("every documented message has an API server test", () => {
  test.each(REFUSALS)("$says", ({ says }) => expect(texts(REFUSED)).toContain(says));
  test.each(ADVICE)("$says", ({ says }) => expect(texts(WARNED)).toContain(says));
});

test("every documented webhook message has a unit test", () => {
  const units = readdirSync(join(ROOT, "webhooks"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".test.ts"))
    .map((name) => readFileSync(join(ROOT, "webhooks", name), "utf8"))
    .join("\n");
  const inSchema = texts([...BY_SCHEMA, ...BESIDE]);
  const untested = [...REFUSALS, ...ADVICE].filter(
    ({ says }) => !inSchema.includes(says) && !units.includes(withoutValues(ruleOf(says))),
  );
  expect(untested.map(({ says }) => says)).toEqual([]);
});

/** Extracts the rule from a message: "spec.x: is reserved; got y. Remove it." gives "is reserved". */
function ruleOf(says: string): string {
  const [, words = ""] = /^(?:(?:advice|(?:metadata|spec)[^ ]*): )?(.*?)(?:; got|\. |\.$)/.exec(says) ?? [];
  return words;
}

/** Returns the longest part without numbers or names, which tests may interpolate. */
function withoutValues(text: string): string {
  const [longest = ""] = text.split(/\s*\S*[\d-]\S*\s*/).sort((one, other) => other.length - one.length);
  return longest;
}

/** Messages that the page does not have to list. */
const NOT_YET = /spec\.type: .* got promote\./;

test("every tested rejection rule is documented", () => {
  const here = REFUSALS.map(({ says }) => ruleOf(says));
  const missing = [...BY_SCHEMA, ...BY_WEBHOOK].filter(
    ({ says }) => !NOT_YET.test(says) && !here.some((rule) => says.includes(rule)),
  );
  expect(texts(missing)).toEqual([]);
});

test("docs/admission.md is up to date (regenerate it with UPDATE_GOLDEN=1)", async () => {
  const text = await format(admissionPage(), { parser: "markdown", proseWrap: "always", printWidth: 110 });
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(PAGE, text);
  expect(readFileSync(PAGE, "utf8")).toBe(text);
});
