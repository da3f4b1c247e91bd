/** Checks and installs the host prerequisites of the sandbox and of image builds. */
import { existsSync } from "node:fs";
import { runLoggedStep } from "./log";
import { UserFacingError, runHostCommand, tryHostCommandSync } from "./run";

/** A required file and the Debian package that provides it. */
export interface AptRequirement {
  readonly file: string;
  readonly package: string;
}

const REQUIREMENTS: readonly AptRequirement[] = [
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
export const findMissingAptPackages = (
  exists: (file: string) => boolean,
  extra: readonly AptRequirement[] = [],
): string[] =>
  [...REQUIREMENTS, ...extra].filter((needed) => !exists(needed.file)).map((needed) => needed.package);

/** @throws UserFacingError if this process cannot create network namespaces and mounts. */
export function requireRootPrivileges(): void {
  const capable =
    process.getuid?.() === 0 && tryHostCommandSync("unshare", ["--net", "--mount", "true"]) !== undefined;
  if (!capable) {
    throw new UserFacingError(
      "The sandbox creates network namespaces, mounts and cgroups: run it as root with CAP_SYS_ADMIN and CAP_NET_ADMIN.",
    );
  }
}

/** @throws UserFacingError if packages are missing and this process cannot install them. */
export async function installMissingAptPackages(extra: readonly AptRequirement[] = []): Promise<void> {
  const missing = findMissingAptPackages(existsSync, extra);
  if (missing.length === 0) return;
  const list = missing.join(" ");
  if (process.getuid?.() !== 0 || !existsSync("/usr/bin/apt-get")) {
    throw new UserFacingError(
      `Required packages are missing. On Debian, install them with: apt-get install ${list}`,
    );
  }
  await runLoggedStep(`installed ${list}`, async () => {
    const env = { DEBIAN_FRONTEND: "noninteractive" };
    await runHostCommand("apt-get", ["update", "-q"], { env, timeoutMs: 300_000 });
    const install = ["install", "-qy", "--no-install-recommends", ...missing];
    await runHostCommand("apt-get", install, { env, timeoutMs: 900_000 });
    stopSystemContainerd();
  });
}

/** The sandbox runs its own containerd processes, so the package's service would only waste memory. */
function stopSystemContainerd(): void {
  if (existsSync("/run/systemd/system"))
    tryHostCommandSync("systemctl", ["disable", "--now", "containerd.service"]);
}
