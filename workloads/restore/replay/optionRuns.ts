/** Divides a replay wherever the source's data options changed (ADR 106). Pure. */
import { isDeepStrictEqual } from "node:util";
import type { DataOptions } from "../../../api/mysql/dataOptions";
import type { ArchiveSegment } from "../../../api/wire/archive";
import { getBackupDataOptions } from "../../repository/catalog/options";
import type { PointInTimeRecoveryPlan } from "./plan";

export interface OptionRun {
  readonly options: DataOptions;
  readonly segments: ArchiveSegment[];
}

/**
 * A segment without a record keeps the options that precede it.
 * @param assumed the target cluster's options, which stand in if the backup has no record
 */
export function splitIntoOptionRuns(
  { base: { manifest }, segments }: Pick<PointInTimeRecoveryPlan, "base" | "segments">,
  assumed: DataOptions | undefined,
): OptionRun[] {
  const runs: OptionRun[] = [];
  let { dataOptions } = manifest;
  for (const segment of segments) {
    dataOptions = segment.dataOptions ?? dataOptions;
    const options = getBackupDataOptions({ options: manifest.options, dataOptions }, assumed);
    const last = runs.at(-1);
    if (last && isDeepStrictEqual(last.options, options)) last.segments.push(segment);
    else runs.push({ options, segments: [segment] });
  }
  return runs;
}
