import {
  closeSync,
  existsSync,
  ftruncateSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { bundleEntryPoint } from "../../../../scripts/images/bundle";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { runHostCommand } from "../../../../scripts/lib/run";

/** Streams 1.5 GiB through the page cache, runs code for the first time, and prints the event loop's disk reads. */
const PROGRAM = `
const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const countMajorFaults = () => Number(fs.readFileSync("/proc/thread-self/stat", "utf8").split(" ")[11]);
if (process.argv[2] === "resident") require("./residentCode.cjs").keepProgramCodeResident();
(async () => {
  const file = await fs.promises.open("binlog");
  const buffer = Buffer.alloc(1 << 20);
  for (let mib = 0; mib < 1_536; mib++) {
    for (let reader = 0; reader < 3; reader++) await file.read(buffer, 0, buffer.length, mib << 20);
    await sleep(10);
  }
  const before = countMajorFaults();
  require("node:crypto").generateKeyPairSync("ec", { namedCurve: "P-256" });
  require("node:tls").createSecureContext();
  "a".localeCompare("b");
  console.log(String(countMajorFaults() - before));
})();`;

async function countMajorFaults(mode) {
  // /tmp may be a tmpfs, whose pages are never evicted.
  const folder = mkdtempSync("/var/tmp/porpoise-resident-");
  const isV2 = existsSync("/sys/fs/cgroup/cgroup.controllers");
  const cgroup = join("/sys/fs/cgroup", isV2 ? "" : "memory", `porpoise-${mode}-${process.pid}`);
  mkdirSync(cgroup);
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
    rmdirSync(cgroup);
  });
  writeFileSync(join(cgroup, isV2 ? "memory.max" : "memory.limit_in_bytes"), "600M");
  const binlog = openSync(join(folder, "binlog"), "w");
  ftruncateSync(binlog, 1_536 << 20);
  closeSync(binlog);
  writeFileSync(join(folder, "program.cjs"), PROGRAM);
  await bundleEntryPoint(CHECKOUT_ROOT, "agent/runtime/residentCode.ts", join(folder, "residentCode.cjs"));
  const script = `echo $$ >"$1/cgroup.procs" && dd if="$2" of=node bs=4M conv=fsync status=none &&
    chmod +x node && exec ./node program.cjs "$3"`;
  const args = ["-c", script, "sh", cgroup, process.execPath, mode];
  return Number(await runHostCommand("sh", args, { cwd: folder, timeoutMs: 240_000 }));
}

it("keeps the event loop from reading its code from disk after the page cache has turned over", async () => {
  expect(await countMajorFaults("control")).toBeGreaterThan(0);
  expect(await countMajorFaults("resident")).toBe(0);
});
