/**
 * Writes and reads the logs that a replay gives to mysqld. For an encrypted cluster they have MySQL's encrypted
 * format, which the applier reads with its keyring, so their rows never reach the volume in plain text.
 */
import { createReadStream, createWriteStream } from "node:fs";
import { readFile, rm, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createEncryptedLog, type BinlogCipher } from "../../../lib/keyring/encryptedLog";
import { findMasterKey, getCurrentBinlogKeyName, parseKeyring } from "../../../lib/keyring/keys";
import { getPlaintextKeyringPath } from "../../../lib/keyring/program";
import { ensureServerUuid } from "../../../lib/keyring/volume";
import type { JobMysqldConfig } from "../../job/mysqld";

const READ_BYTES = 2 ** 20;

/** A file consists of the header and the encrypted log. The same cipher decrypts it. */
export interface LogEncoding {
  readonly header: Buffer;
  readonly encrypt: BinlogCipher;
}

const PLAIN_ENCODING: LogEncoding = { header: Buffer.alloc(0), encrypt: (_, bytes) => bytes };

export class RelayLogFolder {
  private readonly encodings = new Map<string, LogEncoding>();

  constructor(
    readonly path: string,
    private readonly createEncoding = (): LogEncoding => PLAIN_ENCODING,
  ) {}

  /** Uses the keyring of the mysqld that has been started on `datadir`, if it has one. */
  static async forServer(
    path: string,
    { encryption }: Pick<JobMysqldConfig, "encryption">,
    datadir: string,
  ): Promise<RelayLogFolder> {
    if (encryption === undefined) return new RelayLogFolder(path);
    const keyring = parseKeyring(await readFile(getPlaintextKeyringPath(encryption.folder), "utf8"));
    const keyName = getCurrentBinlogKeyName(keyring, await ensureServerUuid(datadir));
    return new RelayLogFolder(path, () =>
      createEncryptedLog(keyName, (name) => findMasterKey(keyring, name)),
    );
  }

  locate(name: string): string {
    return join(this.path, name);
  }

  /** Returns the encoding for a new log that the caller writes itself. Each log has its own password. */
  addLog(name: string): LogEncoding {
    const encoding = this.createEncoding();
    this.encodings.set(name, encoding);
    return encoding;
  }

  /**
   * @param length keeps only the start of the log. The source is still read to its end, where it may be verified
   * @returns the size of the file
   */
  async write(
    name: string,
    source: AsyncIterable<Buffer>,
    { signal, length }: { readonly signal: AbortSignal; readonly length?: number | undefined },
  ): Promise<number> {
    const { header, encrypt } = this.addLog(name);
    const encode = async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
      yield header;
      yield* applyCipher(chunks, encrypt);
    };
    const file = this.locate(name);
    await pipeline(source, encode, createWriteStream(file), { signal });
    if (length !== undefined) await truncate(file, header.length + length);
    return (await stat(file)).size;
  }

  /** Reads a log, or its first `length` bytes, in plain text. */
  read(name: string, signal: AbortSignal, length = Infinity): AsyncIterable<Buffer> {
    const { header, encrypt } = this.encodings.get(name) ?? PLAIN_ENCODING;
    const range = { start: header.length, end: header.length + length - 1 };
    return applyCipher(
      createReadStream(this.locate(name), { ...range, highWaterMark: READ_BYTES, signal }),
      encrypt,
    );
  }

  async remove(name: string): Promise<void> {
    this.encodings.delete(name);
    await rm(this.locate(name));
  }
}

async function* applyCipher(chunks: AsyncIterable<Buffer>, cipher: BinlogCipher): AsyncGenerator<Buffer> {
  let offset = 0;
  for await (const chunk of chunks) {
    yield cipher(offset, chunk);
    offset += chunk.length;
  }
}
