/** Speeds up the shipped rules, so that a drill takes a minute instead of half an hour. */
import { parseDurationMs } from "../../api/kinds/duration";
import type { PrometheusRuleGroup } from "../../capabilities/monitoring/rules/groups";

export const SHORTENING_FACTOR = 20;
export const SCRAPE_INTERVAL_SECONDS = 4;
/** A range needs at least two samples. */
const MIN_RANGE_MS = 2.5 * SCRAPE_INTERVAL_SECONDS * 1_000;
/** A drill waits for its alerts to clear, including those that look back over a whole day. */
const MAX_RANGE_MS = 60_000;
/** Crashes cannot be sped up, and four of them must fit into the range of this metric. */
export const CRASH_RANGE = { metric: "porpoise_mysqld_last_exit_timestamp_seconds", ms: 180_000 };

const shortenMs = (duration: string): number => parseDurationMs(duration) / SHORTENING_FACTOR;

const shortenRanges = (expr: string): string =>
  expr.replace(/(\w*)\[(\d+[smhd])\]/g, (_, metric: string, range: string) => {
    const boundedMs = Math.min(MAX_RANGE_MS, Math.max(MIN_RANGE_MS, shortenMs(range)));
    return `${metric}[${metric === CRASH_RANGE.metric ? CRASH_RANGE.ms : boundedMs}ms]`;
  });

/** Divides every `for` period and range by the same factor. Thresholds stay as they are. */
export const shortenRules = (groups: readonly PrometheusRuleGroup[]): readonly PrometheusRuleGroup[] =>
  groups.map(({ name, rules }) => ({
    name,
    rules: rules.map((rule) => ({
      ...rule,
      expr: shortenRanges(rule.expr),
      ...("for" in rule && { for: `${shortenMs(rule.for)}ms` }),
    })),
  }));
