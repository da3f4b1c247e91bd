/** Extracts the commands of an alert's section in docs/runbooks.md. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";

export type RunbookPart = "Diagnosis" | "Remedy";

/** Returns each inline `kubectl …` command of the part. @throws Error if the alert has no such part. */
export function readRunbookCommands(alert: string, part: RunbookPart): readonly string[] {
  const text = readFileSync(join(CHECKOUT_ROOT, "docs/runbooks.md"), "utf8")
    .split(/^#+ /m)
    .find((section) => section.startsWith(`${alert}\n`))
    ?.split(/^- /m)
    .find((item) => item.startsWith(`**${part}:**`));
  if (text === undefined) throw new Error(`docs/runbooks.md has no ${part} for ${alert}`);
  return [...text.matchAll(/`(kubectl\s[^`]+)`/g)].map(([, command = ""]) => command.replace(/\n\s*/g, " "));
}

export interface RunbookSubject {
  readonly cluster: string;
  readonly member?: string;
}

/** Replaces the example names, as the page tells its reader to. */
export const substituteRunbookNames = (command: string, { cluster, member }: RunbookSubject): string =>
  command.replace(/\bshop(-1)?\b/g, (name) => (name === "shop" ? cluster : (member ?? `${cluster}-0`)));
