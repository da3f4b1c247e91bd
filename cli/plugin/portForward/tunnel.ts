/** Runs `kubectl port-forward` to the MySQL port of one pod. */
import { MYSQL_PORT } from "../../../api/wire/agent";
import { splitByteLines } from "../../../lib/sqlDump/lines";
import { createKubectlError, spawnKubectl } from "../framework/kubectlProcess";
import { LOOPBACK, type Tunnel } from "./forwarder";

const START_TIMEOUT_MS = 30_000;

/** @throws CliError with kubectl's reason */
export async function openKubectlTunnel(
  pod: string,
  flags: readonly string[],
  signal: AbortSignal,
): Promise<Tunnel> {
  const args = ["port-forward", ...flags, `--address=${LOOPBACK}`, `pod/${pod}`, `:${MYSQL_PORT}`];
  const { child, exited, stderr } = await spawnKubectl(args, signal);
  const close = (): void => void child.kill("SIGKILL");
  const timer = setTimeout(close, START_TIMEOUT_MS);
  const port = await new Promise<number | undefined>((resolve) => {
    // kubectl also prints a line for each connection, so its output must be read until it exits.
    const readOutput = async (): Promise<void> => {
      for await (const line of splitByteLines(child.stdout)) {
        const [, found] = /^Forwarding from [\d.]+:(\d+)/.exec(line.toString()) ?? [];
        if (found !== undefined) resolve(Number(found));
      }
    };
    void Promise.allSettled([readOutput(), exited]).then(() => resolve(undefined));
  });
  clearTimeout(timer);
  if (port === undefined) throw createKubectlError("port-forward", stderr());
  return { port, closed: exited, close };
}
