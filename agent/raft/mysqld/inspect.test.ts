/** Tests how a new agent adopts a running mysqld. The supervisor and mysqld are fake sockets. */
import { writeFile } from "node:fs/promises";
import { createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { createRaftMysqld, type ManagedMysqldOptions } from ".";
import { openFenceSessions } from "../../mysqld/lifecycle/boot";
import type { MysqldServer as Mysqld } from "../../mysqld/server";

let directory: string;
const servers: Server[] = [];
const sockets: Socket[] = [];
/** The fake supervisor's connections to agents. */
const supervisors: Socket[] = [];

beforeEach(() => void (directory = createTemporaryDirectory()));
afterEach(async () => {
  // Report mysqld's exit. Otherwise the agent would keep trying to kill old sessions after this file has
  // finished.
  const exit = { pid: 7, kind: "serve", code: null, signal: "SIGKILL", wanted: false, watchdog: false };
  const notice = `${JSON.stringify({ notice: "exit", exit })}\n`;
  for (const socket of supervisors.splice(0))
    await new Promise<void>((resolve) => socket.end(notice, resolve));
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) server.close();
});

async function listen(name: string, onConnection: (socket: Socket) => void): Promise<void> {
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => undefined));
    onConnection(socket);
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(join(directory, name), resolve));
}

/** By default, reports a mysqld whose watchdog is armed, as if the previous agent had been the leader. */
const supervisor = (mysqld: object = { pid: 7, kind: "serve", armed: true }): Promise<void> =>
  listen("supervisor", (socket) => {
    supervisors.push(socket);
    socket.on("data", (data) => {
      for (const line of data.toString().trim().split("\n")) {
        const { id } = JSON.parse(line) as { id: number };
        const state = { ...mysqld, shuttingDown: false, rssBytes: 0 };
        socket.write(`${JSON.stringify({ id, ok: true, state })}\n`);
      }
    });
  });

function createAgentMysqld(readOnlyTimeoutMs = 100, isDurabilityRelaxed = false) {
  const at = (name: string): string => join(directory, name);
  const options: Partial<ManagedMysqldOptions> = {
    bootId: "boot",
    paths: {
      socket: at("mysqld"),
      supervisorSocket: at("supervisor"),
      // The volume does not exist, so the agent's disk probe cannot create a file while the directory is removed.
      datadir: at("volume/mysql"),
      runDirectory: directory,
      discardedDirectory: "",
      userConfig: "",
    },
    secrets: () => Promise.resolve({ system: { username: "porpoise", password: "" } }),
    hostState: {
      bootRecord: { bootId: "boot", mayBeRunning: true, isDurabilityRelaxed },
      durable: { clusterId: "" },
      mustHaveData: true,
      isRestored: false,
      saveHost: () => Promise.resolve(),
    },
    limits: { readOnlyTimeoutMs, observeIntervalMs: 60_000 },
    log: () => undefined,
  };
  return createRaftMysqld(options as ManagedMysqldOptions);
}

const found = { mysqld: "running", writable: true, unsafeData: false };

test("a new agent opens the fencing sessions before any fence is requested", async () => {
  let connections = 0;
  await supervisor();
  await listen("mysqld", (socket) => {
    connections += 1;
    socket.destroy();
  });
  // The timeout is long enough for every connection to be rejected, even on a busy machine.
  expect(await createAgentMysqld(10_000).inspect()).toEqual(found);
  // One connection kills the previous agent's sessions, and two are for the fence.
  expect(connections).toBeGreaterThanOrEqual(3);
});

test("a replica that crashed distrusts its data in a new pod, but not after a container restart", async () => {
  await supervisor({ armed: false });
  expect(await createAgentMysqld(100, true).inspect()).toMatchObject({ mysqld: "down", unsafeData: true });
  await writeFile(join(directory, "my.cnf"), "");
  expect(await createAgentMysqld(100, true).inspect()).toMatchObject({ mysqld: "down", unsafeData: false });
});

test("an unresponsive mysqld does not delay the agent's start", async () => {
  await supervisor();
  await listen("mysqld", () => undefined);
  const startedAt = performance.now();
  expect(await createAgentMysqld().inspect()).toEqual(found);
  expect(performance.now() - startedAt).toBeLessThan(5_000); // This is the connection timeout.
});

test("waits for the fencing sessions, and opens the failover sessions in the background", async () => {
  const calls: string[] = [];
  const server = {
    limits: { readOnlyTimeoutMs: 100 },
    openSessions: (purposes: readonly string[]) => Promise.resolve(void calls.push(...purposes)),
    keepSessions: (of: string) => void calls.push(of),
  };
  await openFenceSessions(server as unknown as Mysqld);
  expect(calls).toEqual(["control", "fence", "replica"]);
});

test("I7: a new agent clears any lease that its predecessor renewed after mysqld had exited", async () => {
  const requests: unknown[] = [];
  await listen("supervisor", (socket) =>
    socket.on("data", (data) => {
      for (const line of data.toString().trim().split("\n")) {
        const { id, ...request } = JSON.parse(line) as { id: number };
        requests.push(request);
        socket.write(`${JSON.stringify({ id, ok: true, state: { armed: false } })}\n`);
      }
    }),
  );
  await createAgentMysqld().inspect();
  expect(requests).toContainEqual({ do: "arm", armed: false });
});
