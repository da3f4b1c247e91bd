/** Corrupts samples in realistic ways: bit flips, truncation, repeated sections and out-of-range numbers. */
import type { Random } from "../../testkit/random";

/** Tokens that often break parsers. */
const WORDS = [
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
const LONGEST = 1 << 20;

const whole = (random: Random, below: number): number => Math.floor(random() * below);
const pick = <T>(random: Random, from: readonly T[]): T => from[whole(random, from.length)] as T;

type Change = (bytes: Buffer, random: Random, others: readonly Buffer[]) => Buffer;

const spliced = (bytes: Buffer, at: number, put: Buffer, instead = 0): Buffer =>
  Buffer.concat([bytes.subarray(0, at), put, bytes.subarray(at + instead)]);

const CHANGES: readonly Change[] = [
  (bytes, random) => {
    const made = Buffer.from(bytes);
    const at = whole(random, made.length);
    if (at < made.length) made[at] = (made[at] ?? 0) ^ (1 << whole(random, 8));
    return made;
  },
  (bytes, random) =>
    spliced(bytes, whole(random, bytes.length), Buffer.of(pick(random, [0, 1, 0x7f, 0x80, 0xff])), 1),
  (bytes, random) => bytes.subarray(0, whole(random, bytes.length + 1)),
  (bytes, random) => spliced(bytes, whole(random, bytes.length), Buffer.alloc(0), 1 + whole(random, 32)),
  (bytes, random) => spliced(bytes, whole(random, bytes.length + 1), pick(random, WORDS)),
  (bytes, random) =>
    spliced(bytes, whole(random, bytes.length + 1), pick(random, WORDS), 1 + whole(random, 16)),
  (bytes, random) => {
    const at = whole(random, bytes.length);
    const part = bytes.subarray(at, at + 1 + whole(random, 64));
    return spliced(bytes, at, Buffer.concat(Array.from({ length: 1 + whole(random, 200) }, () => part)));
  },
  (bytes, random, others) => {
    const other = pick(random, others);
    return Buffer.concat([
      bytes.subarray(0, whole(random, bytes.length)),
      other.subarray(whole(random, other.length)),
    ]);
  },
];

/** Applies one to six mutations to a random sample. The result depends only on `random`. */
export function mutated(samples: readonly Buffer[], random: Random): Buffer {
  let bytes = pick(random, samples);
  for (let left = 1 + whole(random, 6); left > 0; left -= 1)
    bytes = pick(random, CHANGES)(bytes, random, samples).subarray(0, LONGEST);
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
export function mutatedJson(samples: readonly Buffer[], random: Random): Buffer {
  const root: unknown = JSON.parse(pick(random, samples).toString());
  for (let left = 1 + whole(random, 3); left > 0; left -= 1) change(root, random);
  return Buffer.from(JSON.stringify(root));
}

function change(root: unknown, random: Random): void {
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
      fields[name] = mutated([Buffer.from(below)], random).toString();
    else fields[name] = pick(random, VALUES);
    return;
  }
}
