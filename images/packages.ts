import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import type { PackageName } from "../api/wire/packages";
import type { PackedPrograms } from "../scripts/install/program";
import { bundle } from "./bundle";
import { bundleStandalone } from "./standalone";

/**
 * Packs Porpoise's bundles reproducibly for ConfigMaps (api/wire/packages.ts). When run as a script, it
 * writes the checkout's packages to dist/.
 */

const ROOT = join(__dirname, "..");
const PROGRAMS = join(ROOT, "dist/agent");
const MODULE = "pepr-porpoise.js";
export const PACKAGES_FILE = join(ROOT, "dist/packages.json");

/** A ConfigMap is limited to 1 MiB, including its name and labels. */
const PIECE_BYTES = 700 * 1_024;

const FILES: Readonly<Record<PackageName, readonly string[]>> = {
  module: [MODULE],
  // Files are read in this order, although nothing starts until all of them are unpacked.
  agent: ["supervisor.js", "agent.js"],
  backup: ["backup.js", "metrics.js", "guide.js", "import.sed"],
};

/** Compresses files, keyed by name, into the format that the init container's unpack script reads. */
export function packed(
  name: PackageName,
  files: Readonly<Record<string, Buffer>>,
  pieceBytes = PIECE_BYTES,
): PackedPrograms {
  const list = Object.entries(files).map(([file, content]) => [file, content.length]);
  const plain = Buffer.concat([Buffer.from(`${JSON.stringify(list)}\n`), ...Object.values(files)]);
  // This is 10% smaller than gzip. The highest quality would save another 10% but take half a minute.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  const whole = brotliCompressSync(plain, { params });
  const pieces = Math.ceil(whole.length / pieceBytes);
  // The chunks are reassembled in the order of their names, so their numbers must have one digit.
  if (pieces > 10)
    throw new Error(`package ${name} needs ${pieces} ConfigMaps, but at most 10 are supported`);
  const contents = Array.from({ length: pieces }, (_, at) =>
    whole.subarray(at * pieceBytes, (at + 1) * pieceBytes).toString("base64"),
  );
  return { name, digest: createHash("sha256").update(whole).digest("hex"), pieces, contents };
}

/** Bundles and packs all programs of the checkout. @throws if a build fails. */
async function packPrograms(): Promise<void> {
  const standalone = join(ROOT, "dist/standalone", MODULE);
  const [missing] = await Promise.all([bundle(), bundleStandalone(ROOT, standalone)]);
  if (missing.length > 0) throw new Error(`missing entry points: ${missing.join(", ")}`);
  const pathOf = (file: string): string => (file === MODULE ? standalone : join(PROGRAMS, file));
  const all = Object.entries(FILES).map(([name, files]) =>
    packed(name as PackageName, Object.fromEntries(files.map((file) => [file, readFileSync(pathOf(file))]))),
  );
  mkdirSync(dirname(PACKAGES_FILE), { recursive: true });
  const fresh = `${PACKAGES_FILE}.${process.pid}`;
  writeFileSync(fresh, JSON.stringify(all));
  renameSync(fresh, PACKAGES_FILE);
}

if (require.main === module) {
  packPrograms().catch((error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  });
}
