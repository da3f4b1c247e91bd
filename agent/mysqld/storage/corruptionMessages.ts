/** Recognises the errors with which InnoDB reports a damaged page. Pure. */

export interface InnodbPageId {
  readonly space: number;
  readonly page: number;
}

const PAGE_ID = String.raw`\[page id: space=(\d{1,10}), page number=(\d{1,10})\]`;

/**
 * The texts are matched, because many of InnoDB's error codes stand for several messages. Each pattern is
 * anchored and ends before the first name that a user can choose. None is logged for a torn page that the
 * doublewrite buffer repairs.
 */
const CORRUPTION_MESSAGES = [
  // A checksum mismatch, or a page that cannot be decrypted or decompressed.
  `Database page corruption on disk or a failed file read of page ${PAGE_ID}`,
  String.raw`\[FATAL\] Unable to read page ${PAGE_ID}`,
  // A write that went to the wrong place.
  String.raw`Space id and page number stored in the page read in are \[[^\]]*\], should be ${PAGE_ID}`,
  // A page with a valid checksum but inconsistent contents.
  String.raw`Apparent corruption in space (\d{1,10}) page (\d{1,10})`,
  String.raw`Index corruption: rec offs \d+ next offs \d+, page ${PAGE_ID}`,
  String.raw`Corruption in the tablespace\. Bitmap shows insert buffer records to page ${PAGE_ID}`,
].map((pattern) => new RegExp(`^${pattern}`));

/** Takes the text of an error of the InnoDB subsystem, without the prefix that the log adds. */
export function parseCorruptionMessage(message: string): InnodbPageId | undefined {
  const [, space, page] = CORRUPTION_MESSAGES.map((pattern) => pattern.exec(message)).find(Boolean) ?? [];
  const id = { space: Number(space), page: Number(page) };
  return id.space < 2 ** 32 && id.page < 2 ** 32 ? id : undefined;
}

const INNODB_ERROR_LINE = /^\S+ \d+ \[ERROR\] \[MY-\d+\] \[InnoDB\] (.*)$/s;

/**
 * Takes lines that mysqld printed. They prove nothing once a client has logged in, because deadlock
 * reports quote statements with their line breaks.
 */
export const listPagesInErrorLines = (lines: readonly string[]): InnodbPageId[] =>
  lines.flatMap((line) => parseCorruptionMessage(INNODB_ERROR_LINE.exec(line)?.[1] ?? "") ?? []);

/** Turns the name of a file-per-table tablespace, such as `shop/orders#p#p0`, into `shop.orders`. */
export const toTableName = (tablespace: string): string =>
  tablespace.replace(/#p#.*$/is, "").replace("/", ".");
