import { expect, test } from "vitest";
import {
  createAdvice,
  formatAdmissionDenial,
  formatFieldPath,
  formatValidationProblem,
  formatAdmissionWarnings,
  createPlanEntry,
  rejectField,
} from "./problem";

test("a denial names the field, what is wrong, the value it got and the remedy", () => {
  const problem = rejectField(["spec", "version"], "not known", { got: "9.8", remedy: "Known: 9.7." });
  expect(formatValidationProblem(problem)).toBe("spec.version: not known; got 9.8. Known: 9.7.");
});

test.each([
  [["spec", "pod", "env", 0, "name"], "spec.pod.env[0].name"],
  [["spec", "pod", "labels", "porpoise.dev/role"], "spec.pod.labels[porpoise.dev/role]"],
  [["spec", "config", "loose-offline-mode"], "spec.config.loose-offline-mode"],
])("formats the path %j as %s", (path, text) => expect(formatFieldPath(path)).toBe(text));

test("a denial lists all errors and no warnings", () => {
  const remedy = "Remove it.";
  expect(
    formatAdmissionDenial([
      rejectField(["a"], "bad", { got: "", remedy }),
      createAdvice([], "think"),
      rejectField([], "worse", { remedy }),
    ]),
  ).toBe('a: bad; got "". Remove it.\nworse. Remove it.');
  expect(formatAdmissionDenial([createAdvice([], "think")])).toBeUndefined();
});

test("returns at most 20 warnings and counts the rest", () => {
  const lines = formatAdmissionWarnings(
    Array.from({ length: 30 }, (_, i) => createPlanEntry([], `restart ${i}`)),
  );
  expect(lines).toHaveLength(20);
  expect(lines.at(-1)).toBe("plan: and 11 more");
});

test("wraps a long warning without losing its end", () => {
  const text = `exchange: ${"what was written to shop since its restore ".repeat(4)}is lost`;
  const lines = formatAdmissionWarnings([createPlanEntry([], text)]);
  expect(lines.map((line) => line.replace(/^… /, "")).join(" ")).toBe(`plan: ${text}`);
  expect(lines.every((line) => line.length <= 120)).toBe(true);
  expect(lines.at(-1)).toMatch(/^… .*is lost$/);
});

test("warnings stay within the Kubernetes limit of 4,096 characters in total", () => {
  for (const text of ["word ".repeat(200), "x".repeat(2_000)]) {
    const lines = formatAdmissionWarnings(
      Array.from({ length: 30 }, (_, i) => createPlanEntry([], `${i} ${text}`)),
    );
    expect(lines.join("").length).toBeLessThan(4_096);
    expect(lines.every((line) => line.length <= 120)).toBe(true);
    expect(lines.at(-1)).toMatch(/^plan: and \d+ more$/);
  }
});

test("shortens a long or multi-line value to one line", () => {
  const { message } = rejectField([], "no", { got: `a\nb${"x".repeat(100)}`, remedy: "Go." });
  expect(message).toMatch(/^no; got a bx{60}…\. Go\.$/);
});
