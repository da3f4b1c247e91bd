/** Checks a running server for uses of features that a newer MySQL series has removed. */
import {
  describeIncompatibleObjects,
  listUpgradeIncompatibilities,
} from "../../../api/mysql/removedFeatures";
import type { UpgradeFinding } from "../../../api/wire/upgradeCheck";
import type { MysqlSession } from "../connections/session";

export interface UpgradeChecker {
  /** @throws the server's error; Error if mysqld is not running */
  checkUpgrade(series: string): Promise<readonly UpgradeFinding[]>;
}

/** A query may scan tens of thousands of tables and stored programs. */
const QUERY_TIMEOUT_MS = 10_000;

/** @throws the server's error */
export async function findUpgradeIncompatibilities(
  session: Pick<MysqlSession, "query">,
  series: string,
): Promise<UpgradeFinding[]> {
  const [server] = await session.query("SELECT VERSION() version", QUERY_TIMEOUT_MS);
  const rules = listUpgradeIncompatibilities(String(server?.["version"])).filter(
    (rule) => rule.series === series,
  );
  const findings: UpgradeFinding[] = [];
  for (const rule of rules) {
    const message = describeIncompatibleObjects(rule, await session.query(rule.sql, QUERY_TIMEOUT_MS));
    if (message !== undefined)
      findings.push({ message, unlessOption: rule.unlessOption, isHeuristic: rule.isHeuristic });
  }
  return findings;
}
