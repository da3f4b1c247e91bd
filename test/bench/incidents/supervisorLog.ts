/** Counts kills and suspensions in a supervisor's log (agent/supervisor/mysqld.ts). */

/** `mysqldKills` also counts the kills that the agent requested, so it does not depend on the watchdog's wording. */
export function countInterventions(log: string): {
  mysqldKills: number;
  watchdogKills: number;
  suspensions: number;
} {
  return {
    mysqldKills: log.match(/mysqld \d+ exited: (SIGKILL|dying)/g)?.length ?? 0,
    watchdogKills: log.match(/watchdog: killing/g)?.length ?? 0,
    suspensions: log.match(/watchdog: suspending/g)?.length ?? 0,
  };
}
