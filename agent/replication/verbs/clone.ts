/**
 * Replaces a member's data with a donor's, under a new server UUID. The old data is dropped when the transfer
 * starts.
 */
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { escape } from "mysql2";
import { errorText } from "../../../api/kinds/errorText";
import type { GtidText } from "../../../api/mysql/gtid";
import { containsText, lastTermOf, subtractText, unionText } from "../../raft/logComparison";
import type { MemberId, Term, Verb, VerbEvent } from "../../raft/types";
import { boot, bootForClone, removeDoublewriteFiles, forgetUuid } from "../../mysqld/boot";
import { cloneLimits } from "../cloneLimits";
import type { MysqlOptions } from "../../mysqld/options";
import { askPeerMysqld } from "../peerMysqld";
import type { Server } from "../../mysqld/server";
import { errorNumber, type Row, type Session } from "../../mysqld/session";
import { errantOf, receivedOf } from "../gtidSets";
import { heldBy } from "./otherSite";
import { replicationAccount } from "../../mysqld/sql";
import type { Handler, VerbContext } from "./context";
import { saveBeforeClone, heldOnDisk } from "./saveBeforeClone";
import { ready } from "./start";
import { stopReplica } from "./stopReplica";

/** "Restart server failed": the data is complete (mysql.md, Clone). */
const RESTART_FAILED = 3707;
/** The donor's error 3634, which MySQL quotes in the recipient's error 3862. */
const BUSY = /Too many concurrent clone operations/;
const POLL_MS = 500;

export const clone: Handler<"clone"> = async (context, verb) => {
  const { server, term } = context;
  const end = await server.withoutExitReports(async (): Promise<VerbEvent> => {
    const { whole, held, refusal } = await prepare(context, await withOtherSites(server, verb));
    if (refusal !== undefined) return { type: "cloneAborted", term, reason: refusal };
    try {
      await copy(server, verb, lastTermOf(held, verb.clusterId));
    } catch (error) {
      if (whole && (await isDataIntact(server, error)))
        return {
          type: "cloneAborted",
          term,
          reason: errorText(error),
          ...(BUSY.test(errorText(error)) && { busy: true }),
        };
      throw error;
    }
    await begin(server);
    const has = receivedOf(await server.sets(server.session("clone")));
    return { type: "cloned", term, complete: whole && containsText(has, held) };
  });
  return [end, await ready(server)];
};

type CloneVerb = Extract<Verb, { verb: "clone" }>;

/** Transactions that the primary has received from a remote cluster since its election are not errant. */
async function withOtherSites(server: Server, verb: CloneVerb): Promise<CloneVerb> {
  const held = await heldBy(server, verb.leader).catch(() => "");
  return { ...verb, electedSet: unionText(verb.electedSet, held) };
}

interface Prepared {
  /** mysqld still has all of the member's data. */
  readonly whole: boolean;
  /** The GTIDs that this member received and that the primary also has. */
  readonly held: GtidText;
  /** Why the clone must not replace the data. */
  readonly refusal?: string;
}

/** Leaves mysqld running, with replication stopped and clients locked out. */
async function prepare(context: VerbContext, verb: CloneVerb): Promise<Prepared> {
  const { server } = context;
  let whole = true;
  if ((await server.state()).pid === undefined) {
    await server.gone();
    // Save first, because starting mysqld may truncate a damaged log.
    await saveBeforeClone(context, verb, await heldOnDisk(server));
    whole = await bootForClone(server);
  }
  const session = server.session("clone");
  await stopReplica(session, server.session("stopper"));
  await session.query("SET GLOBAL offline_mode=ON");
  const sets = await server.sets(session);
  const received = receivedOf(sets);
  const held = subtractText(received, errantOf(received, { ...verb, term: context.term }));
  const lacks = await saveBeforeClone(context, verb, sets);
  if (verb.onlyIfKept === true && lacks !== undefined) return { whole, held, refusal: lacks };
  await session.query("SET GLOBAL super_read_only=OFF"); // CLONE is a write; offline_mode keeps clients out.
  return { whole: (await rollBackPrepared(session)) === 0 && whole, held };
}

/** No suitable donor was found, so CLONE was not started. */
class NoDonor extends Error {}

/**
 * Prefers the requested donor and falls back to the primary. The requested one may have a stopped applier or
 * an empty volume by now, and cloning it would destroy one of the few copies of the data. @throws
 * NoDonorError
 */
async function donorFor(
  options: MysqlOptions,
  { donor, leader, clusterId }: CloneVerb,
  last: Term,
): Promise<{ readonly donor: MemberId; readonly password: string }> {
  const refusals: string[] = [];
  for (const member of new Set([donor, leader])) {
    try {
      const { executed, password } = await askPeerMysqld(options, member);
      const has = lastTermOf(executed, clusterId);
      if (has >= last) return { donor: member, password };
      refusals.push(
        `${member}: its data is older than this member's (election term ${has}, compared with ${last})`,
      );
    } catch (error) {
      refusals.push(`${member}: ${errorText(error)}`);
    }
  }
  throw new NoDonor(`failed to clone from ${refusals.join("; ")}`);
}

/** Selects the stages that the last CLONE started. Without the Performance Schema it assumes that one did. */
const BEGUN = `SELECT stage FROM performance_schema.clone_progress WHERE state <> 'Not Started'
  UNION ALL SELECT 'unknown' FROM DUAL WHERE @@performance_schema = 0`;

/**
 * Whether a failed CLONE left the data untouched. No stage starts before the donor has responded, whereas
 * clone_status may still describe the previous clone. Only an error from the CLONE statement itself proves
 * that it has ended.
 */
