/** An intent must take effect even when the disk is full, because it may be the remedy. */
import { mkdir, readFile, rm } from "node:fs/promises";
import * as path from "node:path";
import { beforeEach, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import type { ClusterIntent } from "../../api/wire/intent";
import { createAgentApi, type AgentApiDependencies } from "./api";
import type { AgentApi } from "./apps";
import { openIntentStore } from "./intent";

const intent: ClusterIntent = {
  epoch: 1_000,
  generation: 4,
  clusterId: "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10",
  members: [{ name: "shop-0", role: "voter" }],
  formerClusterIds: [],
  initialised: true,
  timing: { heartbeatMs: 150, electionTimeoutMs: 1_000 },
  autoFailover: true,
  maxLagMs: 10_000,
  usePrimary: "fallback",
  onlineConfig: { binlog_expire_logs_seconds: "3600" },
};
const newer: ClusterIntent = { ...intent, generation: 5, onlineConfig: { binlog_expire_logs_seconds: "60" } };

let directory: string;
let acted: ClusterIntent[];
let api: AgentApi;

beforeEach(async () => {
  directory = createTemporaryDirectory();
  acted = [];
  const intents = await openIntentStore(directory);
  api = createAgentApi({
    intents,
    onIntent: (each: ClusterIntent) => void acted.push(each),
  } as unknown as AgentApiDependencies);
});

const onDisk = async (): Promise<unknown> =>
  JSON.parse(await readFile(path.join(directory, "intent.json"), "utf8"));
/** A directory at this path makes every write fail. */
const temporaryPath = (): string => path.join(directory, "intent.json.tmp");

test("applies an intent once even if it cannot be written, and writes it when it is resent", async () => {
  await api.putIntent(intent);
  await mkdir(temporaryPath());
  await expect(api.putIntent(newer)).rejects.toThrow(); // The error makes the controller resend the intent.
  await expect(api.putIntent(newer)).rejects.toThrow();
  expect(acted).toEqual([intent, newer]);
  expect(await onDisk()).toEqual(intent);

  await rm(temporaryPath(), { recursive: true });
  expect(await api.putIntent(newer)).toMatchObject({ accepted: true });
  expect(await onDisk()).toEqual(newer);
  expect(acted).toEqual([intent, newer]);
});

const PENDING_ID = "22222222-0000-4000-8000-000000000000";
const closed: ClusterIntent = { ...intent, stopped: true, pendingClusterId: PENDING_ID };
const committed: ClusterIntent = { ...intent, clusterId: PENDING_ID, formerClusterIds: [intent.clusterId] };

test("reopens after an uncommitted swap only when the revocation is on disk", async () => {
  await api.putIntent(closed);
  await mkdir(temporaryPath());
  await expect(api.putIntent(intent)).rejects.toThrow();
  expect(acted).toEqual([closed]);
  await rm(temporaryPath(), { recursive: true });
  await api.putIntent(intent);
  const reopened = { ...intent, revokedClusterIds: [PENDING_ID] };
  expect([acted.at(-1), await onDisk()]).toEqual([reopened, reopened]);
});

test("rejects a revoked ID after a restart, even from a re-created MySQLCluster", async () => {
  await api.putIntent(closed);
  await api.putIntent({ ...intent, epoch: 2_000 });
  const restarted = await openIntentStore(directory, () => intent.clusterId);
  for (const late of [committed, closed])
    expect(await restarted.put({ ...late, epoch: 3_000 })).toMatchObject({ accepted: false, status: 409 });
});

test("a swapped volume returns to its previous cluster before the commit, but not after it", async () => {
  for (const [sequence, revokedClusterIds] of [
    [[closed, intent], [PENDING_ID]],
    [[committed, closed, intent], undefined],
  ] as const) {
    let volumeId = intent.clusterId;
    const store = await openIntentStore(createTemporaryDirectory(), () => volumeId);
    await store.put(closed);
    volumeId = PENDING_ID;
    for (const next of sequence) await store.put(next);
    expect(store.current()).toEqual(revokedClusterIds ? { ...intent, revokedClusterIds } : committed);
  }
});
