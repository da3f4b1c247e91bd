/**
 * Our programs where no image of ours is: packed into ConfigMaps, and unpacked by an init container. An
 * installation brings them to its own namespace, and the controller to those of clusters. Pure.
 */
import { LABEL, MANAGER } from "../kinds/labels";

/** `module`: controller and admission; `agent`: what runs beside mysqld; `backup`: the program of Jobs. */
export type PackageName = "module" | "agent" | "backup";

/** A package, named by what is in it. */
export interface ProgramPackage {
  readonly name: PackageName;
  /** SHA-256 of all pieces, joined. */
  readonly digest: string;
  /** How many ConfigMaps it takes. */
  readonly pieces: number;
}

export interface PackagePiece {
  readonly configMap: string;
  /** The ConfigMap's one key, and the file in a pod. */
  readonly file: string;
}

const DIGITS = 16;

export function piecesOf({ name, digest, pieces }: ProgramPackage): readonly PackagePiece[] {
  const common = `porpoise-${name}-${digest.slice(0, DIGITS)}`;
  return Array.from({ length: pieces }, (_, at) => ({
    configMap: pieces === 1 ? common : `${common}-${at}`,
    file: `${name}-${at}`,
  }));
}

/** Where a container finds the pieces. */
export const PACKAGES_FOLDER = "/porpoise-packages";
/**
 * Where they are unpacked, for who runs on the same image. Not POD_PATHS.bin: a former image of ours, which
 * serves as well, has its Node.js there.
 */
export const UNPACKED_FOLDER = "/porpoise-bin";

/**
 * The init container's own program. It stands in the pod's template, not in a ConfigMap: so who may write
 * ConfigMaps alone cannot change what runs. A package is compressed; in it, a line with names and sizes comes
 * before the files. Each file appears whole or not at all: an older agent may be running. Node.js is copied
 * in pieces, as by images/install.ts.
 */
const UNPACK = `const fs = require("node:fs"), { createHash } = require("node:crypto");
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

/** Unpacks these into the folder `to`, with the Node.js of the container's image where that is asked for. */
export const unpackCommand = (
  to: string,
  packages: readonly ProgramPackage[],
  { withNode }: { readonly withNode: boolean },
): string[] => [
  ...["node", "-e", UNPACK, PACKAGES_FOLDER, to],
  ...(withNode ? ["node"] : []),
  ...packages.map(({ name, digest }) => `${name}:${digest}`),
];

/** An object that holds one piece. Nobody changes it: another release has other names. */
export function packageConfigMap(piece: PackagePiece, { data, namespace }: PackageContent) {
  return {
    ...{ apiVersion: "v1", kind: "ConfigMap" },
    metadata: {
      ...{ name: piece.configMap, namespace },
      labels: { [LABEL.managedBy]: MANAGER, [LABEL.package]: piece.file.replace(/-\d+$/, "") },
    },
    immutable: true,
    binaryData: { [piece.file]: data },
  };
}

interface PackageContent {
  /** In base64. */
  readonly data: string;
  readonly namespace: string;
}

/** The pieces of these packages, as files of one folder of a pod. */
export const packageVolume = (packages: readonly ProgramPackage[]) => ({
  name: "packages",
  projected: {
    sources: packages.flatMap(piecesOf).map(({ configMap }) => ({ configMap: { name: configMap } })),
  },
});
