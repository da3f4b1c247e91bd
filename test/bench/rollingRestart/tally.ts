/** Adds up the lines that the pools print: `ok ADDRESS COUNT LONGEST_GAP_MS` and `error ADDRESS CODE TEXT`. */
import { computePercentiles } from "../../kit/command/percentiles";

export interface PoolTotals {
  succeeded: number;
  /** The longest time between two successful requests. */
  gapMs: number;
  readonly errorCodes: string[];
}

/** The results of one restart or switchover, by driver and address. */
export class MaintenanceTally {
  readonly pools = new Map<string, PoolTotals>();

  constructor(readonly step: "warm-up" | "restart" | "switchover") {}

  addLine(driver: string, line: string): void {
    const [kind, address, value = "", gapMs] = line.split(" ");
    if (kind !== "ok" && kind !== "error") return;
    const name = `${driver} ${address}`;
    const totals = this.pools.get(name) ?? { succeeded: 0, gapMs: 0, errorCodes: [] };
    this.pools.set(name, totals);
    if (kind === "error") return void totals.errorCodes.push(value);
    totals.succeeded += Number(value);
    totals.gapMs = Math.max(totals.gapMs, Number(gapMs));
  }

  describeErrors(): string {
    const failed = [...this.pools].filter(([, { errorCodes }]) => errorCodes.length > 0);
    return failed.map(([name, { errorCodes }]) => `${name} ${errorCodes.length}`).join(", ") || "no errors";
  }
}

/** Returns a Markdown table with one row per pool. */
export function formatMaintenanceTable(tallies: readonly MaintenanceTally[]): string {
  const names = [...new Set(tallies.flatMap(({ pools }) => [...pools.keys()]))].sort();
  const rows = names.map((name) => {
    const select = (wanted: MaintenanceTally["step"]): PoolTotals[] =>
      tallies.filter(({ step }) => step === wanted).flatMap(({ pools }) => pools.get(name) ?? []);
    const [restarts, switchovers] = [select("restart"), select("switchover")];
    const all = [...restarts, ...switchovers];
    const codes = all.flatMap(({ errorCodes }) => errorCodes);
    const gaps = computePercentiles(switchovers.map(({ gapMs }) => gapMs));
    return [
      name,
      all.reduce((sum, { succeeded }) => sum + succeeded, codes.length),
      codes.length,
      switchovers.flatMap(({ errorCodes }) => errorCodes).length,
      `${gaps?.p50} / ${gaps?.max}`,
      [...new Set(codes)].map((code) => `${code}: ${codes.filter((one) => one === code).length}`).join(", "),
    ];
  });
  const header = ["Pool", "Requests", "Errors", "In switchovers", "Gap in ms (median / max)", "Codes"];
  return [header, header.map(() => "---"), ...rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
}
