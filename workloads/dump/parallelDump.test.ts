import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, test, vi } from "vitest";
import { formatDumpPartName } from "../repository/catalog/dump";
import { ParallelSectionWriter, chooseDumpSessionCount } from "./parallelDump";

function startWriting(sessions: number) {
  const reading: ((error?: Error) => void)[] = [];
  const largeTable = (rows: string) =>
    async function* (): AsyncGenerator<Buffer> {
      await new Promise<void>((resolve, reject) =>
        reading.push((error) => (error ? reject(error) : resolve())),
      );
      yield Buffer.from(rows);
    };
  const file = [..."aAbBcCd"].map((letter) => (letter < "a" ? largeTable(letter) : Buffer.from(letter)));
  const sections: string[] = [];
  const writer = new ParallelSectionWriter(sessions);
  const written = writer
    .write(Readable.from(file), async (data, section) => void (sections[section] = await text(data)))
    .then(() => writer.drain());
  return { reading, sections, written, writer };
}

test("dumps as many large tables at once as it has sessions, and keeps the order of the file", async () => {
  const { reading, sections, written } = startWriting(2);
  await vi.waitFor(() => expect(reading).toHaveLength(2));
  reading[1]();
  await vi.waitFor(() => expect(reading).toHaveLength(3));
  reading[2]();
  reading[0]();
  await written;
  expect(sections.join("")).toBe("aAbBcCd");
});

test("a failed table fails the dump at once, and the others can then be awaited", async () => {
  const { reading, sections, written, writer } = startWriting(2);
  await vi.waitFor(() => expect(reading).toHaveLength(2));
  reading[1](new Error("unreadable"));
  await expect(written).rejects.toThrow("unreadable");
  setImmediate(() => reading[0]());
  await writer.settle();
  expect(sections.join("")).toBe("aAb");
});

test("the parts of all sections sort in the order in which they are loaded", () => {
  const names = [0, 1, 2, 10].flatMap((section) =>
    [0, 1, 10].map((part) => formatDumpPartName({ holds: "database", database: "shop" }, part, section)),
  );
  expect([...names].sort()).toEqual(names);
  expect([...names].sort((a, b) => a.localeCompare(b, "en"))).toEqual(names);
});

test.each([
  [1, 2, 2],
  [1, 32, 4],
  [64, 32, 1],
])("%d concurrent uploads on %d cores allow %d sessions", (uploads, cores, sessions) => {
  expect(chooseDumpSessionCount(uploads, cores)).toBe(sessions);
});
