/**
 * Provisions the root and application accounts and the agents' passwords on the writable leader. The
 * statements are replicated, and run only when a Secret's password differs from the last one applied, of
 * which porpoise.account holds a salted digest. The same run creates everything else that each cluster needs,
 * so that older clusters get it too.
 */
import { createHash } from "node:crypto";
import { errorText } from "../../api/kinds/errorText";
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { linkLogin } from "../../api/mysql/linkAccount";
import { isHashOf } from "../../api/mysql/passwordHash";
import type { Epoch } from "../topology/member";
import { assertAcknowledged, isAcknowledged } from "./acknowledged";
import {
  exemptFromPolicies,
  LAST_CONNECTION,
  grantMissing,
  namesOf,
  readNotExempt,
  readLacking,
  PROTECTED_ACCOUNT,
} from "../mysqld/accountPolicies";
import { admitMembers, ENTRANCE, hasEntrance } from "../mysqld/entrance";
import { hasForeignTables } from "../mysqld/foreignTables";
import { FORGET_LOST, readForeignRoot, readOrphans } from "./foreignAccounts";
import {
  ANY_SCRYPT_DIGEST,
  writeDigest,
  READ_SHA256_DIGESTS,
  readDigests,
  toScrypt,
  digestState,
  type ProvisionedItem,
} from "../mysqld/accountDigests";
import { syncSecret } from "../mysqld/secretSync";
import type { Account, Secrets } from "../mysqld/options";
import { killProcedures } from "./killProcedures";
import { linkAccountStatements, READ_ACTIVE_LINK_ACCOUNT } from "./linkAccount";
import { keepReplicasName } from "./replicasName";
import { bringRootAccess } from "./rootAccess";
import { mayStay, readIsThere, reservedNames, without, type ReservedName } from "../mysqld/secretNames";
import type { Server } from "../mysqld/server";
import { errorNumber, type Row, type Session } from "../mysqld/session";
import {
  addPassword,
  appAccount,
  ownAccounts,
  replicationAccount,
  readHashes,
  rootAccount,
  secretAccounts,
  setPassword,
  usernamesOf,
} from "../mysqld/sql";
import { ANY_TIME_ZONE, timeZoneStatements } from "../../api/mysql/timeZones";

interface SystemItem extends ProvisionedItem {
  readonly kind?: "procedure";
  readonly login?: Account;
  /** True if the account is missing or locked in MySQL, regardless of its digest. */
  readonly isInactive?: boolean;
  /** Lazy, because hashing a password takes 10 ms. */
  statements(): readonly string[];
}

/** Long because a backup may block account management statements. */
const LIMIT_MS = 30_000;

/**
 * Keeps the accounts in line with the Secrets while this member is the leader. It never delays a failover:
 * failures are logged and retried. `openTerm` returns the term in which this member is writable, if it is.
 * Returns a function that checks immediately.
 */
export function keepAccounts(server: Server, openTerm: () => Epoch | undefined): () => Promise<void> {
  const { secrets, rootHosts, log } = server.options;
  let opened = { term: 0, at: 0 };
  let runs = 0;
  const mounted = {
    async wanted() {
      const term = openTerm();
      if (term === undefined) return undefined;
      if (term !== opened.term) opened = { term, at: performance.now() };
      const accounts = wantedAccounts(await secrets(), rootHosts).map(({ name, content }) => [name, content]);
      // An option may require other grants.
      const wanted = JSON.stringify([accounts, await server.userConfig(), server.remoteRoot]);
      return `${term} ${createHash("sha256").update(wanted).digest("hex")}`;
    },
    async apply() {
      const mayBeOld = performance.now() - opened.at < server.limits.mountsMs;
      await provision(server, mayBeOld).finally(() => {
        runs += 1;
        server.hasProvisioned = true;
      });
    },
    onError: (error: unknown) => log("failed to provision accounts", { error: errorText(error) }),
  };
  const digests = {
    async wanted() {
      const term = openTerm();
      return term === undefined || runs === 0 ? undefined : `${term} ${runs}`;
    },
    apply: () => slowDigests(server),
    onError(error: unknown) {
      if (!(error instanceof OldAgents))
        log("failed to upgrade the account digests", { error: errorText(error) });
    },
  };
  syncSecret(digests, server.limits.filesMs);
  keepReplicasName(server, openTerm);
  return syncSecret(mounted, server.limits.filesMs);
}

