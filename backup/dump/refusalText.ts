/** Adds a remedy to MySQL's error for a statement in a user's SQL file. */

export const LOST_DEFINER =
  "It names a DEFINER that does not exist: create that account before, or write DEFINER=CURRENT_USER.";

const REMEDIES: readonly (readonly [pattern: RegExp, remedy: string])[] = [
  [
    /^ERROR (1366|1300|3854) .*\\x/,
    "The file is not in UTF-8: save it so, or begin it with SET NAMES and its character set.",
  ],
  [/^ERROR 1064 .*\u00a0/, "There is a no-break space: write an ordinary one."],
  [/ALLOW_NONEXISTENT_DEFINER/, LOST_DEFINER],
  [/SYSTEM_VARIABLES_ADMIN/, "Options of the server belong into spec.config."],
  [/^ERROR 1396 .*CREATE USER failed/, "That account is there already: write CREATE USER IF NOT EXISTS."],
  [/^ERROR 1193 /, "MySQL of this version has no such option: remove the line."],
];

/** With `isSecret`, quoted text is redacted because it may be a password. */
export function refusalText(message: string, { isSecret }: { readonly isSecret: boolean }): string {
  const remedy = REMEDIES.find(([pattern]) => pattern.test(message))?.[1];
  const words = isSecret ? message.replace(/'(?:[^']|'(?=\w))*'/g, "'…'") : message;
  return remedy === undefined ? words : `${words.replace(/[.]?$/, ".")} ${remedy}`;
}
