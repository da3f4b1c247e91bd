/** Corrupts samples in realistic ways: bit flips, truncation, repeated sections and out-of-range numbers. */
import type { RandomNumberSource } from "../kit/random";

/** Tokens that often break parsers. */
const EDGE_CASE_TOKENS = [
  ...["", "0", "-1", "1e999", "9007199254740993", "18446744073709551615", "99999999999999999999", "0x10"],
  ...[
    "null",
    "true",
    "[]",
    "{}",
    '"',
    "'",
    "`",
    "\\",
    "\\u0000",
    "\0",
    "__proto__",
    "constructor",
    "%%%%%%%%",
    "_",
  ],
  ...[
    "\r\n",
    "\r",
    "\n\n",
    "\uFEFF",
    "é",
    "東",
    "🐬",
    "/*!",
    "*/",
    "-- ",
    ";",
    "DELIMITER ;;",
    ":",
    "-",
    ",",
    "..",
    "/",
  ],
].map((word) => Buffer.from(word));
const MAX_INPUT_BYTES = 1 << 20;

const randomInteger = (random: RandomNumberSource, below: number): number => Math.floor(random() * below);
const pick = <T>(random: RandomNumberSource, from: readonly T[]): T =>
  from[randomInteger(random, from.length)] as T;

type Mutation = (bytes: Buffer, random: RandomNumberSource, others: readonly Buffer[]) => Buffer;

const splice = (bytes: Buffer, at: number, inserted: Buffer, deleteCount = 0): Buffer =>
  Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + deleteCount)]);

const MUTATIONS: readonly Mutation[] = [
  (bytes, random) => {
    const result = Buffer.from(bytes);
    const at = randomInteger(random, result.length);
    if (at < result.length) result[at] = (result[at] ?? 0) ^ (1 << randomInteger(random, 8));
    return result;
  },
  (bytes, random) =>
    splice(bytes, randomInteger(random, bytes.length), Buffer.of(pick(random, [0, 1, 0x7f, 0x80, 0xff])), 1),
  (bytes, random) => bytes.subarray(0, randomInteger(random, bytes.length + 1)),
  (bytes, random) =>
    splice(bytes, randomInteger(random, bytes.length), Buffer.alloc(0), 1 + randomInteger(random, 32)),
  (bytes, random) => splice(bytes, randomInteger(random, bytes.length + 1), pick(random, EDGE_CASE_TOKENS)),
  (bytes, random) =>
    splice(
      bytes,
      randomInteger(random, bytes.length + 1),
      pick(random, EDGE_CASE_TOKENS),
      1 + randomInteger(random, 16),
    ),
  (bytes, random) => {
    const at = randomInteger(random, bytes.length);
    const part = bytes.subarray(at, at + 1 + randomInteger(random, 64));
    return splice(
      bytes,
      at,
      Buffer.concat(Array.from({ length: 1 + randomInteger(random, 200) }, () => part)),
    );
  },
  (bytes, random, others) => {
    const other = pick(random, others);
    return Buffer.concat([
      bytes.subarray(0, randomInteger(random, bytes.length)),
      other.subarray(randomInteger(random, other.length)),
    ]);
  },
];

/** Applies one to six mutations to a random sample. The result depends only on `random`. */
export function mutateSampleBytes(samples: readonly Buffer[], random: RandomNumberSource): Buffer {
  let bytes = pick(random, samples);
  for (let left = 1 + randomInteger(random, 6); left > 0; left -= 1)
    bytes = pick(random, MUTATIONS)(bytes, random, samples).subarray(0, MAX_INPUT_BYTES);
  return bytes;
}

const VALUES = [
  null,
  true,
  false,
  0,
  -1,
  1.5,
  1e300,
  2 ** 53,
  "",
  "x",
  "x".repeat(300),
  [],
  {},
  [null],
  { a: 1 },
];

/** Changes or deletes values in a JSON sample, which stays syntactically valid. */
export function mutateSampleJson(samples: readonly Buffer[], random: RandomNumberSource): Buffer {
  const root: unknown = JSON.parse(pick(random, samples).toString());
  for (let left = 1 + randomInteger(random, 3); left > 0; left -= 1) mutateRandomField(root, random);
  return Buffer.from(JSON.stringify(root));
}

function mutateRandomField(root: unknown, random: RandomNumberSource): void {
  let at = root;
  for (;;) {
    if (typeof at !== "object" || at === null) return;
    const fields = at as Record<string, unknown>;
    const name = pick(random, Object.keys(fields));
    if (name === undefined) return;
    const below = fields[name];
    if (typeof below === "object" && below !== null && random() < 0.7) {
      at = below;
      continue;
    }
    if (random() < 0.2) delete fields[name];
    else if (typeof below === "string" && random() < 0.5)
      fields[name] = mutateSampleBytes([Buffer.from(below)], random).toString();
    else fields[name] = structuredClone(pick(random, VALUES));
    return;
  }
}
