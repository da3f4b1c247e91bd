/**
 * `make faults N=… SEED=… [MEMBERS=1|2|3|5|2+witness] [FAULT=…] [TOPOLOGY=async|group|writers]
 * [DURABILITY=disk]`: injects faults into real agents and mysqlds. Prints a line per incident and a table by
 * fault, and writes out/faults.json. The first failed incident stops the run and saves diagnostics in
 * out/faults-failure/. The arguments `ci` and `ci group` select the faults that `make test` runs.
 */
import { join } from "node:path";
import { choice, setting } from "../../testkit/command/setting";
import { POD_ENV } from "../../api/wire/paths";
import { fail } from "../../testkit/command/terminal";
import { bundleOne } from "../../images/bundle";
import { compileHolder } from "../../images/holder";
import { NODE } from "../../images/node";
import { runInside, insideDirectory } from "./isolate";
import { createBridge } from "./network";
import { ciRuns, readRuns } from "./runs";
import { runAll } from "./run";
import { installMysqlPackage } from "../../testkit/process/mysqlPackage";
import { buildShim } from "./shim";
import { buildChecker } from "./history";
import type { SharedSettings } from "./cluster";
import { isOfGroup, TOPOLOGIES } from "./topologies";
import type { Disk } from "./member";

const ROOT = join(__dirname, "..", "..");
/** The checkout whose agents are tested. Defaults to this checkout. */
const SOURCE = process.env["SOURCE"] || ROOT;

async function main(): Promise<void> {
  const directory = insideDirectory();
  const isCi = process.argv.includes("ci");
  const topology = process.argv.includes("group") ? "group" : choice("TOPOLOGY", "raft", TOPOLOGIES);
  const isGroup = isOfGroup(topology);
  const runs = isCi ? ciRuns({ isGroup }) : readRuns(process.env);
  if (directory === undefined) {
    // Building the checker needs the host's network.
    await buildChecker();
    await installMysqlPackage();
    process.exitCode = await runInside([
      process.execPath,
      "--import",
      "tsx",
      __filename,
      ...process.argv.slice(2),
    ]);
    return;
  }
  await createBridge();
  const shared: SharedSettings = {
    directory,
    shimLibrary: await buildShim(directory),
    node: NODE,
    bundles: directory,
    dataMegabytes: setting("DATA_MB", 1_000),
    disk: choice<Disk>("DISK", "memory", { memory: true, loop: true }),
    electionTimeoutMs: setting("ELECTION_MS", 1_000),
    env: {
      [POD_ENV.durability]: choice("DURABILITY", "process", { process: 1, disk: 1 }),
    },
    topology,
  };
  await bundle(directory);
  const good = await runAll(shared, runs, await buildChecker());
  // Exiting destroys the namespaces and every process in them.
  process.exit(good ? 0 : 1);
}

/**
 * Builds the bundles like images/bundle.ts, but in the run's directory, because other builds may use dist/.
 */
async function bundle(directory: string): Promise<void> {
  const entries = { agent: "agent/main.ts", supervisor: "agent/supervisor/main.ts" };
  for (const [name, source] of Object.entries(entries))
    await bundleOne(SOURCE, source, join(directory, `${name}.js`));
  await compileHolder(SOURCE, directory); // Some releases ship this as a separate file.
}

main().catch((cause: unknown) => {
  fail(cause, []);
  process.exit(1);
});
