/** Looks in a running server for what a newer series no longer has. */
import { describeAffected, listIncompatibilities } from "../../api/mysql/gone";
import type { UpgradeFinding } from "../../api/wire/upgradeCheck";
import type { Session } from "./session";

/** What the upgrade to another series asks of the member. */
export interface GonePort {
  /** @throws the server's error; Error where no mysqld runs */
  gone(series: string): Promise<readonly UpgradeFinding[]>;
}

/** Tens of thousands of tables and programs are read. */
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
