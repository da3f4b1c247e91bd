/** Gives the application and root Secrets to a loopback cluster, and logs in with them. */
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "./cluster";
import { getAgentLogin } from "./podSetup";
import { openConnection } from "./query";

/** Acts as the kubelet. */
export async function mountLoginSecrets(
  { directory }: LoopbackCluster,
  readSecret: (name: string, key: string) => string,
): Promise<void> {
  for (const secret of ["app", "root"])
    for (const key of ["username", "password"]) {
      const path = join(directory, "secrets", secret, key);
      await writeFile(`${path}.new`, readSecret(`shop-${secret}`, key));
      await rename(`${path}.new`, path);
    }
}

/** Root can log in only through the socket. */
export async function acceptsLogin(
  { host, directory }: LoopbackInstance,
  user: string,
  password: string,
): Promise<boolean> {
  const target =
    user === "root"
      ? getAgentLogin(directory)
      : { host, port: LOOPBACK_PORTS.mysql, ssl: { rejectUnauthorized: false } };
  const connection = await openConnection({ ...target, user, password }).catch(() => undefined);
  if (!connection) return false;
  // A withdrawal is enforced on the first statement.
  const isOpen = await connection.query("DO 1").then(Boolean, () => false);
  connection.destroy();
  return isOpen;
}
