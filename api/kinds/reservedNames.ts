/**
 * Accounts and databases that belong to MySQL or to Porpoise. With the grants or the password of such an
 * account changed an agent could not fence (I5); whoever writes in such a database gives himself all rights.
 * Pure.
 */

/** The account with which replica clusters and clones read a cluster. */
export const LINK_USERNAME = "porpoise_link";

/** A role is an account, too. */
export const isReservedAccount = (name: string): boolean => /^(root$|mysql\.|porpoise)/i.test(name);

export const isReservedDatabase = (name: string): boolean =>
  /^(mysql$|sys$|information_schema$|performance_schema$|porpoise)/i.test(name);

/**
 * Reserved for what may come. A cluster that has it from 23bafbb goes on with it: nobody gains
 * anything.
 */
export const isHarmless = (name: string): boolean => /^(root$|porpoise(?!(_repl|_link)?$))/i.test(name);
