/** `make test-accounts` runs generated histories of accounts against real servers. */
import { getErrorMessage } from "../../utils/errorMessage";
import { groupByKey } from "../../utils/groupBy";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import { getIsolatedRunDirectory, runInNamespaces } from "../kit/faults/isolate";
import { installMysqlPackage, TESTED_MYSQL_SERIES } from "../kit/process/mysqlPackage";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../kit/proxy/packages";
import { GROUP_CLIENT_NETWORK } from "./groupNetwork";
import { getGroupNumber, runGroup, usesGroupReplication, type GroupOptions } from "./runGroup";

const FIRST_SUBNET = 230;

/** For Group Replication, this program runs again in its own namespaces, where it prints the reports. */
async function runGroupInItsNetwork(seeds: readonly number[], options: GroupOptions): Promise<string[]> {
  const [first = 1] = seeds;
  if (!usesGroupReplication(getGroupNumber(first)) || getIsolatedRunDirectory() !== undefined)
    return runGroup(seeds, options);
  const env = { SEED: String(first), HISTORIES: String(seeds.length), CLIENT_NETWORK: GROUP_CLIENT_NETWORK };
  const code = await runInNamespaces([process.execPath, ...process.execArgv, __filename], env);
  return code === 0
    ? []
    : [`Histories ${first} to ${seeds.at(-1)} failed with Group Replication, as reported above.`];
}

async function main(): Promise<boolean> {
  const firstSeed = readPositiveNumberFromEnv("SEED", 1);
  const seeds = Array.from({ length: readPositiveNumberFromEnv("HISTORIES", 25) }, (_, at) => firstSeed + at);
  const options = {
    withdrawalMs: readPositiveNumberFromEnv("WITHDRAWAL_SECONDS", 5) * 1000,
    without: process.env["WITHOUT"]?.split(",").filter((kind) => kind !== "") ?? [],
    log: console.log,
  };
  await installMysqlPackage();
  await HAPROXY_PACKAGES.install();
  await MYSQL_ROUTER_PACKAGES.install();
  const groups = groupByKey(seeds, (seed) => String(getGroupNumber(seed))).values();
  const failures: string[] = [];
  const runLane = async (_: unknown, lane: number): Promise<void> => {
    for (const group of groups)
      failures.push(...(await runGroupInItsNetwork(group, { ...options, subnet: FIRST_SUBNET + lane })));
  };
  await Promise.all(Array.from({ length: readPositiveNumberFromEnv("LANES", 2) }, runLane));
  const range = `histories ${firstSeed} to ${seeds.at(-1)} on MySQL ${TESTED_MYSQL_SERIES}`;
  console.log(`${failures.length === 0 ? "Passed" : "Failed"}: ${range}.`);
  for (const failure of failures) console.log(failure.split("\n")[0]);
  return failures.length === 0;
}

void main()
  .catch((error: unknown) => console.error(getErrorMessage(error)))
  .then((hasPassed) => process.exit(hasPassed ? 0 : 1));
