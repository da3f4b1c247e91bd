import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import type { BundleName } from "../../api/wire/packages";
import type { PackedBundles } from "../../cli/install/moduleDelivery";
import { bundlePodPrograms } from "./bundle";
import { bundleStandaloneModule } from "./standalone";

/**
 * Packs Porpoise's bundles reproducibly for ConfigMaps (api/wire/packages.ts). When run as a script, it
 * writes the checkout's packages to dist/.
 */

const ROOT = join(__dirname, "../..");
const BUNDLE_DIR = join(ROOT, "dist/agent");
const MODULE = "pepr-porpoise.js";
export const PACKED_BUNDLES_FILE = join(ROOT, "dist/packages.json");

/** A ConfigMap is limited to 1 MiB, including its name and labels. */
const MAX_CHUNK_BYTES = 700 * 1_024;

const FILES: Readonly<Record<BundleName, readonly string[]>> = {
  module: [MODULE],
  // Files are read in this order, although nothing starts until all of them are unpacked.
  agent: ["supervisor.js", "agent.js"],
  backup: ["backup.js", "metrics.js", "guide.js", "import.sed"],
};

/** Compresses files, keyed by name, into the format that the init container's unpack script reads. */
export function packBundlesForConfigMaps(
  name: BundleName,
  files: Readonly<Record<string, Buffer>>,
  chunkBytes = MAX_CHUNK_BYTES,
): PackedBundles {
  const list = Object.entries(files).map(([file, content]) => [file, content.length]);
  const plain = Buffer.concat([Buffer.from(`${JSON.stringify(list)}\n`), ...Object.values(files)]);
  // Quality 10 is 10% smaller than 9, and keeps the npm package under 3 MB. Quality 11 takes half a minute.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 10, [constants.BROTLI_PARAM_LGWIN]: 24 };
  const compressed = brotliCompressSync(plain, { params });
  const pieces = Math.ceil(compressed.length / chunkBytes);
  // The chunks are reassembled in the order of their names, so their numbers must have one digit.
  if (pieces > 10)
    throw new Error(`package ${name} needs ${pieces} ConfigMaps, but at most 10 are supported`);
  const contents = Array.from({ length: pieces }, (_, at) =>
    compressed.subarray(at * chunkBytes, (at + 1) * chunkBytes).toString("base64"),
  );
  return { name, digest: createHash("sha256").update(compressed).digest("hex"), pieces, contents };
}

/** Bundles and packs all programs of the checkout. @throws if a build fails. */
async function packPrograms(): Promise<void> {
  const standalone = join(ROOT, "dist/standalone", MODULE);
  const [missing] = await Promise.all([bundlePodPrograms(), bundleStandaloneModule(ROOT, standalone)]);
  if (missing.length > 0) throw new Error(`missing entry points: ${missing.join(", ")}`);
  const pathOf = (file: string): string => (file === MODULE ? standalone : join(BUNDLE_DIR, file));
  const all = Object.entries(FILES).map(([name, files]) =>
    packBundlesForConfigMaps(
      name as BundleName,
      Object.fromEntries(files.map((file) => [file, readFileSync(pathOf(file))])),
    ),
  );
  mkdirSync(dirname(PACKED_BUNDLES_FILE), { recursive: true });
  const fresh = `${PACKED_BUNDLES_FILE}.${process.pid}`;
  writeFileSync(fresh, JSON.stringify(all));
  renameSync(fresh, PACKED_BUNDLES_FILE);
}

if (require.main === module) {
  packPrograms().catch((error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  });
}
