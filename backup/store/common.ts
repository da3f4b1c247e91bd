import { Readable } from "node:stream";
import type { Backend, Opened } from "./backend";
import { storeError } from "./problems";
import { Requests, silence, type Limits } from "./requests";
import { NoObject, StoreError, type Store, type StoredObject } from "./store";

/** Each deletion is a separate request, because stores differ in their support for batch deletion. */
const DELETED_AT_ONCE = 16;
/** How often a download is resumed without receiving a single byte. */
const VAIN_ATTEMPTS = 5;

/** Adds a key prefix, readable errors and resumable downloads to any backend. */
export class CommonStore implements Store {
  private readonly prefix: string;

  constructor(
    private readonly backend: Backend,
    prefix: string,
    private readonly limits: Limits,
  ) {
    const folder = prefix.replace(/^\/+|\/+$/g, "");
    this.prefix = folder === "" ? "" : `${folder}/`;
  }

  async put(key: string, body: Readable): Promise<void> {
    const whole = this.whole(key);
    // A consumed stream would silently store an empty object.
    if (body.readableEnded || body.destroyed)
      throw new Error(`cannot upload ${key}: its stream has been read before`);
    let failure: { readonly error: unknown } | undefined;
    const chunks = async function* (): AsyncGenerator<Buffer, void, void> {
      const source = body[Symbol.asyncIterator]();
      for (;;) {
        const next = await source.next().catch((error: unknown) => {
          failure = { error };
          throw error;
        });
        if (next.done === true) return;
        yield next.value as Buffer;
      }
    };
    // A failing store closes the stream early, which Node.js reports as a stream error.
    body.on("error", () => undefined);
    try {
      await this.backend.put(whole, Readable.from(chunks()));
    } catch (error) {
      // If the source failed, the store is not at fault and the source's error is more useful.
      throw failure ? failure.error : this.explain(key, error);
    } finally {
      body.destroy();
    }
  }

  async putIfAbsent(key: string, body: Buffer): Promise<boolean> {
    const whole = this.whole(key);
    const requests = new Requests(this.limits, (error) => this.backend.problemOf(error));
    try {
      return await requests.repeat(
        async (attempt) =>
          (await this.backend.create(whole, body)) ||
          // The response to an earlier attempt was lost, so the existing object may be this one.
          (attempt > 1 && (await this.holds(key, body))),
      );
    } catch (error) {
      throw this.explain(key, error);
    }
  }

  async get(key: string): Promise<Readable> {
    const first = await this.open(key, 0);
    first.body.on("error", () => undefined);
    const stream = Readable.from(this.chunks(key, first), { objectMode: false });
    // If the stream is closed without being read, nothing else would close the connection.
    return stream.once("close", () => first.body.destroy());
  }

  async *list(prefix: string): AsyncGenerator<StoredObject, void, void> {
    try {
      for await (const { key, bytes, storedAt } of this.backend.list(this.prefix + prefix))
        yield { key: key.slice(this.prefix.length), bytes, storedAt };
    } catch (error) {
      throw this.explain(prefix, error);
    }
  }

  async delete(keys: readonly string[]): Promise<void> {
    const left = keys.map((key) => this.whole(key));
    const worker = async (): Promise<void> => {
      for (let next = left.shift(); next !== undefined; next = left.shift())
        await this.remove(next).catch((error: unknown) => {
          left.length = 0;
          throw error;
        });
    };
    await Promise.all(Array.from({ length: DELETED_AT_ONCE }, worker));
  }

  private async remove(whole: string): Promise<void> {
    try {
      await this.backend.remove(whole);
    } catch (error) {
      if (this.backend.problemOf(error) !== "no object") throw this.explain(whole, error);
    }
  }

  /** @throws StoreError for a key that some store would normalise to a different key */
  private whole(key: string): string {
    if (key.split("/").some((part) => ["", ".", ".."].includes(part)))
      throw new StoreError(
        `${JSON.stringify(key)} is not a valid object key: path segments must not be empty, "." or ".."`,
      );
    return this.prefix + key;
  }

  private async holds(key: string, body: Buffer): Promise<boolean> {
    const chunks: Buffer[] = [];
    for await (const chunk of await this.get(key)) chunks.push(chunk as Buffer);
    return Buffer.concat(chunks).equals(body);
  }

  private async open(key: string, from: number, version?: string): Promise<Opened> {
    try {
      return await this.backend.read(this.whole(key), from, version);
    } catch (error) {
      throw this.explain(key, error);
    }
  }

  /**
   * Resumes after the last received byte if the connection breaks, because a restore may download for hours.
   */
  private async *chunks(key: string, first: Opened): AsyncGenerator<Buffer, void, void> {
    let { body } = first;
    let at = 0;
    for (let vain = 0; at < first.bytes;) {
      try {
        for await (const chunk of unlessSilent(body, this.limits.requestMs)) {
          at += chunk.length;
          vain = 0;
          yield chunk;
        }
        if (at >= first.bytes) return;
        throw new Error(`the download ended at byte ${at} of ${first.bytes}`);
      } catch (error) {
        if (++vain > VAIN_ATTEMPTS) throw this.explain(key, error);
        ({ body } = await this.open(key, at, first.version));
      }
    }
  }

  private explain(key: string, error: unknown): StoreError {
    const problem = this.backend.problemOf(error);
    if (problem === "no object") return new NoObject(key);
    return storeError(this.backend.place, problem, error, this.backend.secrets);
  }
}

/** Fails if no data arrives for `ms`. Time spent waiting for the consumer does not count. */
async function* unlessSilent(body: Readable, ms: number): AsyncGenerator<Buffer, void, void> {
  const watch = (): NodeJS.Timeout => setTimeout(() => body.destroy(silence(ms)), ms);
  let timer = watch();
  try {
    for await (const chunk of body) {
      clearTimeout(timer);
      yield chunk as Buffer;
      timer = watch();
    }
  } finally {
    clearTimeout(timer);
  }
}
