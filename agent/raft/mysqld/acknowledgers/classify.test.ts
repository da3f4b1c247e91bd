import { expect, test } from "vitest";
import { createSeededRandom as seeded } from "../../../../test/kit/random";
import {
  classifyDumpThreads,
  findDumpThreads,
  EMPTY_DUMP_THREAD_CLASSIFICATION,
  type BinlogDumpThread,
  type DumpThreadSample,
} from "./classify";

const external = (id: number, phase: BinlogDumpThread["phase"] = "streaming"): BinlogDumpThread => ({
  id,
  user: "cdc",
  host: "10.0.0.9",
  isExternal: true,
  phase,
});
const member = (id: number): BinlogDumpThread => ({ ...external(id), isExternal: false });
const sample = (
  semiSyncClients: number,
  threads: BinlogDumpThread[],
  uuids: string[] = [],
): DumpThreadSample => ({ semiSyncClients, threads, replicas: uuids.map((uuid) => ({ serverId: 1, uuid })) });
const VOTER = member(1);
const CLIENT = external(9);

test.each([
  ["is asynchronous if the count stays", [sample(1, [VOTER, CLIENT])], { mode: "async" }],
  ["is semi-synchronous if the count rises", [sample(2, [VOTER, CLIENT])], { mode: "semiSync" }],
  [
    "is unknown if it may have taken a voter's place in the count",
    [sample(1, [CLIENT])],
    { mode: "unknown" },
  ],
  ["is unknown if a member arrived with it", [sample(2, [VOTER, member(2), CLIENT])], { mode: "unknown" }],
  ["has no verdict while it starts", [sample(1, [VOTER, external(9, "starting")])], undefined],
  [
    "is asynchronous although it was first seen starting",
    [sample(1, [VOTER, external(9, "starting")]), sample(1, [VOTER, CLIENT])],
    { mode: "async" },
  ],
  [
    "gets the UUID that was registered just before",
    [sample(1, [VOTER], ["a"]), sample(2, [VOTER, CLIENT], ["a"])],
    { mode: "semiSync", uuid: "a" },
  ],
  ["gets no UUID if two replicas registered", [sample(2, [VOTER, CLIENT], ["a", "b"])], { mode: "semiSync" }],
  [
    "does not get the UUID of an earlier replica",
    [sample(1, [VOTER, external(8)], ["a"]), sample(2, [VOTER, external(8), CLIENT], ["a"])],
    { mode: "semiSync" },
  ],
])("a new external client %s", (_, samples, verdict) => {
  const state = [sample(1, [VOTER]), ...samples].reduce(
    (before, next) => classifyDumpThreads(before, next),
    EMPTY_DUMP_THREAD_CLASSIFICATION,
  );
  expect(state.verdicts.get(CLIENT.id)).toEqual(verdict);
});

test("gives every streaming client a verdict, and never a wrong one, however threads come and go", () => {
  // A semi-synchronous thread enters the count while it starts and leaves it while it ends.
  const LIFE = ["starting", "starting", "streaming", "ending", "ending"] as const;
  const random = seeded(1);
  const seen = new Set<string>();
  let state = EMPTY_DUMP_THREAD_CLASSIFICATION;
  let live: { id: number; stage: number; isExternal: boolean; mode: string }[] = [];
  for (let id = 1; id < 50_000; id += 1) {
    const mode = random() < 0.5 ? "async" : "semiSync";
    if (random() < 0.15) live.push({ id, stage: 0, isExternal: random() < 0.6, mode });
    for (const thread of live) if (random() < (thread.stage === 2 ? 0.05 : 0.7)) thread.stage += 1;
    live = live.filter(({ stage }) => stage < LIFE.length);
    if (random() < 0.6) continue;
    const counted = live.filter((one) => one.mode === "semiSync" && one.stage >= 1 && one.stage <= 3);
    const threads = live.map((one) => ({ ...external(one.id, LIFE[one.stage]), isExternal: one.isExternal }));
    state = classifyDumpThreads(state, sample(counted.length, threads));
    for (const thread of live.filter(({ isExternal, stage }) => isExternal && stage === 2))
      seen.add(`${thread.mode} as ${state.verdicts.get(thread.id)?.mode}`);
  }
  expect([...seen].sort()).toEqual([
    "async as async",
    "async as unknown",
    "semiSync as semiSync",
    "semiSync as unknown",
  ]);
});

test.each([
  ["Binlog Dump GTID", "starting", "starting"],
  ["Binlog Dump GTID", "Source has sent all binlog to replica; waiting for more updates", "streaming"],
  ["Binlog Dump", "Sending to client", "streaming"],
  ["Binlog Dump", "Waiting to finalize termination", "ending"],
  ["Killed", "Sending to client", "ending"],
] as const)("a dump thread with command %s and state %s is %s", (command, state, phase) => {
  const query = { ...external(10), command: "Query", state: "Sending to client" };
  expect(findDumpThreads([{ ...CLIENT, command, state }, query], [], [CLIENT])).toEqual([external(9, phase)]);
});
