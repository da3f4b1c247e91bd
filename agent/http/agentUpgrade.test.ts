/**
 * The agent of a sole voter is upgraded while mysqld stays writable. The watchdog (I7) is disarmed last, and
 * only if the agent exits.
 */
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { MEMBER_A, MEMBER_B, THREE_VOTER_CONFIG, sampleLeaderState } from "../../test/samples/raft";
import { createFakeRaftTopology } from "../../test/samples/topology";
import type { AgentLogger } from "../runtime/log";
import type { RaftState } from "../raft/core/types";
import { createAgentUpgradeHandler, hashAgentBundle, type AgentUpgradeDependencies } from "./agentUpgrade";

const quiet = (): void => undefined;
const log: AgentLogger = { debug: quiet, info: quiet, warn: quiet, error: quiet };
const bundle = Buffer.from("process.stdout.write('porpoise-agent');");
const withVoters = (voters: string[]): RaftState =>
  sampleLeaderState({ peers: {} }, { durable: { config: { ...THREE_VOTER_CONFIG, voters, k: 0 } } });

let directory: string;
beforeEach(() => void (directory = createTemporaryDirectory()));

/** Upgrades an agent in `state`. Returns the status of any rejection and the actions taken, in order. */
async function runUpgrade(state: RaftState, ports: Partial<AgentUpgradeDependencies> = {}) {
  const done: string[] = [];
  const recordAction = (action: string) => async (): Promise<void> => void done.push(action);
  const handler = createAgentUpgradeHandler({
    topology: createFakeRaftTopology(() => state, {
      now: () => performance.now(),
      post: ({ type }) => void done.push(type),
    }),
    bundle: join(directory, "agent.js"),
    bundleSha256: "",
    tryBundle: recordAction("try"),
    disarmWatchdog: recordAction("disarm"),
    exit: () => void done.push("exit"),
    log,
    switchoverCheck: async () => ({}),
    now: () => performance.now(),
    ...ports,
  });
  const answer = await handler.upgrade(bundle, hashAgentBundle(bundle));
  if ("status" in answer) return { refused: answer.status, done };
  await vi.waitFor(() => expect(done).toContain("exit"), 10_000);
  return { done };
}

test("disarms the watchdog after the bundle is accepted, just before the agent exits", async () => {
  expect(await runUpgrade(withVoters([MEMBER_A]))).toEqual({ done: ["try", "disarm", "exit"] });
});

test("leaves the watchdog armed if the supervisor rejects the bundle", async () => {
  const tryBundle = () => Promise.reject(new Error("no"));
  expect(await runUpgrade(withVoters([MEMBER_A]), { tryBundle })).toEqual({ refused: 503, done: [] });
});

test("exits even if the watchdog cannot be disarmed, because the new bundle is installed", async () => {
  const disarmWatchdog = () => Promise.reject(new Error("no"));
  expect(await runUpgrade(withVoters([MEMBER_A]), { disarmWatchdog })).toEqual({ done: ["try", "exit"] });
});

test("leaves the watchdog armed if the sole voter is another member", async () => {
  expect(await runUpgrade(withVoters([MEMBER_B]))).toEqual({ refused: 409, done: [] });
});
