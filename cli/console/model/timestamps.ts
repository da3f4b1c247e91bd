/** Finds the timestamps in a message, so that the page can show them in the same format as its own. */

export type MessagePart = { readonly text: string } | { readonly atMs: number };

/** A timestamp with a fraction of a second is left as it is, because the console's format would drop digits. */
const UTC_TIMESTAMP = /((?<![\w/-])\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.0+)?Z(?![\w/-]))/;

/** Splits a message into plain text and RFC 3339 timestamps. */
export const splitAtTimestamps = (message: string): MessagePart[] =>
  message.split(UTC_TIMESTAMP).map((text, index) => {
    // `split` puts the matches at the odd indexes.
    const atMs = index % 2 === 1 ? Date.parse(text) : NaN;
    return Number.isNaN(atMs) ? { text } : { atMs };
  });
