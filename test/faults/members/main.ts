/**
 * `make test-faults N=… SEED=… [MEMBERS=1|2|3|5|2+witness] [FAULT=…] [TOPOLOGY=async|group|writers]
 * [DURABILITY=disk]`: injects faults into real agents and mysqlds. Prints a line per incident and a table by
 * fault, and writes out/faults.json. The first failed incident stops the run and saves diagnostics in
 * out/faults-failure/. The arguments `ci` and `ci group` select fixed sequences of faults.
 */
import { join } from "node:path";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { POD_ENV } from "../../../api/wire/paths";
import { reportCommandFailure } from "../../kit/command/terminal";
import { bundleEntryPoint } from "../../../scripts/images/bundle";
import { compileHolderLibrary } from "../../../scripts/images/holder";
import { runInNamespaces, getIsolatedRunDirectory } from "../../kit/faults/isolate";
import { createNetworkBridge } from "../../kit/faults/network";
import { buildCiFaultCampaign, readFaultCampaign } from "./campaign";
import { runFaultCampaign } from "./run";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import { buildPreloadShim } from "./shim";
import { buildLinearizabilityChecker } from "./history";
import type { FaultHarnessSettings } from "./cluster";
import { usesGroupReplication, TOPOLOGY_INTENTS } from "./topologies";
import type { DataVolumeBacking } from "./member";
import { chooseTestSize } from "../../kit/variants";

const ROOT = join(__dirname, "../../..");
/** The checkout whose agents are tested. Defaults to this checkout. */
const SOURCE = process.env["SOURCE"] || ROOT;

async function main(): Promise<void> {
  const directory = getIsolatedRunDirectory();
  const isCi = process.argv.includes("ci");
  const topology = process.argv.includes("group")
    ? "group"
    : readChoiceFromEnv("TOPOLOGY", "raft", TOPOLOGY_INTENTS);
  const isGroup = usesGroupReplication(topology);
  const count = chooseTestSize({ quick: 2, full: Infinity });
  const runs = isCi ? buildCiFaultCampaign({ isGroup, count }) : readFaultCampaign(process.env);
  if (directory === undefined) {
    // Building the checker needs the host's network.
    await buildLinearizabilityChecker();
    await installMysqlPackage();
    process.exitCode = await runInNamespaces([
      process.execPath,
      "--import",
      "tsx",
      __filename,
      ...process.argv.slice(2),
    ]);
    return;
  }
  await createNetworkBridge();
  const shared: FaultHarnessSettings = {
    directory,
    shimLibrary: await buildPreloadShim(directory),
    dataMegabytes: readPositiveNumberFromEnv("DATA_MB", 1_000),
    volumeBacking: readChoiceFromEnv<DataVolumeBacking>("DISK", "memory", {
      memory: true,
      loop: true,
      "memory-loop": true,
    }),
    electionTimeoutMs: readPositiveNumberFromEnv("ELECTION_MS", 1_000),
    env: {
      [POD_ENV.durability]: readChoiceFromEnv("DURABILITY", "process", { process: 1, disk: 1 }),
    },
    topology,
  };
  await buildBundles(directory);
  const passed = await runFaultCampaign(shared, runs, await buildLinearizabilityChecker());
  // Exiting destroys the namespaces and every process in them.
  process.exit(passed ? 0 : 1);
}

/**
 * Builds the bundles like scripts/images/bundle.ts, but in the run's directory, because other builds may use dist/.
 */
async function buildBundles(directory: string): Promise<void> {
  const entries = { agent: "agent/main.ts", supervisor: "agent/supervisor/main.ts" };
  for (const [name, source] of Object.entries(entries))
    await bundleEntryPoint(SOURCE, source, join(directory, `${name}.js`));
  await compileHolderLibrary(SOURCE, directory); // Some releases ship this as a separate file.
}

main().catch((cause: unknown) => {
  reportCommandFailure(cause, []);
  process.exit(1);
});
