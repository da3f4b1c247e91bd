/** Reads the credentials of a cluster's application account. */
import { resourceNames } from "../../../api/kinds/names";
import { readSecret, type ClusterRef } from "../cluster/read";
import type { ApplicationCredentials } from "./member";

export { connectWithCredentials, type ApplicationCredentials } from "./member";

export async function readApplicationCredentials(ref: ClusterRef): Promise<ApplicationCredentials> {
  const secret = await readSecret(ref.namespace, resourceNames.appSecret(ref.name));
  const { username = "", password = "", database = "" } = secret;
  // A user-provided Secret does not contain the CA certificate.
  const { "ca.crt": ca = "" } =
    "ca.crt" in secret ? secret : await readSecret(ref.namespace, resourceNames.tlsSecret(ref.name));
  return { user: username, password, database, ca };
}
