import { createHash } from "node:crypto";

/**
 * Lets an agent tell whether its mounted Secret is the one that the controller has read. It is fast to guess from,
 * so it must never be stored or logged.
 */
export const computeLoginFingerprint = ({
  username,
  password,
  database = "",
}: {
  readonly username: string;
  readonly password: string;
  readonly database?: string;
}): string =>
  createHash("sha256")
    .update(JSON.stringify([username.trim(), password, database.trim()]))
    .digest("base64url");
