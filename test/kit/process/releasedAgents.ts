/** Runs the agents of an earlier release, and replaces them in place as `spec.update.agent: now` does. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { hashAgentBundle } from "../../../agent/http/agentUpgrade";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { extractCommit } from "../extractRelease";
import { waitUntil } from "../waits";
import type { LoopbackCluster, LoopbackInstance } from "./cluster";

const run = promisify(execFile);

export const RELEASE_0_3_0 = "182b52a9";
export const RELEASE_0_5_0 = "87626221";
export const RELEASE_0_6_0 = "09f228060";
export const RELEASE_0_7_0 = "9a3ef729a";

/**
 * Builds the pod programs of a commit from the git history, once. Returns their directory, for the `programs`
 * option of `LoopbackCluster.start`.
 */
export async function buildReleasedPrograms(commit: string): Promise<string> {
  const parent = join(CHECKOUT_ROOT, "out/released-programs");
  const programs = join(parent, commit);
  if (existsSync(programs)) return programs;
  await mkdir(parent, { recursive: true });
  const source = await mkdtemp(join(parent, "source-"));
  try {
    extractCommit(commit, source);
    const script = commit === RELEASE_0_3_0 ? "images/bundle.ts" : "scripts/images/bundle.ts";
    await run(process.execPath, ["--import", "tsx", script], { cwd: source });
    // Another test file may have built the same commit in the meantime.
    if (!existsSync(programs)) await rename(join(source, "dist/agent"), programs);
  } finally {
    await rm(source, { recursive: true, force: true });
  }
  return programs;
}

/** Sends this checkout's agent to a running instance and waits until it responds. It may not be ready yet. */
export async function replaceAgent(instance: LoopbackInstance): Promise<void> {
  const code = await readFile(join(CHECKOUT_ROOT, "dist/agent/agent.js"));
  const sha256 = hashAgentBundle(code);
  await waitUntil(`${instance.name} to accept the new agent`, async () => {
    const { status, body } = await instance.uploadAgent(code.toString(), sha256);
    if (status !== 200) throw new Error(`HTTP ${status}: ${body}`);
    return true;
  });
  await waitUntil(
    `${instance.name} to run the new agent`,
    async () => (await instance.status()).bundle?.sha256 === sha256,
  );
}

/**
 * Replaces all agents in the controller's order: one at a time, the primary last, each once all instances are
 * ready. Returns the primary afterwards.
 */
export async function replaceAgents(cluster: LoopbackCluster): Promise<LoopbackInstance> {
  const primary = await cluster.waitForPrimary();
  for (const replica of cluster.instances.filter((instance) => instance !== primary)) {
    await replaceAgent(replica);
    await cluster.waitForPrimary();
  }
  await replaceAgent(primary);
  return cluster.waitForPrimary();
}
