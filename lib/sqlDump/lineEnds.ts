/**
 * Normalises line endings for the mysql client, which does not recognise a custom DELIMITER with Windows line
 * endings.
 */

const RETURN = 0x0d;
const LINE = 0x0a;

export interface LineEndingOptions {
  /** Leaves CRLF in place, for a caller that can tell line endings from row data. */
  readonly keepsCrlf?: boolean;
}

/** Converts CRLF to LF. Also converts a lone CR (classic Mac OS) if the first line ends with one. */
export async function* normaliseLineEndings(
  source: AsyncIterable<Buffer>,
  { keepsCrlf = false }: LineEndingOptions,
): AsyncGenerator<Buffer> {
  let isMac: boolean | undefined;
  /** Set if the previous chunk ended with a CR that may be part of a CRLF. */
  let held = false;
  for await (const part of source) {
    const chunk: Buffer = held ? Buffer.concat([Buffer.of(RETURN), part]) : part;
    held = chunk.at(-1) === RETURN;
    const whole = held ? chunk.subarray(0, -1) : chunk;
    isMac ??= hasMacLineEnding(chunk);
    const isConverted = isMac === true || !keepsCrlf;
    yield isConverted && whole.includes(RETURN) ? normaliseChunk(whole, isMac === true) : whole;
  }
  if (held) yield Buffer.of(isMac === true ? LINE : RETURN);
}

/** Checks whether the first line ends with a lone CR. Returns undefined until a line has ended. */
function hasMacLineEnding(chunk: Buffer): boolean | undefined {
  const [returned, line] = [chunk.indexOf(RETURN), chunk.indexOf(LINE)];
  if (returned < 0) return line < 0 ? undefined : false;
  if (line >= 0 && line < returned) return false;
  return returned === chunk.length - 1 ? undefined : line !== returned + 1;
}

function normaliseChunk(chunk: Buffer, isMac: boolean): Buffer {
  const output = Buffer.allocUnsafe(chunk.length);
  let length = 0;
  for (let at = 0; at < chunk.length; at += 1) {
    const byte = chunk[at] ?? 0;
    if (byte !== RETURN) output[length++] = byte;
    else if (chunk[at + 1] !== LINE) output[length++] = isMac ? LINE : RETURN;
  }
  return output.subarray(0, length);
}
