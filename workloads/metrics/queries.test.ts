import { expect, test } from "vitest";
import { formatMetricFamilies } from "./exposition";
import { convertRowsToMetrics, parseCustomQueries } from "./queries";

const ORDERS = `
shop_orders:
  query: "SELECT status, COUNT(*) AS open, MAX(at) AS last FROM app.orders GROUP BY status;"
  metrics:
    - status: { usage: LABEL }
    - open: { usage: GAUGE, description: Orders by status }
    - last: { usage: COUNTER }
    - more: { usage: DISCARD }
`;

test("converts rows to metrics with the cluster's labels and their own label columns", () => {
  const [query] = parseCustomQueries("queries.yaml", ORDERS);
  if (!query) throw new Error("no query");
  expect(query.sql).not.toMatch(/;$/);
  const rows = [
    { status: "new", open: "12", last: new Date(5_000), more: 1 },
    { status: null, open: null, last: "never", more: 1 },
  ];
  expect(formatMetricFamilies(convertRowsToMetrics(query, rows, { cluster: "shop" })))
    .toBe(`# HELP shop_orders_open Orders by status
# TYPE shop_orders_open gauge
shop_orders_open{cluster="shop",status="new"} 12
# TYPE shop_orders_last counter
shop_orders_last{cluster="shop",status="new"} 5
`);
});

test("an empty file defines no queries", () =>
  expect(parseCustomQueries("empty.yaml", "# later\n")).toEqual([]));

test.each([
  ["invalid YAML", "a: [", /^q: is not valid YAML; .*\. Correct it\.$/],
  ["a list", "- a", "q: must be a map of queries by name; got a list. See monitoring.md."],
  [
    "a name with a dash",
    "a-b: {}",
    'q.a-b: must be a valid metric name; got "a-b". Use letters, digits and _.',
  ],
  ["no SQL", "a: { metrics: [] }", "q.a.query: is missing; got nothing. Add a SELECT statement."],
  [
    "no columns",
    "a: { query: SELECT 1 }",
    "q.a.metrics: must be a list of columns; got nothing. Name each column.",
  ],
  [
    "an unknown usage",
    "a: { query: SELECT 1, metrics: [{ b: { usage: gauge } }] }",
    'q.a.metrics.b.usage: must be one of LABEL, GAUGE, COUNTER, DISCARD; got "gauge". Choose one.',
  ],
  [
    "a reserved label",
    "a: { query: SELECT 1, metrics: [{ role: { usage: LABEL } }] }",
    'q.a.metrics.role: is a reserved label; got "role". Rename the column with AS.',
  ],
])("reports the location of the error in a query file with %s", (_, text, message) =>
  expect(() => parseCustomQueries("q", text)).toThrow(message),
);

test("rejects rows that would produce duplicate series", () => {
  const [query] = parseCustomQueries("queries.yaml", ORDERS);
  const rows = [1, 2].map((open) => ({ status: "new", open }));
  expect(() => convertRowsToMetrics(query, rows, {})).toThrow("several rows have the same labels");
});
