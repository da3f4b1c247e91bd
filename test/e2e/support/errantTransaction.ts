/** Makes a replica diverge. */
import { resourceNames } from "../../../api/kinds/names";
import { kubectl } from "../../../sandbox/kube";

/** Writes a single transaction, because only the first errant transaction is reported. */
export const writeErrantTransaction = (namespace: string, replica: string): Promise<void> =>
  writeToReplica(namespace, replica, "CREATE TABLE app.strange AS SELECT 'by hand' AS word");

/** Uses the agent's account, the only one that can turn off `super_read_only`. */
export async function writeToReplica(namespace: string, replica: string, statements: string): Promise<void> {
  const secret = "/etc/porpoise/secrets/system";
  const sql = `SET GLOBAL super_read_only=OFF; ${statements}`;
  const line = `MYSQL_PWD=$(cat ${secret}/password) mysql -S /run/mysqld/mysqld.sock -u $(cat ${secret}/username) -e "${sql}"`;
  await kubectl(["-n", namespace, "exec", resourceNames.pod(replica), "-c", "mysql", "--", "sh", "-c", line]);
}
