/** Tests the supervisor process (PID 1) with scripts in place of mysqld and the agent. */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createConnection, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { SupervisorClient } from "../../../agent/mysqld/lifecycle/supervisorClient";
import { isProcessDying } from "../../../agent/supervisor/earlyExitDetection";
import { installMemoryHolderLibrary } from "../../../agent/supervisor/holder";
import compiled from "../../../agent/supervisor/holder.json";
import fileRules from "../../../lib/keyring/fileRules.json";
import {
  compileLibrary,
  FILE_RULES_LIBRARY,
  hashLibrarySource,
  HOLDER_LIBRARY,
  readGccVersion,
} from "../../../scripts/images/holder";
import { readHostProcess } from "../../../sandbox/processes";
import { isProcessStopped, waitUntilStopped } from "../../kit/faults/freeze";
import { sleep, waitUntil } from "../../kit/waits";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";

let directory: string;
let supervisor: ChildProcess;
let output = "";
let socket: Socket | undefined;
let responses: Record<string, unknown>[] = [];

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "supervisor-"));
  output = "";
  responses = [];
});
afterEach(async () => {
  socket?.destroy();
  if (supervisor?.exitCode === null) supervisor.kill("SIGKILL");
  await rm(directory, { recursive: true, force: true });
});

/** Starts the supervisor with a shell command as its agent. */
async function start(agent: string, env: Record<string, string> = {}): Promise<void> {
  const all = {
    ...process.env,
    PORPOISE_SUPERVISOR_SOCKET: join(directory, "sup.sock"),
    PORPOISE_AGENT_COMMAND: JSON.stringify(["/bin/sh", "-c", agent]),
    PORPOISE_WATCHDOG_GRACE_MS: "300",
    PORPOISE_SHUTDOWN_LIMIT_MS: "1500",
    PORPOISE_HOLDER: "off",
    ...env,
  };
  const main = join(CHECKOUT_ROOT, "agent/supervisor/main.ts");
  supervisor = spawn(process.execPath, ["--import", "tsx", main], { env: all, cwd: CHECKOUT_ROOT });
  for (const stream of [supervisor.stdout, supervisor.stderr])
    stream?.setEncoding("utf8").on("data", (text: string) => (output += text));
  await waitUntil("the supervisor", () => output.includes("agent started"));
}

async function connect(): Promise<void> {
  socket = createConnection(join(directory, "sup.sock"));
  socket.on("error", () => undefined);
  let rest = "";
  socket.setEncoding("utf8").on("data", (chunk: string) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    responses.push(...lines.map((line) => JSON.parse(line) as Record<string, unknown>));
  });
  await new Promise((resolve) => socket?.once("connect", resolve));
}

let lastId = 0;
async function sendRequest(request: object): Promise<Record<string, unknown>> {
  const id = (lastId += 1);
  socket?.write(`${JSON.stringify({ ...request, id })}\n`);
  await waitUntil("an answer", () => responses.some((response) => response["id"] === id));
  return responses.find((response) => response["id"] === id) ?? {};
}
/** Starts a shell command in place of mysqld and returns its PID. */
async function startMysqld(line: string, remove: string[] = []): Promise<number> {
  const request = { do: "start", kind: "serve", command: "/bin/sh", args: ["-c", line], env: {}, remove };
  const { state } = await sendRequest(request);
  return Number((state as Record<string, unknown>)["pid"]);
}
const exit = (): unknown => responses.find((response) => response["notice"] === "exit")?.["exit"];

test("reports mysqld's exit immediately, with its exit code", async () => {
  await start("sleep 60");
  await connect();
  const pid = await startMysqld('echo "parent is $MYSQLD_PARENT_PID"; exit 16');
  await waitUntil("the exit", () => exit() !== undefined);
  expect(exit()).toEqual({ pid, kind: "serve", code: 16, signal: null, wanted: false, watchdog: false });
  expect(output).toContain(`mysqld | parent is ${supervisor.pid}`);
});

test("a stale socket and its lock are removed before mysqld starts", async () => {
  const lock = join(directory, "s.sock.lock");
  await writeFile(lock, "1\n");
  await start("sleep 60");
  await connect();
  await startMysqld(`test -e ${lock} && exit 1; exit 0`, [lock]);
  await waitUntil("the exit", () => exit() !== undefined);
  expect(exit()).toMatchObject({ code: 0 });
});

