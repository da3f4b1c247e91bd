/**
 * Accounts and databases that belong to MySQL or Porpoise. Changing the grants or password of such an account
 * could prevent an agent from fencing (I5), and write access to such a database allows privilege escalation.
 * Pure.
 */

/** The account with which replica clusters and clones read a cluster. */
export const LINK_USERNAME = "porpoise_link";

/** This also applies to roles, which MySQL treats as accounts. */
export const isReservedAccount = (name: string): boolean => /^(root$|mysql\.|porpoise)/i.test(name);

export const isReservedDatabase = (name: string): boolean =>
  /^(mysql$|sys$|information_schema$|performance_schema$|porpoise)/i.test(name);

/**
 * Returns true for names that are reserved only as a precaution. They give no extra access, so a cluster that
 * has used one since 0.1.0 may keep it.
 */
export const isHarmlessReservedName = (name: string): boolean =>
  /^(root$|porpoise(?!(_repl|_link)?$))/i.test(name);
