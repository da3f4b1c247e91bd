import assert from "node:assert/strict";
import { listPagesInErrorLines } from "../../agent/mysqld/storage/corruptionMessages";

export const CORRUPTION_LINE_CORPUS = [
  "Database page corruption on disk or a failed file read of page [page id: space=7, page number=20].",
  "Apparent corruption in space 4294967294 page 5 index `PRIMARY`",
].map((message) => Buffer.from(`2026-12-30T21:00:00.000000Z 9 [ERROR] [MY-011906] [InnoDB] ${message}`));

/** The numbers become part of a statement and of a file that InnoDB reads. */
export function checkCorruptionLine(text: string): void {
  for (const { space, page } of listPagesInErrorLines([text]))
    assert(space === space >>> 0 && page === page >>> 0, "an ID is not an unsigned 32-bit integer");
}
