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
import { sleep } from "../../sleep";
import { searchList } from "../../peers/addressCache";
import type { Server } from "../../mysqld/server";
import { killOther } from "../../mysqld/session";
import {
  dumpThreads,
  excludeAddress,
  excludedAddresses,
  readmitAddress,
  replicationAccount,
} from "../../mysqld/sql";
import { processlistRow } from "../../mysqld/processlist";
import { unlogged, type Handler, type VerbContext } from "./context";

const POLL_MS = 5;
const LIMIT_MS = 5_000;
/**
 * A receiver whose dump thread was killed reconnects immediately, then every second (SOURCE_CONNECT_RETRY).
 */
const RETURN_MS = 2_000;

export const exclude: Handler<"exclude"> = async (context, { member, address }) => {
  const { server, term } = context;
  const from = await addressOf(server, member, address);
  context.check();
  const { username } = replicationAccount(await server.options.secrets());
  const password = randomBytes(24).toString("base64url");
  if (from !== undefined) await asLeader(context, excludeAddress({ username, password }, from, member));
  await endSessions(context, { member, username, from });
  if (from !== undefined) server.options.log("blocked a member from replicating", { member, address: from });
  return { type: "excluded", term, member };
};

/** Reverts an exclusion, because the member has stopped acknowledging or is allowed to acknowledge again. */
export const admit: Handler<"admit"> = async (context, { member, address }) => {
  const { server, term } = context;
  const { username } = replicationAccount(await server.options.secrets());
  // The accounts are found by member id, because the host name may resolve to another address by now.
  const rows = await context.query(excludedAddresses(username, member));
  const all = new Set([...rows.map(({ host }) => String(host)), ...(isIP(address) === 0 ? [] : [address])]);
  for (const from of all) await asLeader(context, readmitAddress(username, from));
  server.options.log("allowed a member to replicate again", { member, addresses: [...all] });
  return { type: "admitted", term, member };
};

/**
 * Prefers the reported address, then the last one seen, and uses DNS last: a promotion must not wait for a
 * DNS server that may have been on the lost node. Returns undefined if the host no longer exists or another
 * member has the address, possibly a replacement of the same instance. In both cases the pod and its
 * processes are gone.
 */
async function addressOf(server: Server, member: string, told: string): Promise<string | undefined> {
  const { heardAt, isTaken, resolve } = server.options;
  const known = isIP(told) === 0 ? heardAt(member) : told;
  const address = known !== undefined && isIP(known) !== 0 ? known : await lookupMember(resolve(member).host);
  return address === undefined || isTaken(member, address) ? undefined : address;
}

/**
 * Returns undefined if the host does not exist. A pod's name is relative to the search list, so it does not
 * exist if every search domain says so. The bare name is then not looked up: where the cluster's DNS has no
 * upstream server, that would always fail with EAI_AGAIN, and a promotion would wait for a deleted pod.
 */
async function lookupMember(host: string): Promise<string | undefined> {
  const domains = searchList(await readFile("/etc/resolv.conf", "utf8").catch(() => ""));
  const answers = await Promise.all(domains.map((domain) => askDomain(`${host}.${domain}`)));
  const address = answers.find((answer) => isIP(answer) !== 0);
  if (address !== undefined) return address;
  if (answers.length > 0 && answers.every((answer) => answer === "")) return undefined;
  return lookup(host).then((found) => found.address, ignoreUnknown);
}

/** Returns the address, "" if the name does not exist, or "?" if the lookup failed. */
async function askDomain(name: string): Promise<string> {
  const resolver = new Resolver({ timeout: 500, tries: 2 });
  const codeOf = ({ code = "" }: NodeJS.ErrnoException): string[] => (UNKNOWN.includes(code) ? [] : ["?"]);
  const found = [
    ...(await resolver.resolve4(name).catch(codeOf)),
    ...(await resolver.resolve6(name).catch(codeOf)),
  ];
  return found.find((address) => isIP(address) !== 0) ?? found[0] ?? "";
}

const UNKNOWN = ["ENOTFOUND", "ENODATA"];

function ignoreUnknown(error: NodeJS.ErrnoException): undefined {
  if (!UNKNOWN.includes(error.code ?? "")) throw error;
  return undefined;
}

interface Excluded {
  readonly member: string;
  /** The member's replication account. `from` is the address that is locked out. */
  readonly username: string;
  readonly from: string | undefined;
}

/**
 * Repeats until no session is left, because a receiver that was connecting as the account was locked can
 * still get in.
 * @throws Error if the receiver keeps reconnecting, which means that it uses an address that is not locked
 */
async function endSessions(context: VerbContext, excluded: Excluded): Promise<void> {
  const until = performance.now() + LIMIT_MS;
  let mayReturnUntil = 0;
  for (;;) {
    const { own, servers } = await left(context, excluded);
    const elsewhere = own.length > 0 || servers.length === 0 ? [] : await context.query(dumpThreads(servers));
    const now = performance.now();
    if (elsewhere.length > 0) mayReturnUntil = now + RETURN_MS;
    if (own.length === 0 && servers.length === 0 && now >= mayReturnUntil) return;
    if (now > until) {
      const { member, from = "unknown" } = excluded;
      throw new Error(
        `failed to stop ${member} (address ${from}) from replicating from the primary; delete its pod`,
      );
    }
    for (const id of [...own, ...elsewhere.map((row) => Number(row["id"]))])
      await killOther((sql) => context.query(sql), id);
    await sleep(POLL_MS);
  }
}

/**
 * Returns the sessions from the member's address, and the server UUIDs under which it is listed as a replica.
 * Sessions are matched by account, not by command: a dump thread that shows "Killed" still accepts
 * acknowledgements.
 */
async function left(
  { server, check }: VerbContext,
  { member, username, from }: Excluded,
): Promise<{ readonly own: readonly number[]; readonly servers: readonly string[] }> {
  // The order matters: a closing session leaves the list of replicas before it leaves the process list.
  const [list = [], replicas = []] = await server
    .session("exclude")
    .batch(["SHOW PROCESSLIST", "SHOW REPLICAS"], LIMIT_MS);
  check();
  const theirs = list
    .map(processlistRow)
    .filter(({ user, host }) => user === username && from !== undefined && comesFrom(host, from));
  const itself = replicas.filter((row) => row["User"] === member);
  return { own: theirs.map(({ id }) => id), servers: itself.map((row) => String(row["Replica_UUID"])) };
}

/**
 * If the user has enabled name resolution, any session with a host name could be the member's. Legitimate
 * replicas reconnect within a second.
 */
function comesFrom(host: string, address: string): boolean {
  return host === address || isIP(host) === 0;
}

/**
 * Also works before the barrier, while mysqld is still super_read_only. offline_mode and read_only stay on,
 * so no client can connect.
 */
async function asLeader(context: VerbContext, statement: string): Promise<void> {
  const { server } = context;
  if (server.armedWith < 0)
    throw new Error("cannot block or unblock a replica: this member has not been prepared as primary");
  if (!server.barrierBegun) await context.query("SET GLOBAL super_read_only=OFF");
  await unlogged(context, [statement]);
}
