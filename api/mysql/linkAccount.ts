/** The account with which replica clusters and clones read a cluster. */
import { createHmac } from "node:crypto";
import { LINK_USERNAME } from "../kinds/reservedNames";

interface Login {
  readonly username: string;
  readonly password: string;
}

/**
 * The password is a one-way function of the members' replication password. A key of its own in the Secret would
 * change the pod template, and so restart mysqld. Agents trim the password that they read.
 */
export const deriveLinkLogin = (replicationPassword: string): Login => ({
  username: LINK_USERNAME,
  password: createHmac("sha256", replicationPassword.trim())
    .update(LINK_USERNAME)
    .digest("base64url")
    .slice(0, 32),
});

/**
 * The key with which a cluster seals generated passwords for its replica clusters (docs/adr/0058). It cannot be
 * derived from the link account's password, which clones also receive.
 */
export function deriveLoginKey(replicationPassword: string): string | undefined {
  const password = replicationPassword.trim();
  return password === "" ? undefined : createHmac("sha256", password).update("login-key").digest("base64url");
}
