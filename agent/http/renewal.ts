/**
 * Upgrades the agent in a running pod. The new bundle is written next to the running one, checked, and
 * started by the supervisor as a canary while mysqld keeps running. A primary switches over first
 * (protocol.md, Fencing: an agent never resumes leading).
 */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { promisify } from "node:util";
import { errorText } from "../../api/kinds/errorText";
import { instanceOfMember } from "../../api/kinds/names";
import { replaceFile } from "../../api/wire/replaceFile";
import type { RenewAnswer } from "../../api/wire/renewal";
import { nextBundle } from "../supervisor/protocol";
import { type Log } from "../log";
import { sleep } from "../sleep";
import { isAlone } from "../topology/member";
import type { Topology } from "../topology/topology";
import type { TransferCheck } from "./transferCheck";

export interface RenewalPorts {
  readonly topology: Pick<Topology, "member" | "successor" | "transfer">;
  /** Path of the last known good bundle, or undefined if the agent does not run from a bundle. */
  readonly bundle?: string;
  /** SHA-256 of the running bundle, in hex. */
  readonly sha256: string;
  /** Makes the supervisor start this bundle next. @throws with the supervisor's reason. */
  readonly tryBundle: (path: string) => Promise<void>;
  /** Disarms the supervisor's mysqld watchdog. */
  readonly disarm: () => Promise<void>;
  /** Exits this process. Called after the response has been sent. */
  readonly exit: () => void;
  readonly log: Log;
  /** Checks whether a switchover may start now. */
  readonly transferCheck: TransferCheck;
  /** Monotonic ms. */
  readonly now: () => number;
}

export interface RenewRefused {
  readonly status: 400 | 409 | 422 | 503;
  readonly reason: string;
}

export interface Renewal {
  /** @param sha256 the expected SHA-256 of the bundle, in hex */
  renew(bundle: Buffer, sha256: string): Promise<RenewAnswer | RenewRefused>;
}

/** A bundle that is started with this flag prints BUNDLE_CHECK_OUTPUT and nothing else. */
export const CHECK_ARGUMENT = "--check";
export const CHECK_ANSWER = "porpoise-agent";
const CHECK_LIMIT_MS = 15_000;
const HAND_OVER_LIMIT_MS = 15_000;
/** Allows time for the response to be sent. */
const EXIT_AFTER_MS = 150;

export const shaOf = (bundle: Buffer): string => createHash("sha256").update(bundle).digest("hex");

/** Returns the SHA-256 of the file from which this process was started, or "" if it cannot be read. */
export async function runningSha(file = process.argv[1] ?? ""): Promise<string> {
  return readFile(file).then(shaOf, () => "");
}

export function createRenewal(ports: RenewalPorts): Renewal {
  let busy = false;
  return {
    async renew(bundle, sha256) {
      if (busy) return { status: 409, reason: "another agent upgrade is in progress" };
      busy = true;
      try {
        return await renew(ports, bundle, sha256);
      } finally {
        busy = false;
      }
    },
  };
}

async function renew(
  ports: RenewalPorts,
  bundle: Buffer,
  wanted: string,
): Promise<RenewAnswer | RenewRefused> {
  const sha256 = shaOf(bundle);
  if (sha256 !== wanted.toLowerCase())
    return { status: 400, reason: `the bundle's SHA-256 is ${sha256}, but the x-sha256 header is ${wanted}` };
  if (sha256 === ports.sha256) return { sha256, restarts: false };
  if (ports.bundle === undefined)
    return {
      status: 409,
      reason: "this agent cannot be upgraded in place because it does not run from a bundle",
    };
  const next = nextBundle(ports.bundle);
  if (existsSync(next))
    return {
      status: 409,
      reason: "the previous agent upgrade is still being verified; retry in a few seconds",
    };
  try {
    await replaceFile(next, bundle, { synced: "content", mode: 0o644 });
    const problem = await problemOf(next);
    if (problem !== undefined) return await giveUp(next, { status: 422, reason: problem });
    const handed = await handOver(ports);
    if (typeof handed !== "string") return await giveUp(next, handed);
    await ports.tryBundle(next);
    ports.log.info(
      { sha256, transferredTo: handed },
      "restarting the agent to upgrade it; mysqld keeps running",
    );
    setTimeout(() => void leave(ports), EXIT_AFTER_MS);
    return { sha256, restarts: true, transferredTo: handed === "" ? undefined : handed };
  } catch (error) {
    return giveUp(next, { status: 503, reason: errorText(error) });
  }
}

/**
 * If no other member can become primary, mysqld stays writable while no agent renews the lease. The watchdog
 * stays armed until this point (I7), so it still covers an agent that remains leader after a failed upgrade.
 */
async function leave({ topology, disarm, exit, log }: RenewalPorts): Promise<void> {
  if (isAlone(topology.member()))
    await disarm().catch((error: unknown) =>
      log.warn({ reason: errorText(error) }, "failed to disarm the watchdog"),
    );
  exit();
}

async function giveUp(next: string, refused: RenewRefused): Promise<RenewRefused> {
  await rm(next, { force: true }).catch(() => undefined);
  return refused;
}

/**
 * Runs the bundle once with an empty environment. Returns an error message unless it identifies itself as an
 * agent.
 */
async function problemOf(file: string): Promise<string | undefined> {
  const options = { env: {}, timeout: CHECK_LIMIT_MS, killSignal: "SIGKILL" as const };
  try {
    const { stdout } = await promisify(execFile)(process.execPath, [file, CHECK_ARGUMENT], options);
    if (stdout.trim() === CHECK_ANSWER) return undefined;
    return `the bundle does not start as an agent: it printed "${stdout.slice(0, 200)}"`;
  } catch (error) {
    const said = errorText(error);
    return `the bundle does not start: ${/^\w*Error: .*$/m.exec(said)?.[0] ?? said.slice(-400)}`;
  }
}

/**
 * Returns the new primary, "" if this member was not the primary or is the only voter, or the reason why it
 * is still the primary.
 */
async function handOver({ topology, now, transferCheck }: RenewalPorts): Promise<string | RenewRefused> {
  const before = topology.member();
  if (!before.mayWrite || isAlone(before)) return "";
  const target = topology.successor();
  if ("reason" in target)
    return { status: 409, reason: `upgrading the primary's agent requires a switchover: ${target.reason}` };
  const verdict = await transferCheck({ spare: true });
  if ("accepted" in verdict)
    return { status: 409, reason: `upgrading the primary's agent requires a switchover: ${verdict.reason}` };
  topology.transfer({ to: target.to, reason: "agent upgrade" });
  const until = now() + HAND_OVER_LIMIT_MS;
  for (;;) {
    const { mayWrite, writers } = topology.member();
    if (!mayWrite && writers[0] !== undefined) return instanceOfMember(writers[0]);
    if (now() > until)
      return { status: 503, reason: "the switchover timed out, so the agent was not upgraded" };
    await sleep(20);
  }
}
