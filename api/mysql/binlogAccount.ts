/**
 * A declared account that may read the binary log does so through a streaming account, whose password only the
 * binlog gateway knows (docs/adr/0151). Pure.
 */
import { createHash, createHmac } from "node:crypto";

export const STREAM_PRIVILEGE = "REPLICATION SLAVE";

const MAX_USERNAME_CHARACTERS = 32;
const [PLAIN_PREFIX, HASHED_PREFIX] = ["porpoise:", "porpoise#"];

/** Nobody can choose a name that maps to another user's streaming account, so the hash keeps 138 bits. */
export function getStreamingUsername(user: string): string {
  if (PLAIN_PREFIX.length + user.length <= MAX_USERNAME_CHARACTERS) return PLAIN_PREFIX + user;
  const hash = createHash("sha256").update(user).digest("base64url");
  return (HASHED_PREFIX + hash).slice(0, MAX_USERNAME_CHARACTERS);
}

export const isStreamingUsername = (name: string): boolean =>
  name.startsWith(PLAIN_PREFIX) || name.startsWith(HASHED_PREFIX);

/**
 * Returns the user that a session belongs to, directly or through the gateway. A hash cannot be reversed, so a user
 * with a long name is found only among `candidates`.
 */
export function resolveSessionUser(sessionUser: string, candidates: readonly string[] = []): string {
  if (!isStreamingUsername(sessionUser) || candidates.includes(sessionUser)) return sessionUser;
  if (sessionUser.startsWith(PLAIN_PREFIX)) return sessionUser.slice(PLAIN_PREFIX.length);
  return candidates.find((user) => getStreamingUsername(user) === sessionUser) ?? sessionUser;
}

export const isSessionOfUser = (sessionUser: string, user: string): boolean =>
  resolveSessionUser(sessionUser, [user]) === user;

const RESOURCE_LIMITS = ["connections", "queriesPerHour", "updatesPerHour", "connectionsPerHour"] as const;
type ResourceLimit = (typeof RESOURCE_LIMITS)[number];

/** MySQL counts these for each account, so a streaming account would give its user a second allowance. */
export const listResourceLimits = (limits: Partial<Record<ResourceLimit, number>> = {}): ResourceLimit[] =>
  RESOURCE_LIMITS.filter((name) => (limits[name] ?? 0) > 0);

/** It cannot be derived from the link account's password, which replica clusters and clones receive. */
export const deriveStreamingPassword = (replicationPassword: string): string =>
  createHmac("sha256", replicationPassword.trim()).update("streaming").digest("base64url").slice(0, 32);
