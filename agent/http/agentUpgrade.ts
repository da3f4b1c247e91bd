/**
 * Upgrades the agent in a running pod. The new bundle is written next to the running one, checked, and
 * started by the supervisor as a canary while mysqld keeps running. A primary switches over first
 * (protocol.md, Fencing: an agent never resumes leading).
 */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { promisify } from "node:util";
import { pathExists } from "../../utils/pathExists";
import { getErrorMessage } from "../../utils/errorMessage";
import { getInstanceName } from "../../api/kinds/names";
import { replaceFileAtomically } from "../../utils/replaceFile";
import { BUNDLE_CHECK_FLAG, BUNDLE_CHECK_OUTPUT, type AgentUpdateResponse } from "../../api/wire/agentUpdate";
import { getCanaryBundlePath } from "../supervisor/protocol";
import { type AgentLogger } from "../runtime/log";
import { MAX_SWITCHOVER_DRAIN_MS } from "../routing/drain/switchoverDrain";
import { sleep } from "../runtime/sleep";
import { isSoleVoter } from "../topology/member";
import type { ReplicationTopology } from "../topology/topology";
import type { SwitchoverCheck } from "./switchoverCheck";

export interface AgentUpgradeDependencies {
  readonly topology: Pick<ReplicationTopology, "member" | "selectSwitchoverTarget" | "startSwitchover">;
  /** Path of the last known good bundle, or undefined if the agent does not run from a bundle. */
  readonly bundle?: string;
  /** SHA-256 of the running bundle, in hex. */
  readonly bundleSha256: string;
  /** Makes the supervisor start this bundle next. @throws with the supervisor's reason. */
  readonly tryBundle: (path: string) => Promise<void>;
  readonly disarmWatchdog: () => Promise<void>;
  /** Exits this process. Called after the response has been sent. */
  readonly exit: () => void;
  readonly log: AgentLogger;
  readonly switchoverCheck: SwitchoverCheck;
  /** Monotonic ms. */
  readonly now: () => number;
}

export interface AgentUpgradeRejection {
  readonly status: 400 | 409 | 422 | 503;
  readonly reason: string;
}

export interface AgentUpgradeHandler {
  upgrade(bundle: Buffer, sha256: string): Promise<AgentUpdateResponse | AgentUpgradeRejection>;
}

const CHECK_TIMEOUT_MS = 15_000;
const SWITCHOVER_TIMEOUT_MS = MAX_SWITCHOVER_DRAIN_MS + 10_000;
/** Allows time for the response to be sent. */
const EXIT_AFTER_MS = 150;

export const hashAgentBundle = (bundle: Buffer): string => createHash("sha256").update(bundle).digest("hex");

/** Returns the SHA-256 of the file from which this process was started, or "" if it cannot be read. */
export async function hashRunningBundle(file = process.argv[1] ?? ""): Promise<string> {
  return readFile(file).then(hashAgentBundle, () => "");
}

export function createAgentUpgradeHandler(ports: AgentUpgradeDependencies): AgentUpgradeHandler {
  let busy = false;
  return {
    async upgrade(bundle, sha256) {
      if (busy) return { status: 409, reason: "another agent upgrade is in progress" };
      busy = true;
      try {
        return await upgradeAgent(ports, bundle, sha256);
      } finally {
        busy = false;
      }
    },
  };
}

