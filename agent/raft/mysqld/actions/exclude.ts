/**
 * Stops a removed voter from acknowledging commits when its agent is unresponsive but its receiver may still
 * run (I6).
 *
 * The voter's address gets its own replication account, locked and with a random password. The statement is
 * not logged, because one primary's exclusion must not reach the next. The more specific host takes
 * precedence over '%', so the receiver cannot reconnect, and its existing dump thread is killed. The `follow`
 * action binds receivers to the address that the member reports.
 *
 * Behind a service mesh or NAT, mysqld sees a different address that may be shared and so is not locked. The
 * exclusion therefore succeeds only once mysqld no longer lists the member as a replica. Each replica reports
 * its member id as `report_user` (config.ts).
 */
import { randomBytes } from "node:crypto";
import { Resolver, lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { sleep } from "../../../runtime/sleep";
import { parseDnsSearchList } from "../../../peers/addressCache";
import type { MysqldServer } from "../../../mysqld/server";
import { killMysqlConnection } from "../../../mysqld/connections/session";
import {
  buildDumpThreadsByUuidQuery,
  buildExcludeAddressSql,
  buildMemberExclusionsQuery,
  buildReadmitAddressSql,
  getReplicationAccount,
} from "../../../mysqld/sql";
import { parseProcesslistRow } from "../../../mysqld/clients/processlist";
import { runUnloggedInAction, type MysqldActionHandler, type MysqldActionContext } from "./context";

const POLL_MS = 5;
const TIMEOUT_MS = 5_000;
/**
 * A receiver whose dump thread was killed reconnects immediately, then every second (SOURCE_CONNECT_RETRY).
 */
const RECONNECT_WINDOW_MS = 2_000;

export const excludeMemberFromReplication: MysqldActionHandler<"exclude"> = async (context, action) => {
  const { member, address } = action;
  const { server, term } = context;
  const from = await findMemberAddress(server, member, address);
  context.throwIfSuperseded();
  const { username } = getReplicationAccount(await server.options.secrets());
  const password = randomBytes(24).toString("base64url");
  if (from !== undefined)
    await runUnloggedOnPrimary(context, buildExcludeAddressSql({ username, password }, from, member));
  await killMemberSessions(context, { member, username, address: from });
  if (from !== undefined) server.options.log("blocked a member from replicating", { member, address: from });
  return { type: "excluded", term, member };
};

/** Reverts an exclusion, because the member has stopped acknowledging or is allowed to acknowledge again. */
export const readmitMemberToReplication: MysqldActionHandler<"admit"> = async (context, action) => {
  const { member, address } = action;
  const { server, term } = context;
  const { username } = getReplicationAccount(await server.options.secrets());
  // The accounts are found by member id, because the host name may resolve to another address by now.
  const rows = await context.query(buildMemberExclusionsQuery(username, member));
  const all = new Set([...rows.map(({ host }) => String(host)), ...(isIP(address) === 0 ? [] : [address])]);
  for (const from of all) await runUnloggedOnPrimary(context, buildReadmitAddressSql(username, from));
  server.options.log("allowed a member to replicate again", { member, addresses: [...all] });
  return { type: "admitted", term, member };
};

/**
 * Prefers the reported address, then the last one seen, and uses DNS last: a promotion must not wait for a
 * DNS server that may have been on the lost node. Returns undefined if the host no longer exists or another
 * member has the address, possibly a replacement of the same instance. In both cases the pod and its
 * processes are gone.
 */
async function findMemberAddress(
  server: MysqldServer,
  member: string,
  reported: string,
): Promise<string | undefined> {
  const { getLastAddress, isAddressReassigned, resolveHostname } = server.options;
  const known = isIP(reported) === 0 ? getLastAddress(member) : reported;
  const address =
    known !== undefined && isIP(known) !== 0 ? known : await lookupMember(resolveHostname(member).host);
  return address === undefined || isAddressReassigned(member, address) ? undefined : address;
}

/**
 * Returns undefined if the host does not exist. A pod's name is relative to the search list, so it does not
 * exist if every search domain says so. The bare name is then not looked up: where the cluster's DNS has no
 * upstream server, that would always fail with EAI_AGAIN, and a promotion would wait for a deleted pod.
 */
async function lookupMember(host: string): Promise<string | undefined> {
  const domains = parseDnsSearchList(await readFile("/etc/resolv.conf", "utf8").catch(() => ""));
  const answers = await Promise.all(domains.map((domain) => resolveName(`${host}.${domain}`)));
  const address = answers.find((answer) => isIP(answer) !== 0);
  if (address !== undefined) return address;
  if (answers.length > 0 && answers.every((answer) => answer === "")) return undefined;
  return lookup(host).then((found) => found.address, ignoreNotFound);
}

/** Returns the address, "" if the name does not exist, or "?" if the lookup failed. */
async function resolveName(name: string): Promise<string> {
  const resolver = new Resolver({ timeout: 500, tries: 2 });
  const handleError = ({ code = "" }: NodeJS.ErrnoException): string[] =>
    NOT_FOUND_CODES.includes(code) ? [] : ["?"];
  const found = [
    ...(await resolver.resolve4(name).catch(handleError)),
    ...(await resolver.resolve6(name).catch(handleError)),
  ];
  return found.find((address) => isIP(address) !== 0) ?? found[0] ?? "";
}

const NOT_FOUND_CODES = ["ENOTFOUND", "ENODATA"];

function ignoreNotFound(error: NodeJS.ErrnoException): undefined {
  if (!NOT_FOUND_CODES.includes(error.code ?? "")) throw error;
  return undefined;
}

interface ExcludedMember {
  readonly member: string;
  /** The member's replication account. `address` is the one that is locked out. */
  readonly username: string;
  readonly address: string | undefined;
}

/**
 * Repeats until no session is left, because a receiver that was connecting as the account was locked can
 * still get in.
 * @throws Error if the receiver keeps reconnecting, which means that it uses an address that is not locked
 */
async function killMemberSessions(context: MysqldActionContext, excluded: ExcludedMember): Promise<void> {
  const until = performance.now() + TIMEOUT_MS;
  let mayReturnUntil = 0;
  for (;;) {
    const { sessionIds, serverUuids } = await findRemainingSessions(context, excluded);
    const elsewhere =
      sessionIds.length > 0 || serverUuids.length === 0
        ? []
        : await context.query(buildDumpThreadsByUuidQuery(serverUuids));
    const now = performance.now();
    if (elsewhere.length > 0) mayReturnUntil = now + RECONNECT_WINDOW_MS;
    if (sessionIds.length === 0 && serverUuids.length === 0 && now >= mayReturnUntil) return;
    if (now > until) {
      const { member, address = "unknown" } = excluded;
      throw new Error(
        `failed to stop ${member} (address ${address}) from replicating from the primary; delete its pod`,
      );
    }
    for (const id of [...sessionIds, ...elsewhere.map((row) => Number(row["id"]))])
      await killMysqlConnection((sql) => context.query(sql), id);
    await sleep(POLL_MS);
  }
}

/**
 * Returns the sessions from the member's address, and the server UUIDs under which it is listed as a replica.
 * Sessions are matched by account, not by command: a dump thread that shows "Killed" still accepts
 * acknowledgements.
 */
async function findRemainingSessions(
  { server, throwIfSuperseded }: MysqldActionContext,
  { member, username, address }: ExcludedMember,
): Promise<{ readonly sessionIds: readonly number[]; readonly serverUuids: readonly string[] }> {
  // The order matters: a closing session leaves the list of replicas before it leaves the process list.
  const [list = [], replicas = []] = await server
    .session("exclude")
    .batch(["SHOW PROCESSLIST", "SHOW REPLICAS"], TIMEOUT_MS);
  throwIfSuperseded();
  const memberSessions = list
    .map(parseProcesslistRow)
    .filter(({ user, host }) => user === username && address !== undefined && mayComeFrom(host, address));
  const memberRows = replicas.filter((row) => row["User"] === member);
  return {
    sessionIds: memberSessions.map(({ id }) => id),
    serverUuids: memberRows.map((row) => String(row["Replica_UUID"])),
  };
}

/**
 * If the user has enabled name resolution, any session with a host name could be the member's. Legitimate
 * replicas reconnect within a second.
 */
function mayComeFrom(host: string, address: string): boolean {
  return host === address || isIP(host) === 0;
}

/**
 * Also works before the barrier, while mysqld is still super_read_only. offline_mode and read_only stay on,
 * so no client can connect.
 */
async function runUnloggedOnPrimary(context: MysqldActionContext, statement: string): Promise<void> {
  const { server } = context;
  if (server.requiredAcks < 0)
    throw new Error("cannot block or unblock a replica: this member has not been prepared as primary");
  if (!server.hasBarrierStarted) await context.query("SET GLOBAL super_read_only=OFF");
  await runUnloggedInAction(context, [statement]);
}