test("restarts a crashed agent without affecting mysqld", async () => {
  await start(
    `test -e ${join(directory, "again")} && exec sleep 60; touch ${join(directory, "again")}; sleep 1; exit 1`,
  );
  await connect();
  const pid = await startMysqld("exec sleep 60");
  await waitUntil("a second agent", () => output.split("agent started").length === 3);
  const { state } = await sendRequest({ do: "state" });
  expect(state).toMatchObject({ pid, armed: false });
});

test("I7: the watchdog kills mysqld without a heartbeat only while it is armed", async () => {
  await start("sleep 60");
  await connect();
  const pid = await startMysqld("exec sleep 60");
  await Promise.all([true, false].map((armed) => sendRequest({ do: "arm", armed })));
  await sleep(600);
  expect(exit()).toBeUndefined();
  await sendRequest({ do: "arm", armed: true });
  await waitUntil("the watchdog", () => exit() !== undefined);
  expect(exit()).toEqual({
    pid,
    kind: "serve",
    code: null,
    signal: "SIGKILL",
    wanted: false,
    watchdog: true,
  });
});

test("I7: an unlimited lease disables the watchdog until the next finite lease", async () => {
  await start("sleep 60");
  await connect();
  const pid = await startMysqld("exec sleep 60");
  const exits = [];
  const listener = { onExit: (event) => exits.push(event), onShutdown() {}, onLost() {} };
  const client = new SupervisorClient(join(directory, "sup.sock"), listener);
  client.renewLease(Infinity);
  await client.request({ do: "arm", armed: true });
  await sleep(900);
  expect(await client.request({ do: "state" })).toMatchObject({ pid, armed: true });
  expect(isProcessStopped(pid)).toBe(false);
  client.renewLease(100);
  await waitUntilStopped(pid);
  await waitUntil("the watchdog", () => exits.length > 0);
  client.close();
  expect(exits).toMatchObject([{ pid, watchdog: true }]);
});

/** Starts a mysqld and lets its lease expire. The supervisor may keep it suspended for ten minutes. */
async function startSuspendedMysqld(): Promise<number> {
  await start("exec sleep 60");
  await connect();
  const pid = await startMysqld("exec sleep 60");
  socket?.write(`${JSON.stringify({ do: "beat", forMs: 100, suspendMs: 600_000 })}\n`);
  await sendRequest({ do: "arm", armed: true });
  await waitUntilStopped(pid);
  return pid;
}

test("a renewed lease resumes a suspended mysqld", async () => {
  const pid = await startSuspendedMysqld();
  socket?.write(`${JSON.stringify({ do: "beat", forMs: 60_000, suspendMs: 600_000 })}\n`);
  await waitUntil("mysqld to run again", () => !isProcessStopped(pid));
  expect(await sendRequest({ do: "state" })).toMatchObject({ state: { pid, armed: true } });
  await sendRequest({ do: "signal", signal: "SIGKILL" });
});

test.each([
  ["steps down", () => sendRequest({ do: "arm", armed: false })],
  ["exits", () => process.kill(Number(/agent started, pid (\d+)/.exec(output)?.[1]), "SIGKILL")],
])("I7: a suspended mysqld is killed without being resumed when its agent %s", async (_description, end) => {
  const pid = await startSuspendedMysqld();
  await end();
  await waitUntil("the watchdog", () => output.includes(`mysqld ${pid} exited: SIGKILL`));
  expect(output).not.toContain("resumed mysqld");
});

test("a supervisor that was paused reads pending lease renewals before it kills mysqld", async () => {
  await start("sleep 60");
  await connect();
  const pid = await startMysqld("exec sleep 60");
  socket?.write(`${JSON.stringify({ do: "beat", forMs: 2_000 })}\n`);
  await sendRequest({ do: "arm", armed: true });
  supervisor.kill("SIGSTOP");
  await sleep(2_200);
  socket?.write(`${JSON.stringify({ do: "beat", forMs: 60_000 })}\n`);
  supervisor.kill("SIGCONT");
  expect(await sendRequest({ do: "state" })).toMatchObject({ state: { pid, armed: true } });
  await sendRequest({ do: "signal", signal: "SIGKILL" });
});

test("I7: the lease still expires after the agent disconnects", async () => {
  await start("sleep 60");
  await connect();
  await startMysqld("exec sleep 60");
  const beaten = performance.now();
  socket?.write(`${JSON.stringify({ do: "beat", forMs: 800 })}\n`); // A heartbeat before arming also counts.
  await sendRequest({ do: "arm", armed: true });
  socket?.destroy();
  await waitUntil("the watchdog", () => output.includes("watchdog: killing mysqld"));
  expect(performance.now() - beaten, "the lease must outlast the 300 ms grace period").toBeGreaterThanOrEqual(
    800,
  );
});

