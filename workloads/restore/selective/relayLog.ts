/** Writes a relay log from events that are given without their checksums. */
import { closeSync, openSync, writeFileSync } from "node:fs";
import { BINLOG_MAGIC } from "../../../api/mysql/binlog";
import { EVENT_CHECKSUM_BYTES } from "../../../api/mysql/events";
import type { LogEncoding, RelayLogFolder } from "../replay/relayLogFolder";

const BUFFER_BYTES = 2 ** 20;
const LENGTH_AT = 9;

/** Writes synchronously, because a promise for each event would cost more than the writing. */
export class RelayLogWriter {
  private readonly file: number;
  private readonly buffer = Buffer.allocUnsafe(BUFFER_BYTES);
  private readonly encoding: LogEncoding;
  private used = 0;
  /** The length of the log in the file, which excludes the encryption header. */
  private writtenBytes = 0;

  /** @param description the source's format description event, whose last field turns checksums on */
  constructor(folder: RelayLogFolder, name: string, description: Buffer) {
    this.encoding = folder.addLog(name);
    writeFileSync(folder.locate(name), this.encoding.header);
    this.file = openSync(folder.locate(name), "a");
    const head = Buffer.concat([BINLOG_MAGIC, description]);
    head.writeUInt8(0, head.length - EVENT_CHECKSUM_BYTES - 1);
    this.write(head);
  }

  /** Copies the bytes, so the caller may reuse them. */
  write(bytes: Buffer): void {
    if (this.used + bytes.length > BUFFER_BYTES) this.flush();
    if (bytes.length > BUFFER_BYTES) this.append(bytes);
    else this.used += bytes.copy(this.buffer, this.used);
  }

  flush(): void {
    this.append(this.buffer.subarray(0, this.used));
    this.used = 0;
  }

  private append(bytes: Buffer): void {
    writeFileSync(this.file, this.encoding.encrypt(this.writtenBytes, bytes));
    this.writtenBytes += bytes.length;
  }

  close(): void {
    closeSync(this.file);
  }
}

/** Copies an event, or its start, and corrects the length in its header. */
export function copyEvent(event: Buffer, length = event.length): Buffer {
  const copy = Buffer.from(event);
  copy.writeUInt32LE(length, LENGTH_AT);
  return copy;
}
