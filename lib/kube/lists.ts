/**
 * Reads lists in pages of bounded size. Tenants choose how large their objects are, and one that fills a
 * namespace must not exhaust the controller's memory.
 */
import type { KubeObject } from "./objects";
import type { KubeListPage, KubeListQuery, KubePageRequest } from "./port";

export type ListPageReader = (request: KubePageRequest) => Promise<KubeListPage>;
type ListLimits = Pick<KubeListQuery, "trim" | "maxItems" | "maxBytes">;

const PAGE_SIZE = 500;
/** Applies to untrimmed lists, and is more than any cluster needs. */
const MAX_LIST_BYTES = 32 * 2 ** 20;
/** A continue token expires after a few minutes, and the list must then restart. */
const MAX_ATTEMPTS = 3;

export class ListTooLargeError extends Error {
  constructor(maxBytes: number) {
    super(`the list is larger than ${maxBytes / 2 ** 20} MiB; delete unused objects of this kind`);
    this.name = "ListTooLargeError";
  }
}

/**
 * Reads a page, and retries with fewer objects while the response is too large. The result's `limit` is the
 * page size that worked.
 */
export async function readPageWithinSizeLimit(
  read: ListPageReader,
  { limit, continueToken }: KubePageRequest,
  isTooLong: (error: unknown) => boolean,
): Promise<KubeListPage> {
  for (let size = limit; ; size = Math.ceil(size / 4)) {
    try {
      const page = await read({ limit: size, ...(continueToken !== undefined && { continueToken }) });
      return { ...page, limit: size };
    } catch (error) {
      if (size === 1 || !isTooLong(error)) throw error;
    }
  }
}

/**
 * Reads all objects or the first `maxItems`, trimming each as it arrives.
 * @throws ListTooLargeError if an untrimmed list exceeds the size limit.
 */
export async function readAllPages(
  read: ListPageReader,
  limits: ListLimits,
  isExpired: (error: unknown) => boolean,
): Promise<KubeObject[]> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await readOnce(read, limits);
    } catch (error) {
      if (tries === MAX_ATTEMPTS || !isExpired(error)) throw error;
    }
  }
}

async function readOnce(read: ListPageReader, limits: ListLimits): Promise<KubeObject[]> {
  const { trim, maxItems = Infinity, maxBytes = MAX_LIST_BYTES } = limits;
  const found: KubeObject[] = [];
  let bytes = 0;
  let page: KubeListPage | undefined;
  do {
    const limit = Math.min(PAGE_SIZE, page?.limit ?? PAGE_SIZE, maxItems - found.length);
    const continueToken: string | undefined = page?.continueToken;
    page = await read({ limit, ...(continueToken !== undefined && { continueToken }) });
    for (const object of page.items) found.push(trim ? trim(object) : object);
    bytes += trim ? 0 : (page.bytes ?? 0);
    if (bytes > maxBytes) throw new ListTooLargeError(maxBytes);
  } while (page.continueToken !== undefined && found.length < maxItems);
  return found;
}
