/**
 * Builds SQL that prints a value as a quoted literal. Line breaks are escaped so that each row stays on one
 * line.
 */
export const buildQuoteExpression = (bytes: string): string =>
  `REPLACE(REPLACE(QUOTE(${bytes}),0x0A,0x5C6E),0x0D,0x5C72)`;
