/** A minimal server that needs no password and returns text results. It uses private parts of mysql2. */
import { createServer, type Connection } from "mysql2";
import { combineCapabilities } from "./packets";

/** A result set, or undefined for success without one. */
export type TextResultSet =
  | { readonly columnNames: readonly string[]; readonly rows: readonly Values[] }
  | undefined;
type Values = readonly string[];

/** The members of a server-side connection that mysql2's type declarations omit. */
interface ServerConnection extends Connection {
  readonly stream: { setNoDelay(on: boolean): void; cork(): void; uncork(): void };
  writeColumns(columns: readonly object[]): void;
  writeTextRow(row: Values): void;
  writePacket(packet: { readonly buffer: Buffer }): void;
  _resetSequenceId(): void;
}

/** Text in utf8mb4. */
const COLUMN = {
  catalog: "def",
  schema: "",
  table: "",
  orgTable: "",
  orgName: "",
  characterSet: 45,
  columnLength: 1_024,
  columnType: 0xfd,
  flags: 0,
  decimals: 0,
};
const CAPABILITIES = combineCapabilities(
  "longPassword",
  "connectWithDatabase",
  "protocol41",
  "transactions",
  "secureConnection",
  "pluginAuth",
);

export interface MysqlProtocolServer {
  /** Also closes all connections. */
  close(): Promise<void>;
}

/** `at` is a loopback port or a socket path. An error thrown by `reply` is sent to the client. */
export function startMysqlProtocolServer(
  at: readonly [port: number, host: string] | readonly [path: string],
  { version, reply }: { readonly version: string; reply(statement: string): TextResultSet },
): MysqlProtocolServer {
  const open = new Set<ServerConnection>();
  const server = createServer(() => undefined);
  server.on("connection", (connection: ServerConnection) => {
    open.add(connection);
    connection.on("error", () => open.delete(connection));
    handleCommands(connection, reply);
    greet(connection, version);
  });
  (server.listen as unknown as (...where: readonly unknown[]) => void).apply(server, [...at]);
  return {
    async close() {
      for (const connection of open) connection.destroy();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}

function handleCommands(connection: ServerConnection, reply: (statement: string) => TextResultSet): void {
  const { stream } = connection;
  stream.setNoDelay(true);
  const createHandler = (answer: (statement: string) => TextResultSet) => (statement: string) => {
    stream.cork();
    try {
      write(connection, answer(statement));
    } catch (error) {
      connection.writeError({ code: 1105, message: String(error) });
    }
    stream.uncork();
    // Sequence numbers restart with each command.
    connection._resetSequenceId();
  };
  // mysql2 emits SET and PREPARE statements as stmt_prepare.
  for (const command of ["query", "stmt_prepare"]) connection.on(command, createHandler(reply));
  for (const command of ["ping", "init_db"])
    connection.on(
      command,
      createHandler(() => undefined),
    );
}

function write(connection: ServerConnection, reply: TextResultSet): void {
  if (reply === undefined) return connection.writeOk();
  connection.writeColumns(reply.columnNames.map((name) => ({ ...COLUMN, name })));
  for (const row of reply.rows) connection.writeTextRow(row);
  connection.writeEof();
}

/**
 * mysql2 advertises mysql_native_password, which MySQL 9 clients no longer support. The replacement has the
 * same length, so the packet is patched in place.
 */
function greet(connection: ServerConnection, serverVersion: string): void {
  const { writePacket } = connection;
  connection.writePacket = (packet) => {
    const at = packet.buffer.indexOf("mysql_native_password");
    packet.buffer.write("caching_sha2_password", at, "latin1");
    connection.writePacket = writePacket;
    writePacket.call(connection, packet);
  };
  connection.serverHandshake({
    protocolVersion: 10,
    serverVersion,
    connectionId: 1,
    statusFlags: 2,
    characterSet: 45,
    capabilityFlags: CAPABILITIES,
    authCallback: (_: unknown, done: (error: null) => void) => {
      done(null);
      connection._resetSequenceId();
    },
  });
}
