/** Counts kills in a supervisor's log (agent/supervisor/mysqld.ts). */

/** `mysqldKills` also counts the kills that the agent requested, so it does not depend on the watchdog's wording. */
export function countKills(log: string): { mysqldKills: number; watchdogKills: number } {
  return {
    mysqldKills: log.match(/mysqld \d+ exited: (SIGKILL|dying)/g)?.length ?? 0,
    watchdogKills: log.match(/watchdog: killing/g)?.length ?? 0,
  };
}
