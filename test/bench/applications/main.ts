/**
 * `make bench-applications`: measures what the users of two web applications experience during a failover,
 * and writes out/applications.json. SANDBOX=1 uses the sandbox cluster `shop`. APPLICATION, SETTINGS and
 * FAULT each select a single application, settings profile or fault.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { describeHostMachine } from "../../kit/command/result";
import {
  printCompletedStep,
  reportCommandFailure,
  printProgressLine,
  formatMsAsSeconds,
  runTimedStep,
  formatTextTable,
} from "../../kit/command/terminal";
import { sleep } from "../../kit/waits";
import { DRIVER_SETTINGS_PROFILES, type WebApplication, type DriverSettingsProfile } from "./application";
import { graphiteApplication } from "./graphite";
import { startLoopbackTarget } from "../../kit/applications/loopback";
import { mediawikiApplication } from "./mediawiki";
import { createSandboxTarget } from "./sandbox";
import {
  APPLICATION_FAULTS,
  CREDENTIAL_ROTATION_FAULT,
  type ApplicationFault,
  type ApplicationTestCluster,
} from "../../kit/applications/target";
import { findLostAndDuplicatePosts, computeUserImpact, SimulatedUsers, type UserImpact } from "./users";

const USERS = 4;
const SETTLE_MS = 3_000;

interface FaultResult extends UserImpact {
  readonly application: string;
  readonly settings: DriverSettingsProfile;
  readonly fault: ApplicationFault;
}

async function main(): Promise<void> {
  const applications = selectByEnv(
    "APPLICATION",
    [mediawikiApplication, graphiteApplication],
    ({ name }) => name,
  );
  const isSandbox = process.env["SANDBOX"] === "1";
  const faults = selectByEnv<ApplicationFault>(
    "FAULT",
    isSandbox ? [...APPLICATION_FAULTS, CREDENTIAL_ROTATION_FAULT] : APPLICATION_FAULTS,
    String,
  );
  const target = isSandbox
    ? await createSandboxTarget()
    : await runTimedStep("starting a cluster on loopback addresses", () => startLoopbackTarget());
  const seen: FaultResult[] = [];
  try {
    for (const application of applications) {
      await runTimedStep(`installing ${application.name}`, () => application.install(target));
      for (const settings of selectByEnv("SETTINGS", DRIVER_SETTINGS_PROFILES, String))
        seen.push(...(await measureApplication(application, { target, settings, faults })));
    }
  } finally {
    await target.close();
  }
  mkdirSync("out", { recursive: true });
  writeFileSync(
    "out/applications.json",
    `${JSON.stringify({ machine: describeHostMachine(), seen }, null, 2)}\n`,
  );
  printCompletedStep("out/applications.json");
}

/**
 * Returns the item named by the environment variable, or all items if it is unset. Throws for an unknown
 * name.
 */
function selectByEnv<T>(variable: string, all: readonly T[], getName: (one: T) => string): readonly T[] {
  const name = process.env[variable] ?? "";
  const found = all.filter((one) => name === "" || getName(one) === name);
  if (found.length === 0)
    throw new Error(`${variable} must be one of ${all.map(getName).join(", ")}; got ${name}`);
  return found;
}

interface ApplicationRunOptions {
  readonly target: ApplicationTestCluster;
  readonly settings: DriverSettingsProfile;
  readonly faults: readonly ApplicationFault[];
}

async function measureApplication(
  application: WebApplication,
  { target, settings, faults }: ApplicationRunOptions,
): Promise<FaultResult[]> {
  const site = await application.start(target, settings);
  const users = new SimulatedUsers(USERS, site);
  const seen: FaultResult[] = [];
  try {
    for (const fault of faults) {
      await target.waitUntilHealthy();
      await sleep(SETTLE_MS);
      const from = Date.now();
      const undo = await target.injectFault(fault);
      await undo();
      await target.waitUntilHealthy();
      await sleep(SETTLE_MS);
      const one = computeUserImpact(users.attempts, { from, to: Date.now() });
      seen.push({ application: application.name, settings, fault, ...one });
    }
    await users.stop();
    const kept = findLostAndDuplicatePosts(users.attempts, await site.listPosts(USERS));
    printResults(`${application.name}, ${settings}`, seen);
    printProgressLine(
      `posts accepted: ${kept.acceptedCount}; lost: ${kept.lost.length}; duplicated: ${kept.duplicated.length}`,
    );
  } finally {
    await site.stop();
  }
  return seen;
}

function printResults(title: string, seen: readonly FaultResult[]): void {
  console.log(`\n  ${title}`);
  const rows = seen.map(({ fault, writeDowntimeMs, longestWaitMs, errorCounts }) => [
    ...[fault, formatMsAsSeconds(writeDowntimeMs), formatMsAsSeconds(longestWaitMs)],
    Object.entries(errorCounts)
      .map(([error, count]) => `${count} x ${error}`)
      .join("; "),
  ]);
  for (const line of formatTextTable(
    ["fault", "write downtime", "longest wait", "errors shown"],
    rows,
    [1, 2],
  ))
    printProgressLine(line);
}

main().catch((cause: unknown) => reportCommandFailure(cause, ["out/applications-*.log"]));
