/** Formats values in Grafana's units. */
import type { GrafanaUnit } from "../../../../capabilities/monitoring/dashboards/panel";

const formatRounded = (value: number): string =>
  Math.abs(value) >= 100 || Number.isInteger(value)
    ? String(Math.round(value))
    : String(Number(value.toPrecision(3)));

/** Uses the largest unit in which the value is at least 1. */
function formatScaled(value: number, base: number, names: readonly string[]): string {
  let [rest, at] = [value, 0];
  while (Math.abs(rest) >= base && at < names.length - 1) [rest, at] = [rest / base, at + 1];
  return `${formatRounded(rest)}${names[at] ?? ""}`;
}

const TIME_UNITS: readonly (readonly [seconds: number, name: string])[] = [
  [86_400 * 7, "week"],
  [86_400, "day"],
  [3_600, "hour"],
  [60, "min"],
  [1, "s"],
  [0.001, "ms"],
  [0.000_001, "µs"],
];

function formatDuration(seconds: number): string {
  const [size, name] = TIME_UNITS.find(([one]) => Math.abs(seconds) >= one) ?? [1, "s"];
  const count = formatRounded(seconds / size);
  return `${count} ${name}${/^(week|day|hour)$/.test(name) && count !== "1" ? "s" : ""}`;
}

/** Relative times are measured from `nowMs`. */
export function formatGrafanaValue(value: number, unit: GrafanaUnit, nowMs: number): string {
  switch (unit) {
    case "s":
      return formatDuration(value);
    case "ms":
      return formatDuration(value / 1_000);
    case "bytes":
      return formatScaled(value, 1_024, [" B", " KiB", " MiB", " GiB", " TiB"]);
    case "Bps":
      return formatScaled(value, 1_000, [" B/s", " kB/s", " MB/s", " GB/s"]);
    case "percentunit":
      return `${Number((value * 100).toPrecision(4))} %`;
    case "ops":
      return `${formatScaled(value, 1_000, ["", "K", "M"])} ops/s`;
    case "dateTimeFromNow":
      return `${formatDuration((nowMs - value) / 1_000)} ago`;
    case "none":
      return formatRounded(value);
    case "short":
      return formatScaled(value, 1_000, ["", " K", " Mil", " Bil"]);
  }
}
