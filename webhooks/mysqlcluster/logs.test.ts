import { expect, test } from "vitest";
import { formatProblem } from "../../api/kinds/problem";
import { printedLogs } from "../../api/plan/logs";
import { configOf } from "../../api/plan/effectiveOptions";
import { adviseLogs, validateLogs } from "./logs";
import { shop } from "./sample";

test.each([
  [
    { logs: { slow: {} }, config: { long_query_time: 2 } },
    "long_query_time: is already controlled by spec.logs; got 2. Remove one of the two.",
  ],
  [
    { logs: { audit: true }, config: { "log-output": "TABLE" } },
    "log-output: is already controlled by spec.logs; got TABLE. Remove one of the two.",
  ],
])("rejects an option that spec.logs also sets: %j", (spec, says) =>
  expect(validateLogs({ next: shop(spec), facts: {} }).map(formatProblem)).toEqual([`spec.config.${says}`]),
);

test("accepts log options that spec.logs does not set", () => {
  const specs = [{ logs: { slow: { enabled: false } } }, { logs: { general: true } }, {}];
  const config = { slow_query_log: true, long_query_time: 2 };
  expect(specs.flatMap((spec) => validateLogs({ next: shop({ ...spec, config }), facts: {} }))).toEqual([]);
});

test("warns about overhead and sensitive values only when spec.logs changes", () => {
  const next = shop({ logs: { slow: {}, general: true, values: true } });
  expect(adviseLogs({ next, facts: {} }).map(formatProblem)).toEqual([
    "advice: the general and audit logs write every statement to the data volume. Measure the overhead.",
    "advice: logged statements include literal values, which anyone who can read the pod logs will see.",
  ]);
  expect(adviseLogs({ next, previous: next, facts: {} })).toEqual([]);
});

test("derives MySQL options and agent settings from spec.logs", () => {
  const logs = { slow: { over: "500ms" }, audit: true };
  expect(configOf({ logs })).toEqual({ slow_query_log: true, long_query_time: 0.5, general_log: true });
  expect(printedLogs({ logs })).toEqual({ slow: true, audit: true, json: true });
  expect(printedLogs({ logs: { slow: {}, format: "text" } })).toEqual({ slow: true });
  expect(printedLogs({ logs: { error: true } })).toBeUndefined();
  expect(printedLogs({ logs: { error: false } })).toEqual({ errorsOff: true });
});
