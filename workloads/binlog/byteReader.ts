/** Reads exact numbers of bytes from a stream, regardless of its chunk boundaries. */
export class ByteReader {
  offset = 0;
  private chunk: Buffer = Buffer.alloc(0);
  private readonly chunks: AsyncIterator<Buffer>;

  constructor(source: AsyncIterable<Buffer>) {
    this.chunks = source[Symbol.asyncIterator]();
  }

  /** @returns undefined if the stream ends first */
  async take(count: number): Promise<Buffer | undefined> {
    const parts: Buffer[] = [];
    for (let left = count; left > 0;) {
      if (this.chunk.length === 0 && !(await this.fill())) return undefined;
      const part = this.chunk.subarray(0, left);
      this.chunk = this.chunk.subarray(part.length);
      left -= part.length;
      parts.push(part);
    }
    this.offset += count;
    return parts.length === 1 ? parts[0] : Buffer.concat(parts);
  }

  async skipTo(offset: number): Promise<void> {
    while (this.offset < offset) {
      if (this.chunk.length === 0 && !(await this.fill())) return;
      const count = Math.min(offset - this.offset, this.chunk.length);
      this.chunk = this.chunk.subarray(count);
      this.offset += count;
    }
  }

  /** Closes the source, which would otherwise stay open when the caller stops early. */
  async close(): Promise<void> {
    await this.chunks.return?.();
  }

  private async fill(): Promise<boolean> {
    const { value, done } = await this.chunks.next();
    if (done !== true) this.chunk = value;
    return done !== true;
  }
}
