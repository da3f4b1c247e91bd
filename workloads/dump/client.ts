/** Runs mysql and mysqldump against the Job's own server or the cluster's primary. */
import { spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";
import type { BackupJobConfig } from "../../api/wire/backups";

/** A Unix socket, or a network address that requires TLS with a certificate signed by the given CA. */
type ServerAddress =
  | { readonly socket: string }
  | { readonly host: string; readonly port: number; /** A PEM file. */ readonly ca: string };

/** A server address, the credentials, and the client commands to use. */
export type MysqlClientConfig = ServerAddress & Login;

interface Login {
  readonly user: string;
  /** Absent if the account has no password. */
  readonly password?: string;
  /** Kills the client process. */
  readonly signal: AbortSignal;
  readonly clients?: BackupJobConfig["clients"];
}

export interface MysqlClientProcess {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /**
   * Resolves to the exit code and standard error. Rejects if the executable is missing or the signal aborts.
   */
  readonly exited: Promise<{ readonly exitCode: number | null; readonly stderr: string }>;
  /** Does nothing if the process has already exited. */
  kill(): void;
}

/** MySQL's maximum, which a single row can reach. */
const PACKET = "--max-allowed-packet=1G";
const MAX_STDERR_LENGTH = 64 * 1024;

const buildAddressFlags = (address: ServerAddress): string[] =>
  "socket" in address
    ? [`--socket=${address.socket}`]
    : [
        ...[`--host=${address.host}`, `--port=${address.port}`, "--protocol=TCP"],
        ...["--ssl-mode=VERIFY_CA", `--ssl-ca=${address.ca}`],
      ];

export function spawnMysqlClient(
  server: MysqlClientConfig,
  name: "mysql" | "mysqldump",
  extraArgs: readonly string[],
): MysqlClientProcess {
  const { user, password, signal, clients } = server;
  signal.throwIfAborted();
  const [file = "", ...leading] = clients?.[name] ?? [name];
  const login = [...buildAddressFlags(server), `--user=${user}`, "--default-character-set=utf8mb4", PACKET];
  const { MYSQL_PWD: _, ...others } = process.env;
  // A process's environment is visible only to its user, whereas anyone can read its command line.
  const env = { ...others, ...(password !== undefined && { MYSQL_PWD: password }) };
  const child = spawn(file, [...leading, "--no-defaults", ...login, ...extraArgs], {
    env,
    signal,
    killSignal: "SIGKILL",
    stdio: ["pipe", "pipe", "pipe"],
  });
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    if (stderr.length < MAX_STDERR_LENGTH) stderr += text;
  });
  // If the client stops reading, its exit status explains why.
  child.stdin.on("error", () => undefined);
  const exited = new Promise<Awaited<MysqlClientProcess["exited"]>>((resolve, reject) => {
    child.once("error", (error: NodeJS.ErrnoException) => {
      const isMissing = error.code === "ENOENT";
      const message = `the image does not contain ${name}. Use an image that includes the MySQL client programs`;
      reject(isMissing ? new Error(message) : signal.aborted ? (signal.reason as Error) : error);
    });
    child.once("close", (exitCode) => resolve({ exitCode, stderr: stderr.trim() }));
  });
  exited.catch(() => undefined);
  return { stdin: child.stdin, stdout: child.stdout, exited, kill: () => void child.kill("SIGKILL") };
}
