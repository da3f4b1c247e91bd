/** The client character sets in which a dump's bytes must be read differently from UTF-8. Pure. */

/** The ranges of the two bytes of a character. The second byte can look like a backslash or a backtick. */
export interface DoubleByteRanges {
  readonly lead: string;
  readonly trail: string;
}

const SHIFT_JIS = { lead: "\\x81-\\x9f\\xe0-\\xfc", trail: "\\x40-\\x7e\\x80-\\xfc" };
const GBK = { lead: "\\x81-\\xfe", trail: "\\x40-\\x7e\\x80-\\xfe" };

export const DOUBLE_BYTE_CHARSETS: ReadonlyMap<string, DoubleByteRanges> = new Map([
  ["sjis", SHIFT_JIS],
  ["cp932", SHIFT_JIS],
  ["gbk", GBK],
  ["gb18030", GBK],
  ["big5", { lead: "\\xa1-\\xf9", trail: "\\x40-\\x7e\\xa1-\\xfe" }],
]);

export const DEFAULT_CHARSET = "utf8mb4";

/** Replaces double-byte characters with two bytes that mean nothing in SQL. */
export function maskDoubleBytes(text: string, charset: string): string {
  const ranges = DOUBLE_BYTE_CHARSETS.get(charset);
  return ranges ? text.replace(new RegExp(`[${ranges.lead}][${ranges.trail}]`, "g"), "\x80\x80") : text;
}

/**
 * The mysql client does not follow SET NAMES when it splits statements. Its own command also changes the
 * session, so the session's settings are put back.
 */
export const buildClientCharsetSwitch = (charset: string, delimiter: string): string =>
  [
    "SET @porpoise_client=@@character_set_client, @porpoise_results=@@character_set_results, @porpoise_collation=@@collation_connection ",
    `/*!\\C ${DOUBLE_BYTE_CHARSETS.has(charset) ? charset : DEFAULT_CHARSET} */ `,
    "SET character_set_client=@porpoise_client, character_set_results=@porpoise_results, collation_connection=@porpoise_collation ",
    "",
  ].join(delimiter);

/** The character sets that TextDecoder knows by another name. */
const DECODER_LABELS = new Map([
  ["cp932", "sjis"],
  ["ujis", "euc-jp"],
  ["eucjpms", "euc-jp"],
  ["euckr", "euc-kr"],
  ["koi8r", "koi8-r"],
  ["koi8u", "koi8-u"],
]);

/** Decodes bytes of a statement. The result is a copy, so it does not keep the statement in memory. */
export function decodeSqlBytes(text: string, charset = DEFAULT_CHARSET): string {
  const bytes = Buffer.from(text, "latin1");
  if (charset.startsWith("utf8") || !/[\x80-\xff]/.test(text)) return bytes.toString();
  try {
    return new TextDecoder(DECODER_LABELS.get(charset) ?? charset).decode(bytes);
  } catch {
    return bytes.toString();
  }
}

export const encodeSqlBytes = (text: string): string => Buffer.from(text).toString("latin1");
