/**
 * Reads the state of a primary in another Kubernetes cluster, since no controller can reach both. It never
 * writes.
 */
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import { type RemotePrimaryState, type LinkQuery, type LINK_SUBJECT } from "../../api/wire/link";
import {
  buildSelectWithdrawalsSql,
  parseWithdrawalRow,
  type WithdrawalsResponse,
} from "../../api/wire/withdrawals";
import {
  connectToBinlogSource,
  getWrappedMysqlErrno,
  type BinlogSourceConnection,
  type BinlogSourceEndpoint,
} from "../binlog/source";

/** The timeout is short because a controller is waiting for the result. */
const CONNECT_TIMEOUT_MS = 3_000;
/** These errors mean that the remote cluster has never been paired, or does not refer to this cluster yet. */
const TABLE_UNAVAILABLE_ERRORS: ReadonlySet<number | undefined> = new Set([1044, 1142, 1146]);
/**
 * Excludes requests that were already granted, which would otherwise repeat the switchover after a quick
 * failback.
 */
const SELECT_PROMOTION_REQUESTS =
  "SELECT cluster FROM porpoise.ask WHERE until > NOW(3) AND epoch >= (SELECT MAX(epoch) FROM porpoise.site)";

export async function readRemotePrimary(
  endpoint: BinlogSourceEndpoint,
  { gtids: awaitedGtids, forMs }: Extract<LinkQuery, { about: typeof LINK_SUBJECT.remotePrimary }>,
): Promise<RemotePrimaryState> {
  const session = await connectToBinlogSource({ ...endpoint, connectTimeoutMs: CONNECT_TIMEOUT_MS });
  try {
    if (forMs > 0)
      await session.queryRow(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${awaitedGtids}', ${forMs / 1_000})`);
    const sets = await session.queryRow("SELECT @@GLOBAL.gtid_executed gtids, @@GLOBAL.gtid_purged purged");
    const rows = await readOptionalRows(
      session,
      "SELECT epoch, writer, former, how, gtids FROM porpoise.site",
    );
    const asks = await readOptionalRows(session, SELECT_PROMOTION_REQUESTS);
    const { closed, refuses } = await session.queryRow(
      "SELECT @@GLOBAL.super_read_only closed, @@GLOBAL.read_only refuses",
    );
    if (Number(closed) !== 0) throw new Error(`the server at ${endpoint.source.host} is not a primary`);
    const [gtids = "", purged = ""] = [sets["gtids"], sets["purged"]].map((set) =>
      formatGtidSet(parseGtidSet(String(set))),
    );
    const isReadOnly = Number(refuses) !== 0;
    return { gtids, purged, rows, asks: asks.map(({ cluster = "" }) => cluster), isReadOnly };
  } finally {
    session.close();
  }
}

export async function readRemoteWithdrawals(
  endpoint: BinlogSourceEndpoint,
  after: number,
): Promise<WithdrawalsResponse> {
  const session = await connectToBinlogSource({ ...endpoint, connectTimeoutMs: CONNECT_TIMEOUT_MS });
  const rows = await readOptionalRows(session, buildSelectWithdrawalsSql(after)).finally(() =>
    session.close(),
  );
  return { isPrimary: true, withdrawals: rows.map(parseWithdrawalRow) };
}

async function readOptionalRows(
  session: BinlogSourceConnection,
  statement: string,
): Promise<Record<string, string>[]> {
  const rows = await session.queryRows(statement).catch((error: unknown) => {
    if (TABLE_UNAVAILABLE_ERRORS.has(getWrappedMysqlErrno(error))) return [];
    throw error;
  });
  return rows.map((row) => Object.fromEntries(Object.entries(row).map(([name, one]) => [name, String(one)])));
}
