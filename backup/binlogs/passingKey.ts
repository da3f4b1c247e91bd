/** Encrypts temporary files that only this process reads. The key exists only in memory. */
import { createCipheriv, randomBytes, type Cipher } from "node:crypto";

const BLOCK = 16;

/** Returns a cipher that encrypts or decrypts from a byte offset onwards. No offset may be written twice. */
export type CipherFrom = (offset: number) => Cipher;

export function passingKey(): CipherFrom {
  const [key, nonce] = [randomBytes(32), randomBytes(BLOCK / 2)];
  return (offset) => {
    const counter = Buffer.concat([nonce, Buffer.alloc(BLOCK / 2)]);
    counter.writeBigUInt64BE(BigInt(Math.floor(offset / BLOCK)), BLOCK / 2);
    const cipher = createCipheriv("aes-256-ctr", key, counter);
    cipher.update(Buffer.alloc(offset % BLOCK));
    return cipher;
  };
}
