/** Adds a remedy to MySQL's error for a statement in a user's SQL file. */

export const MISSING_DEFINER_HINT =
  "Create the DEFINER account before it is used, or specify DEFINER=CURRENT_USER.";

export const SOURCE_COMMAND_HINT = "Replace the source command with the contents of the file that it names.";

const REMEDIES: readonly (readonly [pattern: RegExp, remedy: string])[] = [
  [
    /^ERROR (1366|1300|3854) .*\\x/,
    "The file is not in UTF-8: convert it, or start it with SET NAMES and its character set.",
  ],
  [/^ERROR 1064 .*\u00a0/, "The statement contains a non-breaking space: replace it with a normal space."],
  [/^ERROR 1064 .* near 'source\s/i, SOURCE_COMMAND_HINT],
  [/ALLOW_NONEXISTENT_DEFINER/, MISSING_DEFINER_HINT],
  [/SYSTEM_VARIABLES_ADMIN/, "Set server options in spec.config instead."],
  [
    /^ERROR 1045 /,
    "If the statement is GRANT ALL ON *.*, grant ALL on a database or list the privileges, because no account may have them all.",
  ],
  [/^ERROR 1396 .*CREATE USER failed/, "The account already exists: use CREATE USER IF NOT EXISTS."],
  [
    /^ERROR 1030 .*error 168 /,
    "If the table is in the mysql database of an encrypted cluster, create it in another database.",
  ],
  [/^ERROR 1193 /, "This MySQL version does not have that variable: remove the line."],
];

/** With `isSecret`, quoted text is redacted because it may be a password. */
export function explainSqlError(message: string, { isSecret }: { readonly isSecret: boolean }): string {
  const remedy = REMEDIES.find(([pattern]) => pattern.test(message))?.[1];
  const text = isSecret ? message.replace(/'(?:[^']|'(?=\w))*'/g, "'…'") : message;
  return remedy === undefined ? text : `${text.replace(/[.]?$/, ".")} ${remedy}`;
}

/** A status must not show the value of a key. */
export const omitDuplicateValue = (message: string): string =>
  message.replace(/(Duplicate entry) '.*' (for key)/s, "$1 $2");
