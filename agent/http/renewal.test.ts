/**
 * The agent of a sole voter is upgraded while mysqld stays writable. The watchdog (I7) is disarmed last, and
 * only if the agent exits.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { a, b, config, leader } from "../../test/samples/raft";
import { topologyOf } from "../../test/samples/topology";
import type { Log } from "../log";
import type { State } from "../raft/types";
import { createRenewal, shaOf, type RenewalPorts } from "./renewal";

const quiet = (): void => undefined;
const log: Log = { debug: quiet, info: quiet, warn: quiet, error: quiet };
const bundle = Buffer.from("process.stdout.write('porpoise-agent');");
const withVoters = (voters: string[]): State =>
  leader({ peers: {} }, { durable: { config: { ...config, voters, k: 0 } } });

let directory: string;
beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "renewal-"))));
afterEach(() => rm(directory, { recursive: true }));

/** Upgrades an agent in `state`. Returns the status of any rejection and the actions taken, in order. */
async function renewed(state: State, ports: Partial<RenewalPorts> = {}) {
  const done: string[] = [];
  const does = (what: string) => async (): Promise<void> => void done.push(what);
  const renewal = createRenewal({
    topology: topologyOf(() => state, {
      now: () => performance.now(),
      post: ({ type }) => void done.push(type),
    }),
    bundle: join(directory, "agent.js"),
    sha256: "",
    tryBundle: does("try"),
    disarm: does("disarm"),
    exit: () => void done.push("exit"),
    log,
    transferCheck: async () => ({}),
    now: () => performance.now(),
    ...ports,
  });
  const answer = await renewal.renew(bundle, shaOf(bundle));
  if ("status" in answer) return { refused: answer.status, done };
  await vi.waitFor(() => expect(done).toContain("exit"), 10_000);
  return { done };
}

test("disarms the watchdog after the bundle is accepted, just before the agent exits", async () => {
  expect(await renewed(withVoters([a]))).toEqual({ done: ["try", "disarm", "exit"] });
});

test("leaves the watchdog armed if the supervisor rejects the bundle", async () => {
  const tryBundle = () => Promise.reject(new Error("no"));
  expect(await renewed(withVoters([a]), { tryBundle })).toEqual({ refused: 503, done: [] });
});

test("exits even if the watchdog cannot be disarmed, because the new bundle is installed", async () => {
  const disarm = () => Promise.reject(new Error("no"));
  expect(await renewed(withVoters([a]), { disarm })).toEqual({ done: ["try", "exit"] });
});

test("leaves the watchdog armed if the sole voter is another member", async () => {
  expect(await renewed(withVoters([b]))).toEqual({ refused: 409, done: [] });
});
