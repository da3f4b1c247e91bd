/**
 * `make test-arm64`: runs the supervisor, agent and mysqld of the arm64 images under QEMU, and checks that they
 * start, accept a write and stop. Emulation is ten times slower than native, so the run says nothing about
 * performance.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeNodejsBinary } from "../../scripts/images/node";
import { UserFacingError } from "../../scripts/lib/run";
import { reportScriptFailure } from "../../scripts/lib/fail";
import { LoopbackCluster } from "../kit/process/cluster";
import { waitUntil } from "../kit/waits";
import { unpackImageRoot } from "../../scripts/images/cache";

const LIMIT_MS = 1_800_000;
/** The -P variant preserves argv[0], which mysqld uses to find its files. */
const EMULATOR = "/usr/libexec/qemu-binfmt/aarch64-binfmt-P";
const BINFMT = "/proc/sys/fs/binfmt_misc";
const BINFMT_ENTRY = join(BINFMT, "porpoise-arm64");

/** The first 20 bytes of an arm64 ELF executable, and the mask of the bits to compare. */
const ARM64_ELF_MAGIC = {
  bytes: String.raw`\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00`,
  mask: String.raw`\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff`,
};

/** Makes the kernel run arm64 executables with QEMU in any root file system. Returns an undo function. */
function registerEmulator(): () => void {
  if (process.arch === "arm64" || existsSync(join(BINFMT, "qemu-aarch64"))) return () => undefined;
  if (!existsSync(EMULATOR)) throw new UserFacingError("qemu is missing: apt-get install qemu-user-static");
  const isMounted = existsSync(join(BINFMT, "register"));
  if (!isMounted) execFileSync("mount", ["-t", "binfmt_misc", "binfmt_misc", BINFMT]);
  const rule = [
    "",
    "porpoise-arm64",
    "M",
    "",
    ARM64_ELF_MAGIC.bytes,
    ARM64_ELF_MAGIC.mask,
    EMULATOR,
    "OPF",
  ].join(":");
  if (!existsSync(BINFMT_ENTRY)) writeFileSync(join(BINFMT, "register"), rule);
  return () => {
    writeFileSync(BINFMT_ENTRY, "-1");
    if (!isMounted) execFileSync("umount", [BINFMT]);
  };
}

async function main(): Promise<void> {
  const image = await unpackImageRoot("mysql-arm64");
  // The image's user must be able to reach Node.js, which rules out a cache in root's home directory.
  const directory = mkdtempSync(join(tmpdir(), "porpoise-arm64-"));
  chmodSync(directory, 0o755);
  const nodeBinary = join(directory, "node");
  const undo = registerEmulator();
  let cluster: LoopbackCluster | undefined;
  try {
    await writeNodejsBinary("arm64", nodeBinary);
    cluster = await LoopbackCluster.start({
      subnet: 59,
      members: 1,
      image,
      nodeBinary,
      intentLimitMs: LIMIT_MS,
      timing: { heartbeatMs: 1_000, electionTimeoutMs: 15_000 },
      env: { PORPOISE_PEER_TIMEOUT_MS: "30000", PORPOISE_WATCHDOG_GRACE_MS: "600000" },
    });
    const primary = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
    // The new primary creates the application database first.
    const create = () => primary.sql("CREATE TABLE IF NOT EXISTS app.orders (id INT PRIMARY KEY)");
    await waitUntil("the table to be created", async () => (await create()).length === 0, LIMIT_MS);
    await primary.sql("INSERT INTO app.orders VALUES (1)");
    const [machine] = await primary.sql("SELECT @@version_compile_machine machine, id FROM app.orders");
    await primary.terminate(600_000);
    assert.deepEqual({ ...machine }, { machine: "aarch64", id: 1 });
    assert.equal(primary.supervisor?.exitCode, 0);
    console.log("The arm64 instance started, stored a row and stopped cleanly.");
  } finally {
    await cluster?.close();
    undo();
    rmSync(directory, { recursive: true });
  }
}

main().catch(reportScriptFailure);
