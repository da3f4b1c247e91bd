/** Splits a stream of arbitrary bytes into lines. */

const LINE = 0x0a;

/** Each line includes its newline, which is added to the last line if necessary. */
export async function* splitByteLines(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let open: Buffer[] = [];
  for await (const chunk of source) {
    let from = 0;
    for (let end = chunk.indexOf(LINE); end >= 0; end = chunk.indexOf(LINE, from)) {
      yield Buffer.concat([...open, chunk.subarray(from, end + 1)]);
      open = [];
      from = end + 1;
    }
    if (from < chunk.length) open.push(chunk.subarray(from));
  }
  if (open.length > 0) yield Buffer.concat([...open, Buffer.of(LINE)]);
}
