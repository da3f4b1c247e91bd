/** The CPU architectures that images are built for, as OCI and Debian name them. */
export type CpuArchitecture = "amd64" | "arm64";

interface ArchitectureFacts {
  /** Debian's library directory under /usr/lib. */
  readonly libraries: string;
  /** The glibc dynamic loader, which every executable refers to. */
  readonly loader: string;
  /** The value of `process.arch`. */
  readonly node: string;
}

export const CPU_ARCHITECTURES: Readonly<Record<CpuArchitecture, ArchitectureFacts>> = {
  amd64: { libraries: "x86_64-linux-gnu", loader: "lib64/ld-linux-x86-64.so.2", node: "x64" },
  arm64: { libraries: "aarch64-linux-gnu", loader: "lib/ld-linux-aarch64.so.1", node: "arm64" },
};

export const isCpuArchitecture = (text: string): text is CpuArchitecture =>
  Object.hasOwn(CPU_ARCHITECTURES, text);
