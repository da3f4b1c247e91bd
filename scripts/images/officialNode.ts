import { copyFileSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { LOCAL_IMAGE_NAMES } from "./names";
import { UNUSED_DEBIAN_PATHS, extractDebianRoot } from "./debian";
import { POD_NODEJS_BINARY } from "./node";
import { packImageLayer, writeOciLayout } from "./oci";

/**
 * A stand-in for the official `node:24-slim` image, which the sandbox cannot pull. It has the same Debian
 * release, Node.js path and user, and no Porpoise files.
 */
const SLIM = {
  suite: "bookworm",
  packages: ["base-files", "bash", "ca-certificates", "coreutils", "dash", "libc-bin", "libc6", "libstdc++6"],
  prune: [...UNUSED_DEBIAN_PATHS, "usr/share/perl5", "usr/share/debconf", "boot"],
  users: [{ name: "node", id: 1000 }],
} as const;

/** Builds the stand-in in `dir` and returns its OCI layout. Needs the network and takes about a minute. */
export async function buildOfficialNodejsStandIn(dir: string): Promise<string> {
  const root = join(dir, "root");
  await extractDebianRoot(root, SLIM);
  mkdirSync(join(root, "usr/local/bin"), { recursive: true });
  copyFileSync(POD_NODEJS_BINARY, join(root, "usr/local/bin/node"));
  // Only Porpoise's own images contain this package list.
  rmSync(join(root, "usr/share/porpoise"), { recursive: true, force: true });
  const layer = await packImageLayer(root, join(dir, "layer.tar"));
  rmSync(root, { recursive: true, force: true });
  const env = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"];
  return writeOciLayout(
    join(dir, "oci"),
    { name: LOCAL_IMAGE_NAMES.node, env, cmd: ["node"] },
    { layers: [layer] },
  );
}