type Bring = () => Promise<void>;

/**
 * Provisions everything that is missing or changed; a failing item does not delay the others.
 * `mayHaveStaleSecret` means that the previous primary may have had a newer Secret.
 * @throws an error that names the failed items.
 */
async function provision(server: Server, mayBeOld: boolean): Promise<void> {
  const session = server.session("provision");
  const { options } = server;
  const refused: string[] = [];
  if (await hasForeignTables(server, session))
    throw new Error("the grant tables were imported from another server; restart mysqld to repair them");
  if (!(await isAcknowledged(server, session)))
    await admitNewPassword(server, session, (statement) => runUnlogged(server, statement));
  const attempt = async (name: string, bring: Bring): Promise<void> => {
    try {
      await bring();
    } catch (error) {
      // The error is not about this account: mysqld does not answer, or replicas do not acknowledge.
      if (errorNumber(error) === undefined) throw error;
      refused.push(`${name}: ${errorText(error)}`);
    }
  };
  const read = (statement: string) => session.query(statement, LIMIT_MS);
  const change = async (statement: string) => {
    await assertAcknowledged(server, session);
    await read(statement);
  };
  const { secrets, reserved } = await withoutReservedNames(session, await options.secrets());
  server.reservedNames = reserved;
  refused.push(...reserved.map(({ secret, key, name }) => `${secret}: the ${key} ${name} is reserved`));
  const { revokes } = await session.row("SELECT @@global.partial_revokes revokes", LIMIT_MS);
  const partialRevokes = Number(revokes) === 1;
  await attempt("time zones", () => bringTimeZones(server, session));
  await attempt("lost accounts", () => forgetLost(server, session, secrets));
  await attempt("account options", () => exemptAll(server, session, secrets));
  const isLinkActive = (await read(READ_ACTIVE_LINK_ACCOUNT)).length > 0;
  const accounts = wantedAccounts(secrets, options.rootHosts, { partialRevokes, isLinkActive });
  await attempt("remote root access", async () => {
    const remote = await bringRootAccess(server, secrets, { read, change });
    accounts.push(...remote.accounts);
    refused.push(...remote.refused);
  });
  const slow = await isScryptRead(server, session);
  for (const wanted of [...wantedProcedures(secrets), ...accounts]) {
    const known = await digestState(await session.query(readDigests(wanted), LIMIT_MS), wanted);
    if (known === "outdated" && mayBeOld)
      refused.push(
        `${wanted.name}: this pod may have an older version of the Secret than the previous primary had`,
      );
    else if (known !== "made" || wanted.isInactive)
      await attempt(wanted.name, () => make(server, session, { wanted, slow }));
  }
  if (refused.length > 0) throw new Error(refused.join("; "));
}

async function forgetLost(server: Server, session: Session, secrets: Secrets): Promise<void> {
  const { root } = secrets;
  const { accounts } = secretAccounts(secrets, server.options.rootHosts);
  const find = [
    ...(root ? [readForeignRoot(root, usernamesOf(secrets))] : []),
    readOrphans([...accounts, { username: LINK_USERNAME, host: "%" }]),
  ];
  const foreign = (await session.batch(find, LIMIT_MS)).flat();
  if (foreign.length > 0) {
    await assertAcknowledged(server, session);
    await session.query(`DROP USER IF EXISTS ${namesOf(foreign)}`, LIMIT_MS);
    server.options.log("dropped accounts that were imported from another server", { accounts: foreign });
  }
  await session.query(FORGET_LOST, LIMIT_MS);
}

