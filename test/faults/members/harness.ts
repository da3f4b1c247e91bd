/** The start-up that all commands with a FaultTestCluster share. They run themselves again in new namespaces. */
import { join } from "node:path";
import { AGENT_OVERRIDE_ENV } from "../../../agent/runtime/env";
import { bundleEntryPoint } from "../../../scripts/images/bundle";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { reportCommandFailure } from "../../kit/command/terminal";
import { getIsolatedRunDirectory, runInNamespaces } from "../../kit/faults/isolate";
import { createNetworkBridge } from "../../kit/faults/network";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import type { FaultHarnessSettings } from "./cluster";
import { buildPreloadShim } from "./shim";

export interface FaultCommand {
  /** Checks the settings and downloads tools, because the namespaces have no external network access. */
  prepare?(): Promise<unknown>;
  /** Starts the namespaces and returns the exit code. Defaults to one call of `rerunInNamespaces`. */
  launch?(): Promise<number>;
  /** Runs inside the namespaces, and returns true if all checks passed. */
  run(directory: string): Promise<boolean>;
}

export const rerunInNamespaces = (env?: Readonly<Record<string, string>>): Promise<number> =>
  runInNamespaces([process.execPath, "--import", "tsx", ...process.argv.slice(1)], env);

/** Always exits the process, which destroys the namespaces and every process in them. */
export function runFaultCommand({ prepare, launch = rerunInNamespaces, run }: FaultCommand): void {
  const main = async (): Promise<number> => {
    const directory = getIsolatedRunDirectory();
    if (directory !== undefined) return (await run(directory)) ? 0 : 1;
    await prepare?.();
    await installMysqlPackage();
    return launch();
  };
  main().then((code) => process.exit(code), exitWithFailure);
}

export function exitWithFailure(cause: unknown): never {
  reportCommandFailure(cause, []);
  process.exit(1);
}

const MEMBER_BUNDLES = { agent: "agent/main.ts", supervisor: "agent/supervisor/main.ts" };
export const PROXY_SIDECAR_BUNDLE = { guide: "workloads/proxy/main.ts" };

/**
 * Creates the network, builds the programs of the checkout `source` and returns the default settings. The
 * bundles go into the run's directory, because other builds may use dist/.
 */
export async function prepareFaultHarness(
  directory: string,
  { source = CHECKOUT_ROOT, bundles = {} }: { source?: string; bundles?: Record<string, string> } = {},
): Promise<FaultHarnessSettings> {
  await createNetworkBridge();
  for (const [name, entryPoint] of Object.entries({ ...MEMBER_BUNDLES, ...bundles }))
    await bundleEntryPoint(source, entryPoint, join(directory, `${name}.js`));
  const shimLibrary = await buildPreloadShim(directory);
  return { directory, shimLibrary, dataMegabytes: 1_000, volumeBacking: "memory", electionTimeoutMs: 1_000 };
}

/** With many processes on a busy machine, agents stall for seconds. That alone must not cause a failover. */
export const buildRelaxedTiming = (electionTimeoutMs: number) => ({
  electionTimeoutMs,
  heartbeatMs: Math.round(electionTimeoutMs / 8),
  env: { [AGENT_OVERRIDE_ENV.peerTimeoutMs]: String(electionTimeoutMs / 2) },
});

export interface IncidentRange {
  readonly seed: number;
  readonly firstIncident: number;
  readonly lastIncident: number;
}

/** Reads SEED, FROM and N. */
export function readIncidentRange(defaultCount: number): IncidentRange {
  const firstIncident = readPositiveNumberFromEnv("FROM", 1);
  const lastIncident = readPositiveNumberFromEnv("N", defaultCount);
  if (firstIncident > lastIncident)
    throw new Error(`FROM=${firstIncident} is after the last incident, N=${lastIncident}`);
  return { seed: readPositiveNumberFromEnv("SEED", 1), firstIncident, lastIncident };
}
