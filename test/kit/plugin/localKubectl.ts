/** Makes `kubectl exec` run the plugin's MySQL client on this machine, against a local mysqld. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { POD_PATHS } from "../../../api/wire/paths";
import { resolveMysqlClientCommands } from "../dumps/clients";
import { TEST_MYSQL_ACCOUNTS } from "../process/instance";

/**
 * Writes `kubectl` and `mysql` to `directory`, which the caller puts first on the PATH. While the file `filter`
 * exists there, the input passes through that shell script, which can simulate a lost connection.
 */
export async function writeLocalKubectl(directory: string, socket: string): Promise<void> {
  mkdirSync(join(directory, "root"), { recursive: true });
  for (const key of ["username", "password"] as const)
    writeFileSync(join(directory, "root", key), TEST_MYSQL_ACCOUNTS.root[key]);
  const scripts = {
    mysql: `exec ${(await resolveMysqlClientCommands()).mysql.join(" ")} "$@"`,
    kubectl: [
      'while [ "$1" != -- ]; do shift; done; shift',
      `set -- "\${@//'${POD_PATHS.mysqlSocket}'/${socket}}"`,
      `set -- "\${@//'${POD_PATHS.secrets}'/${directory}}"`,
      `if [ -e ${directory}/filter ]; then exec "$@" < <(bash ${directory}/filter 2>/dev/null); fi`,
      'exec "$@"',
    ].join("\n"),
  };
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(directory, name), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
}
