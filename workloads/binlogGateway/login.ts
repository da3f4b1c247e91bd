/**
 * Forwards a client's login to the primary. MySQL checks the password, and the gateway the client's address. Only
 * then does the session move to the account's streaming account, if it has one (docs/adr/0151).
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { hostAdmitsAddress, selectsSameAccount } from "../../api/mysql/relayedLogins";
import { splitAccountName } from "../../api/mysql/accountName";
import { getStreamingUsername } from "../../api/mysql/binlogAccount";
import { STREAMING_PASSWORD_KEY, type BinlogGatewayConfig } from "../../api/wire/binlogGateway";
import {
  FAST_AUTHENTICATION_SUCCESS,
  parseLoginUsername,
  isTlsRequest,
} from "../../lib/mysqlProtocol/messages";
import { RESPONSE } from "../../lib/mysqlProtocol/packets";
import { isUsernameAllowed } from "./accounts";
import { changeUser, mergeHandshake } from "./changeUser";
import type { PacketChannel } from "./channel";
import type { HostRestrictions } from "./primary";
import { GatewayRefusal, restrictClientHandshake, restrictServerGreeting } from "./protocol";
import { acceptClientTls, readServerTlsFiles, startPrimaryTls } from "./tls";

export interface GatewaySession {
  readonly config: BinlogGatewayConfig;
  readonly client: PacketChannel;
  readonly clientAddress: string;
  readonly primary: PacketChannel;
  /** Aborted when the session ends. */
  readonly signal: AbortSignal;
}

/** Returns the user name, or undefined if MySQL rejected the client. */
export async function forwardLogin(
  session: GatewaySession,
  restrictions: HostRestrictions,
): Promise<string | undefined> {
  const { client, primary } = session;
  const greeting = await primary.read();
  if (greeting[0] === RESPONSE.error) return void (await client.write(greeting));
  await client.write(restrictServerGreeting(greeting));
  const { login, first } = await readLoginPacket(session);
  const user = parseLoginUsername(login);
  // This comes first, so that a client outside an account's hosts can neither test passwords nor lock it.
  checkAccount(session, restrictions, user);
  await primary.write(login);
  for (;;) {
    const response = await primary.read();
    if (response[0] === RESPONSE.ok) {
      const host = await checkSession(session, user);
      const streaming = { user: getStreamingUsername(user), host };
      if (restrictions.accounts.some((one) => one.user === streaming.user && one.host === host))
        await useStreamingAccount(session, mergeHandshake(first, login), streaming);
    }
    await client.write(response);
    if (response[0] === RESPONSE.ok) return user;
    if (response[0] === RESPONSE.error) return undefined;
    if (!response.equals(FAST_AUTHENTICATION_SUCCESS)) await primary.write(await client.read());
  }
}

/** A client without TLS reaches MySQL without TLS, where `tls.required` and REQUIRE SSL reject it. */
async function readLoginPacket({
  client,
  primary,
  config,
  signal,
}: GatewaySession): Promise<Record<"first" | "login", Buffer>> {
  const first = restrictClientHandshake(await client.read());
  if (!isTlsRequest(first)) return { first, login: first };
  const files = await readServerTlsFiles(config.serverTls);
  const clientTls = await acceptClientTls(client, files, signal);
  const login = restrictClientHandshake(await client.read());
  await primary.write(first);
  await startPrimaryTls(primary, files, clientTls);
  return { first, login };
}

function checkAccount(
  { config, clientAddress }: GatewaySession,
  { accounts, gatewayAddress }: HostRestrictions,
  user: string,
): void {
  if (!isUsernameAllowed(user, config.internalUsers))
    throw new GatewayRefusal(
      "accessDenied",
      "Access denied: root and Porpoise's own accounts cannot use the binlog Service. Use a MySQLUser with the cdc preset.",
    );
  // An account without a name matches every user.
  const hosts = accounts.filter((account) => ["", user].includes(account.user)).map(({ host }) => host);
  if (!selectsSameAccount(hosts, clientAddress, gatewayAddress)) throw refuseAddress(user, clientAddress);
}

/**
 * Checks the account that MySQL really selected, for example by a host name, and that it is the primary. Returns
 * the account's host.
 */
async function checkSession({ primary, clientAddress }: GatewaySession, user: string): Promise<string> {
  const [account = "", isReplica] = await primary.evaluate(["CURRENT_USER()", "@@global.super_read_only"]);
  const selected = splitAccountName(account);
  if (selected.user !== user || !hostAdmitsAddress(selected.host, clientAddress))
    throw refuseAddress(user, clientAddress);
  // A replica can have applied transactions that no quorum has, and a snapshot would contain them.
  if (isReplica !== "0") throw new Error("the server is no longer the primary");
  return selected.host;
}

async function useStreamingAccount(
  { config, primary }: GatewaySession,
  login: Buffer,
  { user, host }: HostRestrictions["accounts"][number],
): Promise<void> {
  const password = await readFile(join(config.control.account, STREAMING_PASSWORD_KEY), "utf8");
  await changeUser(primary, login, { username: user, password });
  // Another host's account belongs to another owner. One without its role has outlived a namesake.
  const [account, roles] = await primary.evaluate(["CURRENT_USER()", "CURRENT_ROLE()"]);
  if (account !== `${user}@${host}` || roles === "NONE")
    throw new Error(`account ${user}@${host} is not ready`);
}

const refuseAddress = (user: string, address: string): GatewayRefusal =>
  new GatewayRefusal(
    "accessDenied",
    `Access denied for user ${JSON.stringify(user)} from ${address}: the account's host must match both the client and the binlog Service's pods.`,
  );
