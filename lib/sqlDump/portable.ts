/**
 * Removes server-specific clauses from a definition. Another server has its own encryption policy and may
 * reject an encrypted table without a keyring, and a dump does not include shared tablespaces. The same text
 * inside a comment does not match, because its quotes are doubled.
 */
const ENCRYPTION = / (?:\/\*!80016 (?:DEFAULT )?ENCRYPTION='[YN]' \*\/|ENCRYPTION='[YN]')/;
const TABLESPACE = /(?<=\n\)) \/\*!50100 TABLESPACE `(?:[^`]|``)+`[^`*]*\*\//;

export const stripServerSpecificClauses = (definition: string): string =>
  definition.replace(ENCRYPTION, "").replace(TABLESPACE, "");
