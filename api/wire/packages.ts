/**
 * Without a Porpoise image, the program bundles are delivered in ConfigMaps and unpacked by an init
 * container. The installer creates them in its own namespace, and the controller copies them to the clusters'
 * namespaces. Pure.
 */
import { LABEL, MANAGER_NAME } from "../kinds/labels";

/** `module` is the controller and admission, `agent` runs alongside mysqld, and `backup` runs in Jobs. */
export type BundleName = "module" | "agent" | "backup";

/** A bundle, identified by its content. */
export interface ProgramBundle {
  readonly name: BundleName;
  /** The SHA-256 of the concatenated chunks. */
  readonly digest: string;
  /** The number of chunks, each of which is a ConfigMap. */
  readonly pieces: number;
}

export interface BundleChunk {
  readonly configMap: string;
  /** The ConfigMap's only key, which is also the file name in a pod. */
  readonly file: string;
}

const DIGEST_PREFIX_LENGTH = 16;

export function listBundleChunks({ name, digest, pieces }: ProgramBundle): readonly BundleChunk[] {
  const common = `porpoise-${name}-${digest.slice(0, DIGEST_PREFIX_LENGTH)}`;
  return Array.from({ length: pieces }, (_, at) => ({
    configMap: pieces === 1 ? common : `${common}-${at}`,
    file: `${name}-${at}`,
  }));
}

export const BUNDLE_CHUNKS_FOLDER = "/porpoise-packages";
/**
 * The target folder for containers that run on the same image as the init container. It differs from
 * POD_PATHS.bin, because an older Porpoise image, which can also be used, has its Node.js there.
 */
export const UNPACKED_BUNDLES_FOLDER = "/porpoise-bin";

/**
 * The init container's script. It is in the pod template, so that write access to ConfigMaps is not enough to
 * change what runs. A bundle is compressed, and starts with a line that lists its files and sizes. Files are
 * replaced atomically, because an older agent may be running. Node.js is copied in chunks, as in
 * scripts/images/initContainer.ts.
 */
const UNPACK_SCRIPT = `const fs = require("node:fs"), { createHash } = require("node:crypto");
const [from, to, ...asked] = process.argv.slice(1);
const put = (name, write) => {
  const fresh = to + "/." + name;
  write(fresh);
  fs.chmodSync(fresh, 0o755);
  fs.renameSync(fresh, to + "/" + name);
};
const copyNode = (fresh) => {
  const [source, target, piece] = [fs.openSync(process.execPath), fs.openSync(fresh, "w"), Buffer.alloc(4 << 20)];
  for (let bytes; (bytes = fs.readSync(source, piece)) > 0; fs.fdatasyncSync(target))
    fs.writeFileSync(target, piece.subarray(0, bytes));
};
for (const one of asked) {
  if (one === "node") { put(one, copyNode); continue; }
  const [name, digest] = one.split(":");
  const pieces = fs.readdirSync(from).filter((file) => file.startsWith(name + "-")).sort();
  const packed = Buffer.concat(pieces.map((file) => fs.readFileSync(from + "/" + file)));
  const found = createHash("sha256").update(packed).digest("hex");
  if (found !== digest) throw new Error("package " + name + " is not as it was made: its SHA-256 is " + found);
  const whole = require("node:zlib").brotliDecompressSync(packed);
  let end = whole.indexOf(10) + 1;
  for (const [file, size] of JSON.parse(whole.subarray(0, end))) {
    const start = end;
    end += size;
    put(file, (fresh) => fs.writeFileSync(fresh, whole.subarray(start, end)));
  }
}
`;

/** Unpacks the bundles into `to`. With `withNode`, it also copies the Node.js of the container's image. */
export const buildUnpackCommand = (
  to: string,
  packages: readonly ProgramBundle[],
  { withNode }: { readonly withNode: boolean },
): string[] => [
  ...["node", "-e", UNPACK_SCRIPT, BUNDLE_CHUNKS_FOLDER, to],
  ...(withNode ? ["node"] : []),
  ...packages.map(({ name, digest }) => `${name}:${digest}`),
];

/** The ConfigMap holds one chunk. It is immutable, because each release uses new names. */
export function buildBundleConfigMap(chunk: BundleChunk, { data, namespace }: ChunkContent) {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: chunk.configMap,
      namespace,
      labels: { [LABEL.managedBy]: MANAGER_NAME, [LABEL.package]: chunk.file.replace(/-\d+$/, "") },
    },
    immutable: true,
    binaryData: { [chunk.file]: data },
  };
}

interface ChunkContent {
  /** In base64. */
  readonly data: string;
  readonly namespace: string;
}

/** Mounts the chunks of these bundles in one folder. */
export const buildBundleVolume = (packages: readonly ProgramBundle[]) => ({
  name: "packages",
  projected: {
    sources: packages.flatMap(listBundleChunks).map(({ configMap }) => ({ configMap: { name: configMap } })),
  },
});
