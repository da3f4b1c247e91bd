/** Declares an account and a database for a drill, and checks logins. */
import { connectWithCredentials, readApplicationCredentials } from "../kit/clients/access";
import { readCluster, readInstancePods, readSecret, type ClusterRef } from "../kit/cluster/read";
import { buildResource, runWaitingKubectl } from "./backups";
import type { DrillContext } from "./context";

const ACCESS_DENIED = 1045;

export const declareAccount = (drill: DrillContext, namespace = drill.namespace): Promise<string> =>
  drill.apply(
    buildResource("MySQLDatabase", { name: "orders", namespace }),
    buildResource("MySQLUser", { name: "orders", namespace }, { deletionPolicy: "retain" }),
  );

/** Waits until every declared account and database is ready, and returns the password of one MySQLUser. */
export async function waitForPassword(namespace: string, resource = "orders"): Promise<string> {
  await runWaitingKubectl(namespace, "wait", "mysqlusers,mysqldatabases", "--all", "--for=condition=Ready");
  return (await readSecret(namespace, `${resource}-mysql`))["password"] ?? "";
}

/** @throws Error if the login on the primary fails for another reason than the password. */
export async function canLogIn(ref: ClusterRef, password: string, user = "orders"): Promise<boolean> {
  const primary = (await readCluster(ref))?.status?.primary;
  const pod = (await readInstancePods(ref)).find(({ instance }) => instance === primary);
  const credentials = { ...(await readApplicationCredentials(ref)), user, password, database: "" };
  try {
    (await connectWithCredentials(credentials, pod?.ip ?? "", 10_000)).destroy();
    return true;
  } catch (error) {
    if ((error as { errno?: number }).errno === ACCESS_DENIED) return false;
    throw error;
  }
}
