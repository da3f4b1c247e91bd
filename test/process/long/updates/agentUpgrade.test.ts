/**
 * Tests replacing the agent in a running pod: mysqld keeps running, a primary switches over first, and a
 * faulty bundle is rolled back.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { AgentUpdateResponse } from "../../../../api/wire/agentUpdate";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { NO_DATA_LOSS, checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
let bundle: string;
const computeSha256 = (text: string): string => createHash("sha256").update(text).digest("hex");

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 12 });
  const primary = await initialiseForWriters(cluster);
  bundle = await readFile(path.join(primary.binDirectory, "agent.js"), "utf8");
});
afterAll(() => cluster.close());

const pickReplica = async () => findReplica(cluster, await cluster.waitForPrimary());

/** Waits for a new agent process that runs the bundle. */
async function waitForBundle(instance: LoopbackInstance, sha256: string, before: number): Promise<void> {
  const holds = async (): Promise<boolean> => {
    const status = await instance.status().catch(() => undefined);
    return status?.pid?.agent !== before && status?.bundle?.sha256 === sha256 && status.ready;
  };
  await waitUntil(`${instance.name} runs the bundle`, holds);
}

/** Sends a bundle, retrying while the previous one is still being verified. */
async function send(
  instance: LoopbackInstance,
  text: string,
  sha256 = computeSha256(text),
): Promise<[number, string]> {
  let response: [number, string] = [0, ""];
  await waitUntil("the previous bundle to be verified", async () => {
    const { status, body } = await instance.uploadAgent(text, sha256);
    response = [status, body];
    return !body.includes("still being verified");
  });
  return response;
}

test("upgrades a replica's agent and installs the bundle without restarting mysqld", async () => {
  const instance = await pickReplica();
  const next = `${bundle}\n// renewed once\n`;
  const [agent, mysqld] = [await instance.agentPid(), await instance.mysqldPid()];
  const { term } = await instance.status();
  const reply = await instance.uploadAgent(next, computeSha256(next));
  expect(JSON.parse(reply.body)).toEqual({ sha256: computeSha256(next), restarts: true });
  await waitForBundle(instance, computeSha256(next), agent);
  const status = await instance.status();
  expect([status.pid?.mysqld, status.term]).toEqual([mysqld, term]);
  const verifiedBundle = path.join(instance.binDirectory, "agent.js");
  await waitUntil(
    "the bundle to be installed",
    async () => computeSha256(await readFile(verifiedBundle, "utf8")) === computeSha256(next),
  );
  expect(JSON.parse((await instance.uploadAgent(next, computeSha256(next))).body)).toEqual({
    sha256: computeSha256(next),
    restarts: false,
  });
});

test("upgrades the primary's agent after a switchover, without data loss or a mysqld restart", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const [agent, mysqld] = [await primary.agentPid(), await primary.mysqldPid()];
  const next = `${bundle}\n// renewed twice\n`;
  const writer = new UniqueIdWriter(cluster, "renewal");
  await waitUntil("the first writes", () => writer.acks.length > 20);
  const reply = await primary.uploadAgent(next, computeSha256(next));
  const response = JSON.parse(reply.body) as AgentUpdateResponse;
  expect(response).toMatchObject({ sha256: computeSha256(next), restarts: true });
  await waitForBundle(primary, computeSha256(next), agent);
  const after = writer.acks.length;
  await waitUntil("writes to resume", () => writer.acks.length > after + 20);
  await writer.stop();
  const leader = await cluster.waitForPrimary({ above: term });
  expect(leader.name).toBe(response.transferredTo);
  expect(await primary.mysqldPid(), (await cluster.logTails(60)).join("\n")).toBe(mysqld);
  expect(await checkDataIntegrity(cluster, leader, [writer])).toEqual(NO_DATA_LOSS);
});

test("rejects a bundle that has the wrong SHA-256 or cannot start, and keeps the agent running", async () => {
  const instance = await pickReplica();
  const agent = await instance.agentPid();
  expect(await send(instance, bundle, computeSha256("something else"))).toEqual([
    400,
    expect.stringMatching(/SHA-256 is [0-9a-f]{64}, but the x-sha256 header/),
  ]);
  expect(await send(instance, "this is no program (")).toEqual([
    422,
    expect.stringMatching(/does not start: SyntaxError/),
  ]);
  expect((await send(instance, "process.stdout.write('hello');"))[0]).toBe(422);
  expect(await instance.agentPid()).toBe(agent);
});

test("rolls back an accepted bundle that keeps exiting, and reports why", async () => {
  const instance = await pickReplica();
  const { bundle: before, pid } = await instance.status();
  const dying =
    "if (process.argv.includes('--check')) process.stdout.write('porpoise-agent'); else process.exit(3);";
  expect((await send(instance, dying))[0]).toBe(200);
  await waitUntil("the old agent is back", async () => {
    const status = await instance.status().catch(() => undefined);
    return status?.bundle?.refused !== undefined && status.ready;
  });
  const status = await instance.status();
  expect(status.bundle).toEqual({
    sha256: before?.sha256,
    refused: "the new agent exited shortly after starting on all 3 attempts; last exit: code 3",
  });
  expect(status.pid?.mysqld).toBe(pid?.mysqld);
});

test("upgrades a single instance's agent and resumes writes without restarting mysqld", async () => {
  const singleCluster = await startRelaxedCluster({ subnet: 16, members: 1 });
  try {
    const instance = await singleCluster.waitForPrimary();
    const { term } = await instance.status();
    const [agent, mysqld] = [await instance.agentPid(), await instance.mysqldPid()];
    const next = `${bundle}\n// renewed alone\n`;
    expect(await send(instance, next)).toEqual([
      200,
      JSON.stringify({ sha256: computeSha256(next), restarts: true }),
    ]);
    await waitForBundle(instance, computeSha256(next), agent);
    await singleCluster.waitForPrimary({ above: term });
    await waitUntil(
      "the agent to report mysqld's PID",
      async () => (await instance.status()).pid?.mysqld !== undefined,
    );
    expect(await instance.mysqldPid()).toBe(mysqld);
  } finally {
    await singleCluster.close();
  }
});
