/** Checks the day explicitly, because JavaScript parses 30 February as 2 March. */
export function isValidTimestamp(time: string): boolean {
  const [year = 0, month = 0, day = 0] = time.slice(0, 10).split("-").map(Number);
  return new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day && !Number.isNaN(Date.parse(time));
}

/**
 * Binary log replay starts at the end of a backup. Returns a remedy if `time` is known to be earlier, and
 * undefined otherwise.
 */
export const suggestTimeAfterBackup = (time: string, endTime: string | undefined): string | undefined =>
  Date.parse(time) < Date.parse(endTime ?? "")
    ? `Choose ${omitZeroSeconds(endTime ?? "")} or later.`
    : undefined;

export const omitZeroSeconds = (time: string): string => time.replace(/:00(\.0+)?(?=Z|[+-]\d\d:\d\d$)/, "");
