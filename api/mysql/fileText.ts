/** Decodes a text file in any of the encodings that common editors use. Pure. */

/** Uses the byte order mark if present. Otherwise it detects the encoding, falling back to Windows-1252. */
export function decodeTextFile(bytes: Uint8Array): string {
  const text = decode(bytes, detectEncoding(bytes));
  return text.startsWith("\uFEFF") ? text.slice(1) : text;
}

function detectEncoding(bytes: Uint8Array): string {
  const [a = 0, b = 0] = bytes;
  if (a === 0xff && b === 0xfe) return "utf-16le";
  if (a === 0xfe && b === 0xff) return "utf-16be";
  // Option files start with ASCII, so in UTF-16 one of the first two bytes is 0.
  if (bytes.length > 1 && a !== 0 && b === 0) return "utf-16le";
  return bytes.length > 1 && a === 0 && b !== 0 ? "utf-16be" : "utf-8";
}

function decode(bytes: Uint8Array, encoding: string): string {
  if (encoding !== "utf-8") return new TextDecoder(encoding).decode(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder("windows-1252").decode(bytes);
  }
}
