/** Makes a replica diverge. */
import { resourceNames } from "../../../api/kinds/names";
import { kubectl } from "../../../sandbox/kube";

/** Uses the agent's account, the only one that can turn off `super_read_only`. */
export async function writeErrantTransaction(namespace: string, replica: string): Promise<void> {
  const secret = "/etc/porpoise/secrets/system";
  // Write a single transaction, because only the first errant transaction is reported.
  const sql = "SET GLOBAL super_read_only=OFF; CREATE TABLE app.strange AS SELECT 'by hand' AS word";
  const line = `MYSQL_PWD=$(cat ${secret}/password) mysql -S /run/mysqld/mysqld.sock -u $(cat ${secret}/username) -e "${sql}"`;
  await kubectl(["-n", namespace, "exec", resourceNames.pod(replica), "-c", "mysql", "--", "sh", "-c", line]);
}
