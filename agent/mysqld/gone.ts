/** Checks a running server for uses of features that a newer MySQL series has removed. */
import { describeAffected, listIncompatibilities } from "../../api/mysql/gone";
import type { UpgradeFinding } from "../../api/wire/upgradeCheck";
import type { Session } from "./session";

export interface GonePort {
  /** @throws the server's error; Error if mysqld is not running */
  gone(series: string): Promise<readonly UpgradeFinding[]>;
}

/** A query may scan tens of thousands of tables and stored programs. */
const LIMIT_MS = 10_000;

/** @throws the server's error */
export async function lookForGone(
  session: Pick<Session, "query">,
  series: string,
): Promise<UpgradeFinding[]> {
  const [server] = await session.query("SELECT VERSION() version", LIMIT_MS);
  const rules = listIncompatibilities(String(server?.["version"])).filter((rule) => rule.series === series);
  const findings: UpgradeFinding[] = [];
  for (const rule of rules) {
    const message = describeAffected(rule, await session.query(rule.sql, LIMIT_MS));
    if (message !== undefined) findings.push({ message, unlessOption: rule.unlessOption });
  }
  return findings;
}
