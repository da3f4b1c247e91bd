import { access } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { createServer } from "mysql2";
import { expect, onTestFinished, test, vi } from "vitest";
import { getConnectionSocket } from "../../../lib/mysqlProtocol/mysql2Client";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { MysqlSession, QueryTimeoutError } from "./session";

const WAIT_OPTIONS = { timeout: 10_000 };

/**
 * Starts a server that responds to every query except HANG with the connection id, and records which
 * connections have closed.
 */
async function startFakeServer(socketPath: string): Promise<{ readonly closedConnections: number[] }> {
  const closedConnections: number[] = [];
  let connectionId = 0;
  const server = createServer((connection) => {
    const id = (connectionId += 1);
    /** Each command counts its packets from 0; mysql2 leaves that to the server. */
    const answer = (write: () => void): void => {
      write();
      Object.assign(connection, { sequenceId: 0 });
    };
    connection.serverHandshake({
      protocolVersion: 10,
      serverVersion: "9.7.4",
      statusFlags: 2,
      characterSet: 45,
      connectionId,
      capabilityFlags: 0xffffff,
      authCallback: (_: unknown, accept: () => void) => answer(accept),
    });
    connection.on("stmt_prepare", () => answer(() => connection.writeOk())); // mysql2 reports a SET as this event.
    connection.on("query", (sql: string) => {
      if (sql !== "HANG") answer(() => connection.writeOk({ insertId: id }));
    });
    connection.on("error", () => void closedConnections.push(id));
  });
  server.listen(socketPath as unknown as number); // Passed on to node:net.
  onTestFinished(() => server.close(() => undefined));
  await vi.waitFor(() => access(socketPath), WAIT_OPTIONS);
  return { closedConnections };
}

async function createSession() {
  const directory = createTemporaryDirectory();
  const socketPath = join(directory, "s.sock");
  const { closedConnections } = await startFakeServer(socketPath);
  const killed: number[] = [];
  const session = new MysqlSession({
    socketPath,
    account: () => Promise.resolve({ username: "porpoise", password: "" }),
    onOpened: () => undefined,
    kill: (id) => void killed.push(id),
  });
  onTestFinished(() => session.drop(new Error("done")));
  return { session, closedConnections, killed };
}

test("keeps the new connection when the close event of an abandoned one arrives late", async () => {
  const { session, closedConnections, killed } = await createSession();
  await expect(session.query("HANG", 20)).rejects.toThrow(QueryTimeoutError);
  expect(await session.row("ID")).toMatchObject({ insertId: 2 });
  await expect.poll(() => closedConnections, WAIT_OPTIONS).toEqual([1]);
  for (let n = 0; n < 3; n += 1) expect(await session.row("ID")).toMatchObject({ insertId: 2 });
  session.abort(new Error("superseded"));
  await expect.poll(() => killed, WAIT_OPTIONS).toEqual([1, 2]);
});

test("reconnects after a network error that mysql2 reports only to the running statement", async () => {
  const { session } = await createSession();
  const { connection } = await session.open();
  const running = session.query("HANG");
  await setImmediate();
  getConnectionSocket(connection).destroy(new Error("write EPIPE"));
  await expect(running).rejects.toThrow("write EPIPE");
  expect(await session.row("ID")).toMatchObject({ insertId: 2 });
});
