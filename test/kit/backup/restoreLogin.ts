/** Creates the account for database restore Jobs, as the controller would. */
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { DesiredDatabase } from "../../../api/wire/users";
import { hashMysqlPassword } from "../../../api/mysql/passwordHash";
import { buildRestoreUserGrants } from "../../../capabilities/backup/restores/loginGrants";
import type { LoopbackCluster } from "../process/cluster";
import { TESTED_MYSQL_SERIES } from "../process/mysqlPackage";
import { waitUntil } from "../waits";
import { buildTestUser } from "../desiredUser";

const LOGIN = { username: "restore-1", password: "Restore-1" };

/** Waits until the account and the databases exist. Returns the directory that the Jobs mount. */
export async function declareRestoreAccount(
  cluster: LoopbackCluster,
  port: number,
  databases: readonly DesiredDatabase[] = [],
): Promise<string> {
  const folder = join(cluster.directory, "login");
  mkdirSync(folder);
  const secret = { ...LOGIN, host: "127.0.0.1", port: String(port) };
  for (const [key, value] of Object.entries(secret)) writeFileSync(join(folder, key), value);
  copyFileSync(join(cluster.directory, "agent-tls/ca.crt"), join(folder, "ca.crt"));
  const user = buildTestUser(LOGIN.username, {
    hashes: [hashMysqlPassword(LOGIN.password)],
    require: "ssl",
    grants: buildRestoreUserGrants(TESTED_MYSQL_SERIES),
  });
  const { clusterId } = cluster.intent;
  const desired = { clusterId, revision: "1", users: [user], databases };
  await waitUntil(
    "the account",
    async () => {
      const primary = await cluster.waitForPrimary({ limitMs: 300_000 });
      const report = JSON.parse((await primary.requestAgent("GET", "/v1/accounts")).body) as AccountsReport;
      if (report.revision === undefined) await primary.requestAgent("PUT", "/v1/accounts", desired);
      const all = [...report.users, ...report.databases];
      const reason = all.find((one) => one.why !== undefined)?.why;
      if (reason !== undefined) throw new Error(reason);
      return all.length > databases.length && all.every(({ state }) => state === "applied");
    },
    120_000,
  );
  return folder;
}