test("SIGTERM notifies the agent, and after the timeout mysqld gets SIGKILL, never SIGTERM", async () => {
  await start("sleep 60");
  await connect();
  await startMysqld(`trap 'touch ${directory}/asked' TERM; while :; do sleep 0.05; done`);
  supervisor.kill("SIGTERM");
  await waitUntil("the notice", () => responses.some((response) => response["notice"] === "shutdown"));
  await waitUntil("the supervisor to exit", () => supervisor.exitCode !== null);
  expect(supervisor.exitCode).toBe(0);
  expect(output).toContain("shutdown: timed out");
  expect(output).toMatch(/mysqld \d+ exited: SIGKILL/);
  await expect(rm(join(directory, "asked"))).rejects.toThrow(/ENOENT/);
});

test("the supervisor exits as soon as the agent has shut down", async () => {
  await start(`while ! test -e ${join(directory, "end")}; do sleep 0.05; done`, {
    PORPOISE_SHUTDOWN_LIMIT_MS: "60000",
  });
  await connect();
  supervisor.kill("SIGTERM");
  await waitUntil("the notice", () => responses.some((response) => response["notice"] === "shutdown"));
  await writeFile(join(directory, "end"), "");
  await waitUntil("the supervisor to exit", () => supervisor.exitCode !== null);
  expect(output).not.toContain("timed out");
});

/**
 * Imitates a killed mysqld whose memory is being freed: the main thread has exited, but another keeps the
 * process alive.
 */
const EXITED_MAIN_THREAD_SOURCE = `#include <pthread.h>
#include <unistd.h>
static void *stay(void *none) { sleep(60); return none; }
int main(void) { pthread_t t; pthread_create(&t, 0, stay, 0); usleep(200000); pthread_exit(0); }`;

async function startDyingMysqld(): Promise<number> {
  await writeFile(join(directory, "dying.c"), EXITED_MAIN_THREAD_SOURCE);
  execFileSync("gcc", ["-pthread", "-o", join(directory, "dying"), join(directory, "dying.c")]);
  await start("sleep 60");
  await connect();
  return startMysqld(`exec ${join(directory, "dying")}`);
}

test("records a crash although the agent kills the dying mysqld before it is reaped", async () => {
  const pid = await startDyingMysqld();
  await waitUntil("the crash", () => isProcessDying(pid));
  await sendRequest({ do: "signal", signal: "SIGKILL" });
  await waitUntil("the exit", () => exit() !== undefined);
  expect(exit()).toMatchObject({ pid, wanted: false });
  expect(await sendRequest({ do: "state" })).toHaveProperty("state.lastEnd");
});

test("reports a dying mysqld before it is reaped while the watchdog is armed, and later requests wait for it", async () => {
  const pid = await startDyingMysqld();
  socket?.write(`${JSON.stringify({ do: "beat", forMs: 60_000 })}\n`);
  await sendRequest({ do: "arm", armed: true });
  await waitUntil("the exit", () => exit() !== undefined);
  expect(exit()).toMatchObject({ pid, code: null, signal: "dying", wanted: false, watchdog: false });
  expect(await sendRequest({ do: "state" })).toHaveProperty("state.lastEnd.how", "exited unexpectedly");
  expect(await sendRequest({ do: "gone" })).toMatchObject({ ok: true, state: { armed: false } });
  expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
  await startMysqld("exec sleep 60");
  expect(responses.filter((response) => response["notice"] === "exit")).toHaveLength(1);
});

const LIBRARIES = [
  { library: HOLDER_LIBRARY, ...compiled },
  { library: FILE_RULES_LIBRARY, ...fileRules },
];

test.for(LIBRARIES)("the shipped $library was built from the current source", ({ library, source }) => {
  expect(hashLibrarySource(library), "run scripts/images/holder.ts").toBe(source);
});

test.for(LIBRARIES)("the same compiler reproduces the shipped $library", async (shipped, { skip }) => {
  skip((await readGccVersion()) !== shipped.gcc, `the library was built with GCC ${shipped.gcc}`);
  const built = await compileLibrary(shipped.library, CHECKOUT_ROOT, directory);
  expect(built.toString("base64")).toBe(shipped.libraries.x64);
});

/** Lists the processes that hold a mysqld's memory (agent/supervisor/holder.c). */
const listMemoryHolders = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8")
    .split(" ")
    .map(Number)
    .filter((child) => child > 0 && readHostProcess(child)?.comm === "porpoise-holder");

