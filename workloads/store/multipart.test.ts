/** Tests that streams are split into equal parts regardless of chunk boundaries, with bounded memory. */
import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { UPLOAD_PART_BYTES, splitIntoUploadParts, sendUploadParts } from "./multipart";

async function cut(chunks: readonly string[], size: number): Promise<string[]> {
  const parts: string[] = [];
  for await (const { bytes, isLast } of splitIntoUploadParts(
    Readable.from(chunks.map((one) => Buffer.from(one))),
    size,
  ))
    parts.push(`${bytes}${isLast ? "." : ""}`);
  return parts;
}

test.each([
  [[], ["."]],
  [["abc"], ["abc."]],
  [["abcd"], ["abcd."]],
  [["abcde"], ["abcd", "e."]],
  [
    ["a", "bc", "defghijkl"],
    ["abcd", "efgh", "ijkl."],
  ],
  [["abcdefghijklm"], ["abcd", "efgh", "ijkl", "m."]],
])("splits %j into parts of 4 bytes", async (chunks, parts) => {
  expect(await cut(chunks, 4)).toEqual(parts);
});

test("a 1 GiB backup object has few enough upload parts for any store", () => {
  expect(1024 ** 3 / UPLOAD_PART_BYTES).toBeLessThan(1_000);
});

describe("multipart upload", () => {
  const parts = () =>
    splitIntoUploadParts(Readable.from(["abcd", "efgh", "ij"].map((one) => Buffer.from(one))), 4);

  test("sends parts one at a time while reading the next", async () => {
    const sent: string[] = [];
    let sending = 0;
    await sendUploadParts(parts(), async ({ bytes }, number) => {
      expect(++sending).toBe(1);
      const before = String(bytes);
      await new Promise((done) => setTimeout(done, 20));
      expect(String(bytes)).toBe(before);
      sent.push(`${number}${before}`);
      sending--;
    });
    expect(sent).toEqual(["1abcd", "2efgh", "3ij"]);
  });

  test.each([2, 3, 8])(
    "does not reuse a buffer in flight when %i concurrent parts finish out of order",
    async (concurrency) => {
      const texts = Array.from({ length: 20 }, (_, number) => String(1000 + number));
      const sent: string[] = [];
      let [sending, most] = [0, 0];
      const send = async ({ bytes }, number) => {
        most = Math.max(most, ++sending);
        await new Promise((done) => setTimeout(done, number % 3 === 1 ? 15 : 5));
        sent[number - 1] = String(bytes);
        sending--;
      };
      await sendUploadParts(splitIntoUploadParts(Readable.from(texts), 4, concurrency), send, concurrency);
      expect({ sent, most }).toEqual({ sent: texts, most: concurrency });
    },
  );

  test.each([1, 3])("reports the failure of part %i after the other parts have finished", async (failing) => {
    let sending = 0;
    const send = async (_, number) => {
      if (number === failing) throw new Error("refused");
      sending++;
      await new Promise((done) => setTimeout(done, 20));
      sending--;
    };
    await expect(sendUploadParts(parts(), send, 2)).rejects.toThrow("refused");
    expect(sending).toBe(0);
  });

  test("stops when a part fails", async () => {
    const sent: number[] = [];
    const sending = sendUploadParts(parts(), async (_, number) => {
      sent.push(number);
      if (number === 2) throw new Error("refused");
    });
    await expect(sending).rejects.toThrow("refused");
    expect(sent).toEqual([1, 2]);
  });

  test("waits for the part in flight when the source fails", async () => {
    let sent = 0;
    const source = Readable.from(
      (function* () {
        yield Buffer.from("abcdefgh");
        throw new Error("the disk is gone");
      })(),
    );
    const sending = sendUploadParts(splitIntoUploadParts(source, 4), async () => {
      await new Promise((done) => setTimeout(done, 20));
      sent++;
    });
    await expect(sending).rejects.toThrow("the disk is gone");
    expect(sent).toBe(1);
  });
});
