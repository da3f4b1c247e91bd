import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeOciArchive } from "../scripts/images/oci";
import { runHostCommand, pollUntilTrue } from "../scripts/lib/run";

/**
 * Builds the golden store: a containerd root with all rarely changing images imported and unpacked. A node
 * hard-links it in under a second, whereas an import would take minutes and a gigabyte.
 */
export async function buildGoldenImageStore(target: string, layouts: readonly string[]): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), "porpoise-golden-"));
  const root = `${target}.tmp`;
  rmSync(root, { recursive: true, force: true });
  mkdirSync(root, { recursive: true });
  const socket = join(work, "c.sock");
  const config = join(work, "config.toml");
  writeFileSync(config, renderStoreConfig(root, work, socket));
  const daemon = spawn("/usr/bin/containerd", ["--config", config], { stdio: "ignore" });
  const ended = new Promise<void>((done) => daemon.once("exit", () => done()));
  try {
    await pollUntilTrue("containerd for the golden store", 20_000, () => existsSync(socket));
    for (const layout of layouts) {
      const tar = await writeOciArchive(layout, join(work, "image.tar"));
      await runHostCommand("ctr", ["-a", socket, "-n", "k8s.io", "images", "import", tar], {
        timeoutMs: 600_000,
      });
    }
  } finally {
    daemon.kill("SIGTERM");
    await ended;
    rmSync(work, { recursive: true, force: true });
  }
  renameSync(root, target);
}

/** The CRI plugin is disabled, because it would look for a network and leave directories in the store. */
const renderStoreConfig = (root: string, work: string, socket: string): string => `version = 2
root = "${root}"
state = "${work}/state"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.devmapper"]
[grpc]
  address = "${socket}"
`;