/** Removes reserved names from the Secrets, so that no account or database is created with one. */
async function withoutReservedNames(
  session: Session,
  secrets: Secrets,
): Promise<{ readonly secrets: Secrets; readonly reserved: readonly ReservedName[] }> {
  const reserved: ReservedName[] = [];
  for (const one of reservedNames(secrets))
    if (!mayStay(one, secrets, await session.query(readIsThere(one), LIMIT_MS))) reserved.push(one);
  return { secrets: without(secrets, reserved), reserved };
}

/** Newly initialised data already has the time zones (boot.ts). */
async function bringTimeZones({ options }: Server, session: Session): Promise<void> {
  if ((await session.query(ANY_TIME_ZONE, LIMIT_MS)).length > 0) return;
  for (const statement of timeZoneStatements()) await session.query(statement, LIMIT_MS);
  options.log("loaded the time zone tables");
}

/** Gives existing accounts the password policy exemptions and privileges that new accounts get. */
async function exemptAll(server: Server, session: Session, secrets: Secrets): Promise<void> {
  const { log, rootHosts } = server.options;
  const alter = async (find: string, statement: (rows: readonly Row[]) => string): Promise<void> => {
    const rows = await session.query(find, LIMIT_MS);
    if (rows.length === 0) return;
    await assertAcknowledged(server, session);
    await session.query(statement(rows), LIMIT_MS);
    log("updated account options and privileges for this release", { accounts: rows });
  };
  const people = secretAccounts(secrets, rootHosts);
  for (const group of [ownAccounts(secrets), people])
    if (group.accounts.length > 0)
      await alter(readNotExempt(group), (rows) => exemptFromPolicies(group, rows));
  // New clusters also get this here, because the first boot must produce identical data in every release.
  const { username } = replicationAccount(secrets);
  await alter(readLacking(PROTECTED_ACCOUNT, { username, host: "%" }), (rows) =>
    grantMissing(PROTECTED_ACCOUNT, rows),
  );
  if (hasEntrance(await server.userConfig()))
    await alter(readLacking(ENTRANCE, { username, host: "%" }), () =>
      admitMembers(replicationAccount(secrets)),
    );
  if (secrets.root !== undefined)
    await alter(readLacking(LAST_CONNECTION, secrets.root), (rows) => grantMissing(LAST_CONNECTION, rows));
}

async function make(
  server: Server,
  session: Session,
  { wanted, slow }: { readonly wanted: SystemItem; readonly slow: boolean },
): Promise<void> {
  await assertAcknowledged(server, session);
  await restorePreviousPassword(server, wanted);
  const statements = await withoutKnownPassword(session, wanted);
  for (const statement of [...statements, await writeDigest(wanted, { slow })])
    await session.query(statement, LIMIT_MS);
  const { kind = "account", name } = wanted;
  server.options.log(`provisioned the ${kind}`, { [kind]: name });
}

/**
 * When the controller rotates a password, MySQL has it before the mounted Secret does (users/). Setting it
 * again would invalidate the previous password too early.
 */
async function withoutKnownPassword(session: Session, wanted: SystemItem): Promise<readonly string[]> {
  const statements = wanted.statements();
  const { login } = wanted;
  if (login === undefined) return statements;
  const rows = await session.query(readHashes(login), LIMIT_MS);
  const isKnown = rows.length > 0 && rows.every(({ hash }) => isHashOf(String(hash), login.password));
  return isKnown ? statements.filter((statement) => !statement.startsWith("ALTER USER")) : statements;
}

function wantedProcedures(secrets: Secrets): SystemItem[] {
  return killProcedures(usernamesOf(secrets)).map(({ name, statements }) => ({
    kind: "procedure",
    name,
    content: statements.join(";"),
    statements: () => statements,
  }));
}

