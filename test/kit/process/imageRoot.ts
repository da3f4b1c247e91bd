/**
 * Runs programs in an image's root file system as a container would: read-only, as the pod's user, and with
 * only the listed host directories visible.
 */
import { execFileSync } from "node:child_process";

/** The user and group of all Porpoise pods (capabilities/core/cluster/pods/security.ts). */
const POD_USER = "999:999";

/**
 * $1 is the root file system and $2 the number of directories that follow, each of which is mounted at its
 * host path. The remaining arguments are the command. The mounts are private to the process and its children.
 */
const CHROOT_SCRIPT = `set -e
lower=$1 count=$2; shift 2
mount -t tmpfs tmpfs /mnt
mkdir /mnt/upper /mnt/work /mnt/root
mount -t overlay -o "lowerdir=$lower,upperdir=/mnt/upper,workdir=/mnt/work" overlay /mnt/root
while [ "$count" -gt 0 ]; do
  mkdir -p "/mnt/root$1"
  mount --bind "$1" "/mnt/root$1"
  count=$((count - 1)); shift
done
for each in proc dev; do mount --rbind "/$each" "/mnt/root/$each"; done
mount -o remount,ro /mnt/root
exec chroot --userspec=${POD_USER} /mnt/root "$@"`;

/** Builds a command prefix that enters the image. `folders` are mounted read-write at their host paths. */
export const buildImageChrootCommand = (root: string, folders: readonly string[]): readonly string[] => [
  ...["unshare", "--mount", "--propagation=private", "sh", "-c", CHROOT_SCRIPT, "sh"],
  ...[root, String(folders.length), ...folders],
];

/** Has the effect that fsGroup has on a pod's volumes. */
export function chownToPodUser(folder: string): void {
  execFileSync("chown", ["-R", POD_USER, folder]);
}
