/** Summarises the agents' logs for each failed end-to-end test, because CI keeps only its own log. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { digest } from "./digest";
import { CHECKOUT } from "../lib/directories";

/** Each failed test leaves a folder here (test/e2e/evidence.ts). The next run deletes them. */
const EVIDENCE = join(CHECKOUT, "out", "e2e-failure");
/** Enough lines to show a failed switchover and what preceded it. */
const LINES = 40;

export function lastWords(): readonly string[] {
  if (!existsSync(EVIDENCE)) return [];
  return readdirSync(EVIDENCE).map((test) => {
    const folder = join(EVIDENCE, test);
    const logs = readdirSync(folder)
      .filter((file) => file.endsWith(".log"))
      .map((file) => ({ pod: basename(file, ".log"), text: readFileSync(join(folder, file), "utf8") }));
    return [`agent logs of ${test}`, ...digest(logs, LINES)].join("\n      ");
  });
}
