/** Parses enough of the Prometheus text format to sum counters. */

type Labels = Readonly<Record<string, string>>;

/** Sums the samples of a metric whose labels match the predicate. */
export function sumMetricSamples(
  text: string,
  metric: string,
  matchesLabels: (labels: Labels) => boolean,
): number {
  let sum = 0;
  for (const line of text.split("\n")) {
    const match = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/.exec(line);
    if (!match || match[1] !== metric) continue;
    if (matchesLabels(parseLabels(match[2] ?? ""))) sum += Number(match[3]);
  }
  return sum;
}

function parseLabels(text: string): Labels {
  const pairs = [...text.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)];
  return Object.fromEntries(pairs.map(([, key = "", value = ""]) => [key, value]));
}