async function upgradeAgent(
  ports: AgentUpgradeDependencies,
  bundle: Buffer,
  expectedSha256: string,
): Promise<AgentUpdateResponse | AgentUpgradeRejection> {
  const sha256 = hashAgentBundle(bundle);
  if (sha256 !== expectedSha256.toLowerCase())
    return {
      status: 400,
      reason: `the bundle's SHA-256 is ${sha256}, but the x-sha256 header is ${expectedSha256}`,
    };
  if (sha256 === ports.bundleSha256) return { sha256, restarts: false };
  if (ports.bundle === undefined)
    return {
      status: 409,
      reason: "this agent cannot be upgraded in place because it does not run from a bundle",
    };
  const next = getCanaryBundlePath(ports.bundle);
  if (await pathExists(next))
    return {
      status: 409,
      reason: "the previous agent upgrade is still being verified; retry in a few seconds",
    };
  try {
    await replaceFileAtomically(next, bundle, { durability: "content", mode: 0o644 });
    const problem = await checkBundle(next);
    if (problem !== undefined) return await discardBundle(next, { status: 422, reason: problem });
    const newPrimary = await switchOverIfPrimary(ports);
    if (typeof newPrimary !== "string") return await discardBundle(next, newPrimary);
    await ports.tryBundle(next);
    ports.log.info(
      { sha256, transferredTo: newPrimary },
      "restarting the agent to upgrade it; mysqld keeps running",
    );
    setTimeout(() => void exitAgent(ports), EXIT_AFTER_MS);
    return { sha256, restarts: true, transferredTo: newPrimary === "" ? undefined : newPrimary };
  } catch (error) {
    return discardBundle(next, { status: 503, reason: getErrorMessage(error) });
  }
}

/**
 * If no other member can become primary, mysqld stays writable while no agent renews the lease. The watchdog
 * stays armed until this point (I7), so it still covers an agent that remains leader after a failed upgrade.
 */
async function exitAgent({ topology, disarmWatchdog, exit, log }: AgentUpgradeDependencies): Promise<void> {
  if (isSoleVoter(topology.member()))
    await disarmWatchdog().catch((error: unknown) =>
      log.warn({ reason: getErrorMessage(error) }, "failed to disarm the watchdog"),
    );
  exit();
}

async function discardBundle(next: string, refused: AgentUpgradeRejection): Promise<AgentUpgradeRejection> {
  await rm(next, { force: true }).catch(() => undefined);
  return refused;
}

/**
 * Runs the bundle once with an empty environment. Returns an error message unless it identifies itself as an
 * agent.
 */
async function checkBundle(file: string): Promise<string | undefined> {
  const options = { env: {}, timeout: CHECK_TIMEOUT_MS, killSignal: "SIGKILL" as const };
  try {
    const { stdout } = await promisify(execFile)(process.execPath, [file, BUNDLE_CHECK_FLAG], options);
    if (stdout.trim() === BUNDLE_CHECK_OUTPUT) return undefined;
    return `the bundle does not start as an agent: it printed "${stdout.slice(0, 200)}"`;
  } catch (error) {
    const output = getErrorMessage(error);
    return `the bundle does not start: ${/^\w*Error: .*$/m.exec(output)?.[0] ?? output.slice(-400)}`;
  }
}

/**
 * Returns the new primary, "" if this member was not the primary or is the only voter, or the reason why it
 * is still the primary.
 */
async function switchOverIfPrimary({
  topology,
  now,
  switchoverCheck,
}: AgentUpgradeDependencies): Promise<string | AgentUpgradeRejection> {
  const before = topology.member();
  if (!before.mayWrite || isSoleVoter(before)) return "";
  const target = topology.selectSwitchoverTarget();
  if ("reason" in target)
    return { status: 409, reason: `upgrading the primary's agent requires a switchover: ${target.reason}` };
  const verdict = await switchoverCheck({ spare: true }, target);
  if ("accepted" in verdict)
    return { status: 409, reason: `upgrading the primary's agent requires a switchover: ${verdict.reason}` };
  topology.startSwitchover({ to: target.to, reason: "agent upgrade" });
  const until = now() + SWITCHOVER_TIMEOUT_MS;
  for (;;) {
    const { mayWrite, knownLeaders } = topology.member();
    if (!mayWrite && knownLeaders[0] !== undefined) return getInstanceName(knownLeaders[0]);
    if (now() > until)
      return { status: 503, reason: "the switchover timed out, so the agent was not upgraded" };
    await sleep(20);
  }
}
