import { expect, test } from "vitest";
import type { GrafanaUnit } from "../../../../capabilities/monitoring/dashboards/panel";
import { formatGrafanaValue } from "./units";

test.each<[number, GrafanaUnit, string]>([
  [0, "s", "0 s"],
  [0.0123, "s", "12.3 ms"],
  [5_400, "s", "1.5 hours"],
  [86_400, "s", "1 day"],
  [3 * 2 ** 30, "bytes", "3 GiB"],
  [12_345, "Bps", "12.3 kB/s"],
  [0.9995, "percentunit", "99.95 %"],
  [1_234, "ops", "1.23K ops/s"],
  [1_000_000 - 60_000, "dateTimeFromNow", "1 min ago"],
  [1_234_567, "short", "1.23 Mil"],
])("formats %s in Grafana unit %s as %s", (value, unit, text) =>
  expect(formatGrafanaValue(value, unit, 1_000_000)).toBe(text),
);
