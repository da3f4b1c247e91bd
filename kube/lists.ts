/**
 * Reads lists in pages of bounded size. Tenants choose how large their objects are, and one that fills a
 * namespace must not exhaust the controller's memory.
 */
import type { KubeObject } from "./objects";
import type { Page, Query } from "./port";

/** Reads at most `limit` objects, starting at the continue token `next`. */
export type ReadPart = (options: { readonly limit: number; readonly next?: string }) => Promise<Page>;

const PART = 500;
/** Applies to untrimmed lists, and is more than any cluster needs. */
const WHOLE_MAX_BYTES = 32 * 2 ** 20;
/** A continue token expires after a few minutes, and the list must then restart. */
const BEGINNINGS = 3;

export class TooMuch extends Error {
  constructor(mostBytes: number) {
    super(`the list is larger than ${mostBytes / 2 ** 20} MiB; delete unused objects of this kind`);
    this.name = "ListTooLargeError";
  }
}

/**
 * Reads a page, and retries with fewer objects while the response is too large. The result's `limit` is the
 * page size that worked.
 */
export async function readFitting(
  read: ReadPart,
  { limit, next }: Parameters<ReadPart>[0],
  isTooLong: (error: unknown) => boolean,
): Promise<Page> {
  for (let size = limit; ; size = Math.ceil(size / 4)) {
    try {
      return { ...(await read({ limit: size, ...(next !== undefined && { next }) })), limit: size };
    } catch (error) {
      if (size === 1 || !isTooLong(error)) throw error;
    }
  }
}

/**
 * Reads all objects or the first `most`, trimming each as it arrives.
 * @throws ListTooLargeError if an untrimmed list exceeds the size limit.
 */
export async function readAll(
  read: ReadPart,
  { trim, most = Infinity, mostBytes = WHOLE_MAX_BYTES }: Pick<Query, "trim" | "most" | "mostBytes">,
  isExpired: (error: unknown) => boolean,
): Promise<KubeObject[]> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await readOnce(read, { trim, most, mostBytes });
    } catch (error) {
      if (tries === BEGINNINGS || !isExpired(error)) throw error;
    }
  }
}

async function readOnce(
  read: ReadPart,
  {
    trim,
    most,
    mostBytes,
  }: { readonly trim?: Query["trim"]; readonly most: number; readonly mostBytes: number },
): Promise<KubeObject[]> {
  const found: KubeObject[] = [];
  let bytes = 0;
  let page: Page | undefined;
  do {
    const limit = Math.min(PART, page?.limit ?? PART, most - found.length);
    page = await read({ limit, ...(page?.next !== undefined && { next: page.next }) });
    for (const object of page.items) found.push(trim ? trim(object) : object);
    bytes += trim ? 0 : (page.bytes ?? 0);
    if (bytes > mostBytes) throw new TooMuch(mostBytes);
  } while (page.next !== undefined && found.length < most);
  return found;
}
