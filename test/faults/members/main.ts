/**
 * `make test-faults N=… SEED=… [MEMBERS=1|2|3|5|2+witness] [FAULT=…] [TOPOLOGY=async|group|writers]
 * [DURABILITY=process] [LIMITS=tightest]`: injects faults into real agents and mysqlds. Prints a line per incident and a table by
 * fault, and writes out/faults.json. The first failed incident stops the run and saves diagnostics in
 * out/faults-failure/. The arguments `ci` and `ci group` select fixed sequences of faults.
 */
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { compileLibrary, HOLDER_LIBRARY } from "../../../scripts/images/holder";
import { buildCiFaultCampaign, readFaultCampaign, type FaultCampaign } from "./campaign";
import { runFaultCampaign } from "./run";
import { buildLinearizabilityChecker } from "./history";
import type { FaultHarnessSettings } from "./cluster";
import { usesGroupReplication, TOPOLOGY_INTENTS } from "./topologies";
import type { DataVolumeBacking } from "./member";
import { chooseTestSize } from "../../kit/variants";
import { prepareFaultHarness, runFaultCommand } from "./harness";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";

/** The checkout whose agents are tested. */
const SOURCE = process.env["SOURCE"] || CHECKOUT_ROOT;

const LIMITS = {
  default: undefined,
  tightest: { statementTime: 1, idleTransaction: 1, ddlQueue: 1, replicationBlock: 1 },
};

const readTopology = () =>
  process.argv.includes("group") ? "group" : readChoiceFromEnv("TOPOLOGY", "raft", TOPOLOGY_INTENTS);

function readCampaign(): FaultCampaign {
  const isGroup = usesGroupReplication(readTopology());
  const count = chooseTestSize({ quick: 2, full: Infinity });
  return process.argv.includes("ci")
    ? buildCiFaultCampaign({ isGroup, count, from: readPositiveNumberFromEnv("FROM", 1) })
    : readFaultCampaign(process.env);
}

runFaultCommand({
  prepare() {
    readCampaign(); // Rejects invalid variables before anything is built.
    return buildLinearizabilityChecker();
  },
  async run(directory) {
    const settings: FaultHarnessSettings = {
      ...(await prepareFaultHarness(directory, { source: SOURCE })),
      dataMegabytes: readPositiveNumberFromEnv("DATA_MB", 1_000),
      volumeBacking: readChoiceFromEnv<Exclude<DataVolumeBacking, "host">>("DISK", "memory", {
        memory: 1,
        loop: 1,
        "memory-loop": 1,
      }),
      electionTimeoutMs: readPositiveNumberFromEnv("ELECTION_MS", 1_000),
      durability: readChoiceFromEnv<"process" | "disk">("DURABILITY", "disk", { process: 1, disk: 1 }),
      topology: readTopology(),
      sessionLimits: LIMITS[readChoiceFromEnv<keyof typeof LIMITS>("LIMITS", "default", LIMITS)],
    };
    await compileLibrary(HOLDER_LIBRARY, SOURCE, directory); // Some releases ship this as a separate file.
    return runFaultCampaign(settings, readCampaign(), await buildLinearizabilityChecker());
  },
});