async function isDataIntact(server: Server, error: unknown): Promise<boolean> {
  const session = server.session("control");
  if (!(error instanceof NoDonor)) {
    if (!(error instanceof Error) || errorNumber(error.cause) === undefined) return false;
    const stages = BUSY.test(errorText(error))
      ? []
      : await session.query(BEGUN, POLL_MS).catch(() => undefined);
    if (stages?.length !== 0) return false;
  }
  await session.query("SET GLOBAL super_read_only=ON");
  return true;
}

async function begin(server: Server): Promise<void> {
  const { datadir } = server.options.paths;
  // A clone ends with a shutdown that takes several seconds and is not needed.
  await server.kill();
  await server.gone();
  await forgetUuid(datadir);
  await removeDoublewriteFiles(datadir);
  await boot(server);
  // The donor's replication channel was copied and names relay logs that are not here.
  await server.session("clone").query("RESET REPLICA ALL");
}

/** @param last the donor must have a transaction from this term or a later one */
async function copy(server: Server, verb: CloneVerb, last: Term): Promise<void> {
  const { options } = server;
  const { donor, password } = await donorFor(options, verb, last);
  const session = server.session("clone");
  const known = options.locate(donor);
  // CLONE does not support IPv6 addresses (MySQL Reference Manual, 7.6.7.3).
  const { host, port } = isIP(known.host) === 6 ? options.resolve(donor) : known;
  const { username } = replicationAccount(await options.secrets());
  const serves = verb.urgent === true ? "nobody" : donor === verb.leader ? "primary" : "replica";
  const limits = cloneLimits(await server.userConfig(), serves);
  for (const [name, value] of Object.entries(limits)) await session.query(`SET GLOBAL ${name}=${value}`);
  await session.query(`SET GLOBAL clone_valid_donor_list=${escape(`${host}:${port}`)}`);
  for (const [name, file] of [
    ["ca", "ca.crt"],
    ["cert", "tls.crt"],
    ["key", "tls.key"],
  ])
    if (options.paths.agentTls !== undefined)
      await session.query(`SET GLOBAL clone_ssl_${name}=${escape(`${options.paths.agentTls}/${file}`)}`);
  const from = `${escape(username)}@${escape(host)}:${port}`;
  const ssl = options.paths.agentTls === undefined ? "" : " REQUIRE SSL";
  // After mysqld has dropped the old data, it pauses for as long as the user set.
  const { pause } = await session.row("SELECT @@clone_delay_after_data_drop pause");
  const stalled = watch(server, server.limits.cloneStallMs + 1_000 * Number(pause));
  try {
    const statement = session.query(`CLONE INSTANCE FROM ${from} IDENTIFIED BY ${escape(password)}${ssl}`);
    await Promise.race([statement, stalled.failed]);
  } catch (error) {
    if (!isComplete(error))
      throw new Error(`failed to clone from ${donor}: ${errorText(error)}`, { cause: error });
  } finally {
    stalled.end();
  }
}

/**
 * CLONE first drops every table, and would wait forever for one that a prepared XA transaction locks. Returns
 * the number of transactions rolled back.
 */
async function rollBackPrepared(session: Session): Promise<number> {
  const prepared = await session.query("XA RECOVER CONVERT XID");
  if (prepared.length > 0) await session.query("SET SESSION sql_log_bin=0");
  for (const row of prepared) await session.query(xaRollback(row));
  return prepared.length;
}

/**
 * Takes a row of XA RECOVER CONVERT XID, whose `data` is 0x followed by gtrid and bqual in hexadecimal. Its
 * lengths are in bytes.
 */
export function xaRollback(row: Row): string {
  const data = String(row["data"]).replace(/^0x/i, "");
  const cut = 2 * Number(row["gtrid_length"]);
  return `XA ROLLBACK X'${data.slice(0, cut)}',X'${data.slice(cut)}',${Number(row["formatID"])}`;
}

const isComplete = (error: unknown): boolean => errorNumber(error) === RESTART_FAILED;

/**
 * Rejects if the clone makes no progress for `stallMs`. A waiting commit can block the donor (mysql.md,
 * Clone).
 */
function watch(server: Server, stallMs: number): { readonly failed: Promise<never>; end(): void } {
  let last = "";
  let progressAt = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const failed = new Promise<never>((_, reject) => {
    timer = setInterval(() => {
      void progress(server).then((now) => {
        if (now !== last) [last, progressAt] = [now, performance.now()];
        if (performance.now() - progressAt < stallMs) return;
        const error = new Error(
          `no data was transferred for ${stallMs / 1_000} s; a commit that is waiting on the donor may be blocking the clone`,
        );
        server.session("clone").abort(error);
        reject(error);
      });
    }, POLL_MS);
  });
  return { failed, end: () => clearInterval(timer) };
}

async function progress(server: Server): Promise<string> {
  const sql = "SELECT GROUP_CONCAT(state) states, SUM(data) data FROM performance_schema.clone_progress";
  const row = await server
    .session("control")
    .row(sql, POLL_MS)
    .catch(() => undefined);
  if (row === undefined) return "";
  // Without the Performance Schema, use the bytes that mysqld has written instead.
  return row["states"] === null
    ? writtenMib(server.runningPid)
    : `${String(row["states"])} ${String(row["data"])}`;
}

/** Rounds down to whole MiB, because even an idle mysqld writes a little. */
async function writtenMib(pid: number | undefined): Promise<string> {
  const text = await readFile(`/proc/${pid}/io`, "utf8").catch(() => "");
  return `${Math.floor(Number(/^wchar: (\d+)$/m.exec(text)?.[1] ?? 0) / 2 ** 20)} MiB`;
}
