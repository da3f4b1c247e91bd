/**
 * Delays the logins of one account from one address, with a statement in front of the user's `init_connect`.
 * Unlike an account lock this refuses nobody, changes no data and expires even if the agent dies. Pure.
 */
import { buildSetInitConnectPrefixSql } from "../../../mysqld/clients/heldLogins";

export interface LoginDelay {
  /** user@host, as USER() returns it. */
  readonly client: string;
  readonly kind: keyof typeof SLEEPS;
  /** Unix time. */
  readonly untilMs: number;
}

/** In init_connect, a single SLEEP() returns after at most five seconds (measured on 9.7.4). */
const SLEEPS = {
  /** Clients return one by one, and after the second that a killed dump thread can stay in the count. */
  stagger: "SLEEP(1.2 + 2 * RAND())",
  /** Longer than a primary waits for its voters before it steps down, and shorter than usual read timeouts. */
  throttle: "SLEEP(4) + SLEEP(4) + SLEEP(4) + SLEEP(2 * RAND())",
} as const;

const MARK = "porpoise delays logins";

/** Returns the statement that replaces all earlier delays. The first delay that matches a login applies. */
export function buildSetLoginDelaysSql(delays: readonly LoginDelay[]): string {
  const cases = delays.map(({ client, kind, untilMs }) => {
    // In hexadecimal, because the statement runs under the user's sql_mode and character set.
    const isClient = `CAST(USER() AS BINARY) = 0x${Buffer.from(client).toString("hex")}`;
    return `WHEN ${isClient} AND UNIX_TIMESTAMP() < ${Math.ceil(untilMs / 1_000)} THEN ${SLEEPS[kind]}`;
  });
  return buildSetInitConnectPrefixSql(MARK, cases.length === 0 ? "" : `DO CASE ${cases.join(" ")} END`);
}
