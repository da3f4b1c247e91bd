/** Checks and installs the host prerequisites of the sandbox and of image builds. */
import { existsSync } from "node:fs";
import { step } from "./log";
import { Refusal, run, trySync } from "./run";

/** A required file and the Debian package that provides it. */
export interface Requirement {
  readonly file: string;
  readonly package: string;
}

const REQUIREMENTS: readonly Requirement[] = [
  { file: "/usr/bin/containerd", package: "containerd" },
  { file: "/usr/sbin/runc", package: "runc" },
  { file: "/usr/lib/cni/bridge", package: "containernetworking-plugins" },
  { file: "/usr/sbin/iptables", package: "iptables" },
  { file: "/usr/sbin/conntrack", package: "conntrack" },
  { file: "/usr/sbin/ip", package: "iproute2" },
  { file: "/usr/bin/mmdebstrap", package: "mmdebstrap" },
  { file: "/usr/bin/gcc", package: "gcc" },
  { file: "/usr/lib/x86_64-linux-gnu/libc.a", package: "libc6-dev" },
  { file: "/usr/bin/nsenter", package: "util-linux" },
  { file: "/bin/busybox", package: "busybox-static" },
  { file: "/usr/bin/socat", package: "socat" },
  { file: "/usr/sbin/mkfs.ext4", package: "e2fsprogs" },
  { file: "/usr/bin/openssl", package: "openssl" },
];

/** Lists the packages whose files do not exist. `extra` adds requirements that only some tests have. */
export const missingPackages = (
  exists: (file: string) => boolean,
  more: readonly Requirement[] = [],
): string[] =>
  [...REQUIREMENTS, ...more].filter((needed) => !exists(needed.file)).map((needed) => needed.package);

/** @throws UserFacingError if this process cannot create network namespaces and mounts. */
export function requirePrivileges(): void {
  const capable = process.getuid?.() === 0 && trySync("unshare", ["--net", "--mount", "true"]) !== undefined;
  if (!capable) {
    throw new Refusal(
      "The sandbox creates network namespaces, mounts and cgroups: run it as root with CAP_SYS_ADMIN and CAP_NET_ADMIN.",
    );
  }
}

/** @throws UserFacingError if packages are missing and this process cannot install them. */
export async function requirePackages(more: readonly Requirement[] = []): Promise<void> {
  const missing = missingPackages(existsSync, more);
  if (missing.length === 0) return;
  const list = missing.join(" ");
  if (process.getuid?.() !== 0 || !existsSync("/usr/bin/apt-get")) {
    throw new Refusal(`Required packages are missing. On Debian, install them with: apt-get install ${list}`);
  }
  await step(`installed ${list}`, async () => {
    const env = { DEBIAN_FRONTEND: "noninteractive" };
    await run("apt-get", ["update", "-q"], { env, timeoutMs: 300_000 });
    const install = ["install", "-qy", "--no-install-recommends", ...missing];
    await run("apt-get", install, { env, timeoutMs: 900_000 });
    stopSystemContainerd();
  });
}

/** The sandbox runs its own containerd processes, so the package's service would only waste memory. */
function stopSystemContainerd(): void {
  if (existsSync("/run/systemd/system")) trySync("systemctl", ["disable", "--now", "containerd.service"]);
}
