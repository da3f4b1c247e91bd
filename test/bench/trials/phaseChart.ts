/**
 * Draws a stacked bar for each scenario. Its segments are the mean phase durations, which add up to the mean
 * outage.
 */
import { OUTAGE_PHASES, type OutagePhase, type OutagePhaseDurations } from "./phases";
import { renderSvgBar, renderSvgDocument, renderSvgShape, renderSvgText } from "../../kit/command/svg";

export interface ScenarioPhaseDurations {
  readonly scenario: string;
  readonly durationsByTrial: readonly OutagePhaseDurations[];
}

/**
 * Colours run from grey (before the election) through the agents' phases to blue and green (client
 * reconnection).
 */
const COLOURS: Readonly<Record<OutagePhase, string>> = {
  detection: "#9e9e9e",
  votes: "#f6c344",
  drain: "#e8853a",
  followers: "#d65a4a",
  barrier: "#a83279",
  opening: "#6a3d9a",
  publication: "#3d6fb6",
  "kube-proxy": "#41a0d8",
  login: "#64c2b4",
  commit: "#9ad27c",
};

const WIDTH = 900;
const LEFT = 190;
const RIGHT = 70;
const TOP = 72;
const ROW_HEIGHT = 30;

/** Returns the mean duration of each phase, in order. A phase that is missing from a trial counts as 0. */
export function computeMeanPhaseDurations(splits: readonly OutagePhaseDurations[]): [OutagePhase, number][] {
  const mean = (phase: OutagePhase): number =>
    splits.reduce((sum, split) => sum + (split[phase] ?? 0), 0) / Math.max(splits.length, 1);
  return OUTAGE_PHASES.map((phase): [OutagePhase, number] => [phase, Math.round(mean(phase) * 10) / 10]);
}

/** Returns the chart as SVG, omitting scenarios without measurements. */
export function renderPhaseChart(title: string, stacks: readonly ScenarioPhaseDurations[]): string {
  const rows = stacks
    .filter(({ durationsByTrial }) => durationsByTrial.length > 0)
    .map(({ scenario, durationsByTrial }) => {
      const pieces = computeMeanPhaseDurations(durationsByTrial);
      return { row: scenario, pieces, total: pieces.reduce((sum, [, ms]) => sum + ms, 0) };
    });
  const maxTotalMs = Math.max(1, ...rows.map(({ total }) => total));
  const scale = (ms: number): number => (ms / maxTotalMs) * (WIDTH - LEFT - RIGHT);
  const content = rows.flatMap(({ row, pieces, total }, i) => {
    const y = TOP + i * ROW_HEIGHT;
    let x = LEFT;
    const bars = pieces.flatMap(([phase, ms]) => {
      if (ms <= 0) return [];
      const one = renderSvgBar(`${phase}: ${ms} ms`, {
        x,
        y,
        width: scale(ms),
        height: ROW_HEIGHT - 10,
        fill: COLOURS[phase],
      });
      x += scale(ms);
      return [one];
    });
    const middle = y + ROW_HEIGHT / 2;
    return [
      renderSvgText(row, { x: LEFT - 8, y: middle, "text-anchor": "end" }),
      ...bars,
      renderSvgText(`${Math.round(total)} ms`, { x: x + 6, y: middle }),
    ];
  });
  const head = renderSvgText(title, { x: 20, y: 20, "font-weight": "bold", "font-size": 14 });
  return renderSvgDocument(WIDTH, TOP + rows.length * ROW_HEIGHT + 10, [head, ...renderLegend(), ...content]);
}

function renderLegend(): string[] {
  return OUTAGE_PHASES.flatMap((phase, i) => {
    const x = 20 + i * 87;
    return [
      renderSvgShape("rect", { x, y: 36, width: 10, height: 10, fill: COLOURS[phase] }),
      renderSvgText(phase, { x: x + 14, y: 45, "font-size": 11 }),
    ];
  });
}
