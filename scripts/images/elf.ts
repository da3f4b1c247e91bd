/** Reads the system requirements of an executable or library from its ELF file. */

export interface ElfRequirements {
  /** A value of `process.arch`. */
  readonly architecture: string;
  /** Shared libraries, such as `libstdc++.so.6`. */
  readonly libraries: readonly string[];
  /** Symbol versions, such as `GLIBC_2.28`. */
  readonly versions: readonly string[];
}

const MACHINES: Readonly<Record<number, string>> = { 62: "x64", 183: "arm64" };
const DYNAMIC = 6;
const VERSIONS_NEEDED = 0x6ffffffe;
const NEEDED = 1n;

interface Section {
  readonly type: number;
  readonly content: Buffer;
  /** Index of the section that holds this section's string table. */
  readonly stringTableIndex: number;
}

/** @throws Error unless the file is a 64-bit little-endian ELF file. */
export function readElfRequirements(file: Buffer): ElfRequirements {
  if (file.readUInt32BE(0) !== 0x7f454c46 || file.readUInt16BE(4) !== 0x0201)
    throw new Error("the file is not a 64-bit little-endian ELF file");
  const sections = readSections(file);
  const readString = ({ stringTableIndex }: Section, at: number): string => {
    const content = sections[stringTableIndex]?.content ?? Buffer.alloc(0);
    return content.toString("latin1", at, content.indexOf(0, at));
  };
  const ofType = (wanted: number): readonly Section[] => sections.filter(({ type }) => type === wanted);
  return {
    architecture: MACHINES[file.readUInt16LE(18)] ?? "unknown",
    libraries: ofType(DYNAMIC).flatMap((one) =>
      readLibraryNameOffsets(one.content).map((at) => readString(one, at)),
    ),
    versions: ofType(VERSIONS_NEEDED).flatMap((one) =>
      readVersionNameOffsets(one.content).map((at) => readString(one, at)),
    ),
  };
}

function readSections(file: Buffer): readonly Section[] {
  const [start, size, count] = [
    Number(file.readBigUInt64LE(40)),
    file.readUInt16LE(58),
    file.readUInt16LE(60),
  ];
  return Array.from({ length: count }, (_, index) => {
    const header = file.subarray(start + index * size);
    const from = Number(header.readBigUInt64LE(24));
    const content = file.subarray(from, from + Number(header.readBigUInt64LE(32)));
    return { type: header.readUInt32LE(4), stringTableIndex: header.readUInt32LE(40), content };
  });
}

/** The dynamic section consists of tag and value pairs, with 8 bytes for each half. */
function readLibraryNameOffsets(dynamic: Buffer): number[] {
  const found: number[] = [];
  for (let at = 0; at < dynamic.length; at += 16)
    if (dynamic.readBigUInt64LE(at) === NEEDED) found.push(Number(dynamic.readBigUInt64LE(at + 8)));
  return found;
}

/**
 * The table has a list of versions per library. Each entry holds the offset to the next, or 0 if it is the
 * last.
 */
function readVersionNameOffsets(table: Buffer): number[] {
  const found: number[] = [];
  for (let library = 0, next = -1; next !== 0; library += next) {
    next = table.readUInt32LE(library + 12);
    let version = library + table.readUInt32LE(library + 8);
    for (let left = table.readUInt16LE(library + 2); left > 0; left -= 1) {
      found.push(table.readUInt32LE(version + 8));
      version += table.readUInt32LE(version + 12);
    }
  }
  return found;
}

/** The libraries of Oracle Linux 9 slim, the oldest system that Porpoise's binaries must run on. */
export const ORACLE_LINUX_9_LIBRARIES = {
  libraries: /^(lib(c|m|dl|pthread|rt)\.so\.\d|libstdc\+\+\.so\.6|libgcc_s\.so\.1|ld-linux-.*)$/,
  /** glibc 2.34, and libstdc++ and libgcc of GCC 11. */
  newest: { GLIBC: "2.34", GLIBCXX: "3.4.29", CXXABI: "1.3.13", GCC: "7.0.0" },
} as const;

/** Lists the required libraries and symbol versions that Oracle Linux 9 does not provide. */
export function findUnmetElfRequirements({ libraries, versions }: ElfRequirements): string[] {
  const newest: Readonly<Record<string, string>> = ORACLE_LINUX_9_LIBRARIES.newest;
  const isNewer = (version: string): boolean => {
    const [, name = "", number = ""] = /^([A-Z]+)_([\d.]+)$/.exec(version) ?? [];
    const newestVersion = newest[name];
    return newestVersion === undefined || newestVersion.localeCompare(number, "en", { numeric: true }) < 0;
  };
  return [
    ...libraries.filter((name) => !ORACLE_LINUX_9_LIBRARIES.libraries.test(name)),
    ...versions.filter(isNewer),
  ];
}