test("a killed mysqld's connections close before its memory is freed, and the next start waits for the memory", async () => {
  await start("sleep 60");
  await connect();
  const path = join(directory, "mysql.sock");
  const listen = `require("net").createServer().listen(${JSON.stringify(path)})`;
  const preloaded = `LD_PRELOAD=${installMemoryHolderLibrary(directory)} exec ${process.execPath}`;
  const pid = await startMysqld(`${preloaded} -e '${listen}'`);
  await waitUntil("mysqld listens", () => existsSync(path));
  const client = createConnection(path);
  let isClosed = false;
  client
    .resume()
    .on("error", () => undefined)
    .on("close", () => (isClosed = true));
  await new Promise((resolve) => client.once("connect", resolve));
  const holders = listMemoryHolders(pid);
  expect(holders.length).toBeGreaterThan(0);
  holders.forEach((holder) => process.kill(holder, "SIGSTOP"));
  try {
    await sendRequest({ do: "signal", signal: "SIGKILL" });
    await waitUntil("the connection closes", () => isClosed && exit() !== undefined);
    const next = startMysqld("exec sleep 60");
    expect(await Promise.race([next, sleep(300)])).toBeUndefined();
    holders.forEach((holder) => process.kill(holder, "SIGCONT"));
    expect(await next).toBeGreaterThan(0);
  } finally {
    holders.forEach((holder) => process.kill(holder, "SIGKILL"));
  }
});

test("the agent can listen beside a mysqld with the library, which itself still fails on a port in use", async () => {
  const env = { LD_PRELOAD: installMemoryHolderLibrary(directory) };
  const listen = `const server = require("net").createServer();
    server.on("error", ({ code }) => console.log(code));
    server.listen(+process.argv[1], "127.0.0.1", () => console.log(server.address().port));`;
  const startListener = (port: number): Promise<string> => {
    const child = spawn(process.execPath, ["-e", listen, String(port)], { env });
    onTestFinished(() => void child.kill());
    return once(child.stdout, "data").then((line) => String(line).trim());
  };
  const port = Number(await startListener(0));
  expect(await startListener(port)).toBe("EADDRINUSE");
  const agent = createServer().listen({ host: "127.0.0.1", port, reusePort: true });
  await once(agent, "listening");
  agent.close();
});

test("a child process that outlives mysqld does not delay the next start", async () => {
  await start("sleep 60");
  await connect();
  const left = join(directory, "left");
  await startMysqld(
    `LD_PRELOAD=${installMemoryHolderLibrary(directory)} exec sh -c 'sleep 60 & echo $! > ${left}; wait'`,
  );
  await waitUntil("it has a child", () => existsSync(left) && readFileSync(left, "utf8").endsWith("\n"));
  try {
    await sendRequest({ do: "signal", signal: "SIGKILL" });
    await waitUntil("the exit", () => exit() !== undefined);
    expect(await startMysqld("exec sleep 60")).toBeGreaterThan(0);
  } finally {
    process.kill(Number(readFileSync(left, "utf8")), "SIGKILL");
  }
});

test("a second mysqld is refused", async () => {
  await start("sleep 60");
  await connect();
  await startMysqld("exec sleep 60");
  const request = { do: "start", kind: "serve", command: "/bin/true", args: [], env: {}, remove: [] };
  expect(await sendRequest(request)).toMatchObject({
    ok: false,
    error: expect.stringMatching(/is already running/),
  });
});

test("a new agent's start request succeeds although its predecessor's is still waiting for memory to be freed", async () => {
  await start("sleep 60");
  await connect();
  const left = join(directory, "left");
  // The leftover child keeps file descriptor 3 open, as the kernel does while it frees the memory.
  await startMysqld(`sleep 60 & echo $! > ${left}; wait`);
  await waitUntil("it has a child", () => existsSync(left) && readFileSync(left, "utf8").endsWith("\n"));
  await sendRequest({ do: "signal", signal: "SIGKILL" });
  const request = { do: "start", kind: "serve", command: "/bin/sleep", args: ["60"], env: {}, remove: [] };
  const former = 1_000_000;
  socket?.write(`${JSON.stringify({ ...request, id: former })}\n`);
  await sendRequest({ do: "state" });
  socket?.destroy(); // The requesting agent exits, and its successor is unaware of the request.
  await connect();
  const both = [sendRequest(request), sendRequest(request)];
  await sendRequest({ do: "state" });
  process.kill(Number(readFileSync(left, "utf8")), "SIGKILL");
  expect((await Promise.all(both)).map(({ ok }) => ok)).toEqual([true, false]);
  expect(output.match(/mysqld started/g)).toHaveLength(2);
  expect(responses.map(({ id }) => id)).not.toContain(former);
});
