/** Keeps each drill's result in out/drills/<id>/, so that an interrupted run can resume. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TEST_OUTPUT_DIRECTORY } from "../kit/command/result";

export interface DrillResult {
  readonly passed: boolean;
  readonly seconds: number;
  /** The time from the start of a stage until each of its alerts was delivered, with the shortened rules. */
  readonly alertedAfterSeconds: Readonly<Record<string, number>>;
  readonly error?: string;
}

const RESULTS_DIRECTORY = join(TEST_OUTPUT_DIRECTORY, "drills");

export const getDrillDirectory = (id: string): string => join(RESULTS_DIRECTORY, id);
const getResultPath = (id: string): string => join(getDrillDirectory(id), "result.json");

export const saveDrillResult = (id: string, result: DrillResult): void =>
  writeFileSync(getResultPath(id), `${JSON.stringify(result)}\n`);

export const hasDrillPassed = (id: string): boolean =>
  existsSync(getResultPath(id)) &&
  (JSON.parse(readFileSync(getResultPath(id), "utf8")) as DrillResult).passed;

export const removeDrillResults = (): void => rmSync(RESULTS_DIRECTORY, { recursive: true, force: true });
