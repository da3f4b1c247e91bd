/**
 * Forwards a binary log dump, and pauses in front of each transaction until the primary has committed it. The
 * gateway does not read while it waits, so what it holds back stays in the primary's binary log.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { hasGtid } from "../../api/mysql/gtid";
import { CommittedGtidPoller } from "../archiver/committedGtidPoller";
import { waitUntilCommitted, type CommittedGtidSource } from "../link/sender";
import type { GatewaySession } from "./login";
import { getControlEndpoint } from "./primary";
import { GatewayRefusal } from "./protocol";
import { DumpScanner } from "./scanner";

const PRIMARY_CHECK_INTERVAL_MS = 1_000;

/** Resolves when the primary ends the dump. */
export async function forwardDump(session: GatewaySession, request: Buffer): Promise<void> {
  const { config, client, primary, signal } = session;
  // Whatever the client sends from now on is dropped, so it cannot acknowledge a commit (I6).
  client.socket.on("data", () => undefined).resume();
  const commits = config.waitsForCommits
    ? await CommittedGtidPoller.open(getControlEndpoint(config))
    : undefined;
  try {
    // Both connections are open at this moment and neither is ever reopened, so equal UUIDs mean the same
    // mysqld process. After a restart, a discarded transaction's GTID could belong to another one.
    const [uuid = "", ...semiSync] = await primary.evaluate([
      "@@global.server_uuid",
      "@rpl_semi_sync_replica",
      "@rpl_semi_sync_slave",
    ]);
    commits?.assertSameServer(uuid);
    if (semiSync.some((value) => value !== "" && value !== "0"))
      throw new GatewayRefusal(
        "cannotSendBinlog",
        "The binlog Service offers no semi-synchronous replication. Disable it in the client.",
      );
    await primary.writeCommand(request);
    const copying = copyDump(primary.socket, commits, signal, (bytes) => client.writeBytes(bytes));
    await (commits ? Promise.race([copying, watchPrimary(commits, signal)]) : copying);
  } finally {
    commits?.close();
  }
}

/** Without `commits`, every transaction counts as committed. */
export async function copyDump(
  dump: AsyncIterable<Buffer>,
  commits: CommittedGtidSource | undefined,
  signal: AbortSignal,
  write: (bytes: Buffer) => Promise<void>,
): Promise<void> {
  const scanner = new DumpScanner();
  for await (const chunk of dump) {
    const { bytes, transactionStarts } = scanner.scan(chunk);
    let sent = 0;
    for (const { offset, gtid } of transactionStarts) {
      if (commits === undefined || hasGtid(commits.committedGtids, gtid)) continue;
      if (offset > sent) await write(bytes.subarray(sent, offset));
      sent = offset;
      await waitUntilCommitted(commits, gtid, { signal, sendHeartbeat: () => Promise.resolve() });
    }
    if (bytes.length > sent) await write(bytes.subarray(sent));
  }
}

/** Rejects when the primary is deposed or unreachable, which a client without heartbeats would never notice. */
async function watchPrimary(commits: CommittedGtidSource, signal: AbortSignal): Promise<never> {
  for (;;) {
    await sleep(PRIMARY_CHECK_INTERVAL_MS, undefined, { signal });
    await commits.refresh();
  }
}
