import { expect, test } from "vitest";
import {
  readSampleTablespace,
  sampleMasterKeys,
  SAMPLE_TABLESPACE_PAGE_SIZES,
} from "../../../test/samples/tablespaces";
import { crc32c } from "./checksums";
import { checkTablespace } from "./tablespace";

const PAGE = SAMPLE_TABLESPACE_PAGE_SIZES.plain;
const check = (file: Buffer) => checkTablespace([file], sampleMasterKeys);

test("computes the standard check value of CRC-32C", () => {
  expect(crc32c(Buffer.from("123456789"))).toBe(0xe3069283);
});

test("accepts an intact tablespace, including its unused pages", async () => {
  expect(await check(readSampleTablespace("plain"))).toEqual({ verified: 5, withoutChecksum: 0 });
});

test.each(Object.entries(SAMPLE_TABLESPACE_PAGE_SIZES))(
  "%s: verifies each page and finds a flipped bit in it",
  async (name, pageBytes) => {
    const file = readSampleTablespace(name);
    expect((await check(file)).verified).toBe(5);
    for (let page = 0; page < 5; page += 1) {
      const damaged = Buffer.from(file);
      damaged[page * pageBytes + 47] ^= 0x40;
      expect((await check(damaged)).corruptPage).toMatchObject({ page, fault: "checksum" });
    }
  },
);

test.each<[string, string, number, (file: Buffer) => Buffer]>([
  ["a zeroed page", "zeroed", 4, (file) => file.fill(0, 4 * PAGE, 5 * PAGE)],
  ["a zeroed file", "zeroed", 0, (file) => file.fill(0)],
  ["a misdirected write", "misplaced", 4, (file) => file.copyWithin(4 * PAGE, 3 * PAGE, 4 * PAGE)],
  ["a torn trailer", "checksum", 4, (file) => file.fill(0, 5 * PAGE - 4, 5 * PAGE)],
  ["a truncated file", "truncated", 4, (file) => file.subarray(0, 4.5 * PAGE)],
  ["an empty file", "header", 0, (file) => file.subarray(0, 0)],
  ["an impossible page size", "header", 0, (file) => file.fill(0xff, 54, 58)],
])("reports %s", async (_, fault, page, damage) => {
  expect((await check(damage(readSampleTablespace("plain")))).corruptPage).toMatchObject({ page, fault });
});

test.each([undefined, Buffer.alloc(32)])(
  "does not pass encrypted pages without their master key (%#)",
  async (key) => {
    const { corruptPage } = await checkTablespace([readSampleTablespace("encrypted-lz4")], () => key);
    expect(corruptPage).toEqual({ page: 1, fault: "key" });
  },
);

test.each([100, PAGE, PAGE + 7])(
  "keeps nothing in a buffer of %i bytes that is overwritten",
  async (size) => {
    const file = readSampleTablespace("plain").fill(0, 4 * PAGE, 5 * PAGE);
    const buffer = Buffer.alloc(size);
    function* readIntoBuffer() {
      for (let at = 0; at < file.length; at += size)
        yield buffer.subarray(0, file.copy(buffer.fill(0), 0, at));
    }
    expect(await checkTablespace(readIntoBuffer(), sampleMasterKeys)).toEqual(await check(file));
  },
);
