/**
 * `make faults N=… SEED=… [MEMBERS=1|2|3|5|2+witness] [FAULT=…] [TOPOLOGY=async|group|writers]
 * [DURABILITY=disk]`: real agents and mysqlds, real faults. Prints one line an incident, a table by fault at
 * the end, and writes out/faults.json. The first incident with a bad verdict ends the run; what is needed to
 * understand it is then in out/faults-failure/. With the argument `ci`, or `ci group`: the faults that
 * `make test` runs.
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
/** The checkout whose agents are tested; default this one. */
const SOURCE = process.env["SOURCE"] || ROOT;

async function main(): Promise<void> {
  const directory = insideDirectory();
  const isCi = process.argv.includes("ci");
  const topology = process.argv.includes("group") ? "group" : choice("TOPOLOGY", "raft", TOPOLOGIES);
  const isGroup = isOfGroup(topology);
  const runs = isCi ? ciRuns({ isGroup }) : readRuns(process.env);
  if (directory === undefined) {
    // The checker needs the network of the machine.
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
  // The namespaces end with this process, and with them all that still runs there.
  process.exit(good ? 0 : 1);
}

/** As images/bundle.ts makes them, into the run's own directory: others build in dist/ at the same time. */
async function bundle(directory: string): Promise<void> {
  const entries = { agent: "agent/main.ts", supervisor: "agent/supervisor/main.ts" };
  for (const [name, source] of Object.entries(entries))
    await bundleOne(SOURCE, source, join(directory, `${name}.js`));
  await compileHolder(SOURCE, directory); // For a release that has it as a file.
}

main().catch((cause: unknown) => {
  fail(cause, []);
  process.exit(1);
});