export function wantedAccounts(
  secrets: Secrets,
  rootHosts: readonly string[],
  { partialRevokes = false, isLinkActive = true } = {},
): SystemItem[] {
  const { root, app, system } = secrets;
  const wanted: SystemItem[] = [];
  if (root !== undefined)
    wanted.push({
      name: `root:${root.username}`,
      login: root,
      content: JSON.stringify([root.password, rootHosts]),
      statements: () => rootAccount(root, rootHosts),
    });
  if (app !== undefined)
    wanted.push({
      name: `app:${app.username}`,
      login: app,
      content: JSON.stringify([
        ...[app.password, app.database],
        ...(partialRevokes && /[_%\\]/.test(app.database) ? ["literal"] : []),
      ]),
      statements: () => appAccount(app, { partialRevokes }),
    });
  const link = linkLogin(replicationAccount(secrets).password);
  wanted.push({
    name: `system:${link.username}`,
    content: link.password,
    isInactive: !isLinkActive,
    statements: () => linkAccountStatements(link, isLinkActive),
  });
  // These exist from the first boot on, so no client waits for them.
  wanted.push(ownAccount(replicationAccount(secrets), "%"), ownAccount(system, "localhost"));
  return wanted;
}

const ownAccount = (own: Account, host: string): SystemItem => ({
  name: `system:${own.username}`,
  content: own.password,
  statements: () => [addPassword(own, host)],
});

// Members that started after the agents' passwords were rotated

/**
 * Adds the new replication password to this mysqld only. A recently started member knows only that password,
 * and every commit may be waiting for its acknowledgement, including the commit that replicates the password.
 * Does nothing if this is unnecessary or already done. `run` must not write to the binary log.
 * @throws errors from `run`, except SQL errors, which are only logged.
 */
export async function admitNewPassword(
  server: Server,
  session: Session,
  run: (statement: string) => Promise<unknown>,
): Promise<void> {
  const own = replicationAccount(await server.options.secrets());
  if (own.previousPassword === undefined || server.admitted === own.password) return;
  const wanted = ownAccount(own, "%");
  if ((await digestState(await session.query(readDigests(wanted), LIMIT_MS), wanted)) !== "missing") return;
  await unlessRefused(server, () => run(addPassword(own, "%")));
  server.admitted = own.password;
}

/**
 * An account has at most two passwords. Adding the new one a second time would discard the previous one,
 * which some members still use.
 */
async function restorePreviousPassword(server: Server, { name, content }: SystemItem): Promise<void> {
  const own = replicationAccount(await server.options.secrets());
  if (own.previousPassword === undefined || server.admitted !== content || name !== ownAccount(own, "%").name)
    return;
  const former = { ...own, password: own.previousPassword };
  await unlessRefused(server, () => runUnlogged(server, setPassword(former, "%")));
  server.admitted = undefined;
}

/**
 * Uses a separate session, so that a failure partway cannot leave binary logging off for other statements.
 */
const runUnlogged = (server: Server, statement: string): Promise<unknown> =>
  server.session("admission").batch(["SET SESSION sql_log_bin=0", statement], LIMIT_MS);

async function unlessRefused({ options }: Server, run: () => Promise<unknown>): Promise<void> {
  try {
    await run();
  } catch (error) {
    if (errorNumber(error) === undefined) throw error;
    options.log("failed to set the replication password", { error: errorText(error) });
  }
}

// Account digests (accountDigests.ts)

/** A 0.1.0 agent that became the leader would not recognise scrypt digests. */
class OldAgents extends Error {}

async function isScryptRead({ options }: Server, session: Session): Promise<boolean> {
  if ((await session.query(ANY_SCRYPT_DIGEST, LIMIT_MS)).length > 0) return true;
  return (await options.othersReadScrypt?.()) ?? true;
}

/** @throws OutdatedAgentsError while older agents may be running, so that the caller retries. */
async function slowDigests(server: Server): Promise<void> {
  const session = server.session("provision");
  const rows = await session.query(READ_SHA256_DIGESTS, LIMIT_MS);
  if (rows.length === 0) return;
  if (!(await isScryptRead(server, session))) throw new OldAgents();
  await session.query(await toScrypt(rows), LIMIT_MS);
  server.options.log("upgraded the account digests", { accounts: rows.map(({ name }) => name) });
}
