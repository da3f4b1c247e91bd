/** Reads the credentials of a cluster's application account. */
import { names } from "../../api/kinds/names";
import { readSecret, type ClusterRef } from "../cluster/read";
import type { Access } from "./member";

export { connectTo, type Access } from "./member";

export async function appAccess(ref: ClusterRef): Promise<Access> {
  const secret = await readSecret(ref.namespace, names.appSecret(ref.name));
  const { username = "", password = "", database = "" } = secret;
  // A user-provided Secret does not contain the CA certificate.
  const { "ca.crt": ca = "" } =
    "ca.crt" in secret ? secret : await readSecret(ref.namespace, names.tlsSecret(ref.name));
  return { user: username, password, database, ca };
}
