import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";

/** Returns the SHA-256 digest of the part of the range that exists. @throws the file system's error */
export async function hashFileRange(path: string, offset: number, length: number): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { start: offset, end: offset + length - 1 }))
    hash.update(chunk as Buffer);
  return hash.digest("hex");
}
