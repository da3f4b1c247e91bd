const INITIAL_BYTES = 16 * 1024;

export class TruncatedBinlogError extends Error {
  constructor() {
    super("the binary log ends in the middle of a transaction");
  }
}

/**
 * A sliding window over a stream. A gigabyte of binary log has millions of events, so a caller tests whether
 * bytes are buffered and awaits only if they are not. Chunks are copied, so the source may reuse its buffer.
 */
export class ByteWindow {
  /** The buffered bytes are those from `position` to `limit`. */
  buffer: Buffer = Buffer.alloc(0);
  position = 0;
  private limit = 0;
  /** The stream offset of `buffer[0]`. */
  private baseOffset = 0;

  constructor(private readonly chunks?: AsyncIterator<Buffer>) {}

  static fromBuffer(bytes: Buffer): ByteWindow {
    const window = new ByteWindow();
    window.buffer = bytes;
    window.limit = bytes.length;
    return window;
  }

  /** The stream offset of `position`. */
  get offset(): number {
    return this.baseOffset + this.position;
  }

  has(count: number): boolean {
    return this.position + count <= this.limit;
  }

  /** Returns buffered bytes without consuming them. They are valid until the next await. */
  peek(count: number): Buffer {
    return this.buffer.subarray(this.position, this.position + count);
  }

  /** Moves forward to a stream offset. The bytes before it are discarded by the next `fill`. */
  skipTo(offset: number): void {
    this.position = offset - this.baseOffset;
  }

  /** Buffers `count` bytes. @returns false if the stream ends first */
  async fill(count: number): Promise<boolean> {
    while (!this.has(count)) {
      const next = await this.chunks?.next();
      if (next === undefined || next.done === true) return false;
      this.append(next.value);
    }
    return true;
  }

  /** @throws TruncatedBinlogError */
  async require(count: number): Promise<void> {
    if (!(await this.fill(count))) throw new TruncatedBinlogError();
  }

  private append(chunk: Buffer): void {
    const consumed = Math.min(this.position, this.limit);
    const kept = this.buffer.subarray(consumed, this.limit);
    const added = chunk.subarray(this.position - consumed);
    const discarded = consumed + chunk.length - added.length;
    this.limit = kept.length + added.length;
    if (this.limit > this.buffer.length) this.buffer = Buffer.alloc(Math.max(INITIAL_BYTES, 2 * this.limit));
    kept.copy(this.buffer);
    added.copy(this.buffer, kept.length);
    this.baseOffset += discarded;
    this.position -= discarded;
  }
}
