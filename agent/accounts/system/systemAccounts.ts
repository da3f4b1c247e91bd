/**
 * Provisions the root and application accounts and the agents' passwords on the writable leader. The
 * statements are replicated, and run only when a Secret's password differs from the last one applied, of
 * which porpoise.account holds a salted digest. The same run creates everything else that each cluster needs,
 * so that older clusters get it too.
 */
import { createHash } from "node:crypto";
import { getErrorMessage } from "../../../utils/errorMessage";
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { deriveLinkLogin } from "../../../api/mysql/linkAccount";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { getSeriesFeatures } from "../../../api/mysql/series";
import type { LeadershipEpoch } from "../../topology/member";
import { assertReplicasCanAcknowledge, canReplicasAcknowledge } from "./acknowledged";
import {
  buildPolicyExemptionSql,
  RESERVED_CONNECTION_PRIVILEGE,
  buildGrantMissingPrivilegeSql,
  formatAccountList,
  buildNonExemptAccountsQuery,
  buildMissingPrivilegeQuery,
  PROTECTED_ACCOUNT_PRIVILEGE,
} from "../../mysqld/credentials/accountPolicies";
import {
  buildReplicationPortGrantSql,
  REPLICATION_PORT_PRIVILEGE,
} from "../../mysqld/connections/replicationPort";
import { buildLiftProcedure } from "../../mysqld/connections/connectionLimitLift";
import { STREAM_PRIVILEGE } from "../../../api/mysql/binlogAccount";
import { IS_REMOTE_ROOT_SQL } from "../../../api/mysql/initialData";
import { quoteString, quoteStringList } from "../../../api/mysql/quote";
import { limitLockWaits } from "../../mysqld/connections/briefLockWaits";
import { parseCompromisedHashes } from "../users/mysqlAccounts";
import { hasForeignGrantTables } from "../../mysqld/credentials/foreignTables";
import {
  DELETE_STALE_ACCOUNT_DIGESTS_SQL,
  buildFindForeignRootSql,
  buildFindOrphanedGrantsSql,
} from "./foreignAccounts";
import {
  buildWriteAccountDigestSql,
  SHA256_DIGESTS_QUERY,
  buildAccountDigestsQuery,
  buildScryptUpgradeSql,
  compareAccountDigests,
  type ProvisionedAccountOrProcedure,
} from "../../mysqld/credentials/accountDigests";
import { syncSecretToMysqld } from "../../mysqld/credentials/secretSync";
import type { MysqlCredentials, AccountSecrets } from "../../mysqld/options";
import { listUnconfirmedSecrets } from "./confirmedSecrets";
import { settleCopiedCluster } from "./copiedCluster";
import { buildKillProcedures } from "./killProcedures";
import { buildLinkAccountStatements, READ_ACTIVE_LINK_ACCOUNT } from "./linkAccount";
import { revokePlainTablePrivilege } from "./plainTablePrivilege";
import { watchForShadowingAccounts } from "./shadowingAccounts";
import { reconcileRootAccess, type StatementRunner } from "./rootAccess";
import {
  mayKeepReservedName,
  buildReservedNameExistsQuery,
  findReservedNamesInSecrets,
  omitSecretsWithReservedNames,
  type ReservedNameInSecret,
} from "../../mysqld/credentials/secretNames";
import type { MysqldServer } from "../../mysqld/server";
import { getMysqlErrorNumber, type SqlRow, type MysqlSession } from "../../mysqld/connections/session";
import {
  buildAddPasswordSql,
  buildAppAccountSql,
  listAgentAccounts,
  getReplicationAccount,
  buildPasswordHashesQuery,
  buildRootAccountSql,
  listRootAndAppAccounts,
  buildSetPasswordSql,
  listAgentUsernames,
} from "../../mysqld/sql";
import { SELECT_ANY_TIME_ZONE, buildTimeZoneStatements } from "../../../api/mysql/timeZones";

interface SystemItem extends ProvisionedAccountOrProcedure {
  readonly kind?: "procedure";
  readonly login?: MysqlCredentials;
  /** True if the account is missing or locked in MySQL, regardless of its digest. */
  readonly isInactive?: boolean;
  /** Lazy, because hashing a password takes 10 ms. */
  statements(): readonly string[];
}

/** Long because a backup may block account management statements. */
const QUERY_TIMEOUT_MS = 30_000;

/**
 * Keeps the accounts in line with the Secrets while this member is the leader. It never delays a failover:
 * failures are logged and retried. `openTerm` returns the term in which this member is writable, if it is.
 * Returns a function that checks immediately.
 */
export function startSystemAccountSync(
  server: MysqldServer,
  openTerm: () => LeadershipEpoch | undefined,
): () => Promise<void> {
  const { secrets, rootHosts, log } = server.options;
  let opened = { term: 0, at: 0 };
  let runs = 0;
  let requests = 0;
  const mounted = {
    async readDesiredDigest() {
      const term = openTerm();
      if (term === undefined) return undefined;
      if (term !== opened.term) opened = { term, at: performance.now() };
      const accounts = listSystemAccounts(await secrets(), rootHosts).map((one) => [one.name, one.content]);
      // An option may require other grants.
      const settings = [server.allowsRemoteRoot, server.options.restrictsBinlogClients?.()];
      const confirmed = server.getDeclaredAccounts()?.secrets?.map(({ fingerprint }) => fingerprint);
      const wanted = JSON.stringify([accounts, await server.userConfig(), settings, confirmed]);
      return `${term} ${requests} ${createHash("sha256").update(wanted).digest("hex")}`;
    },
    async apply() {
      const mayHaveStaleSecret = performance.now() - opened.at < server.limits.secretPropagationMs;
      await provision(server, mayHaveStaleSecret).finally(() => {
        runs += 1;
        server.hasProvisioned = true;
      });
    },
    onError: (error: unknown) => log("failed to provision accounts", { error: getErrorMessage(error) }),
  };
  const digests = {
    async readDesiredDigest() {
      const term = openTerm();
      return term === undefined || runs === 0 ? undefined : `${term} ${runs}`;
    },
    apply: () => upgradeDigestsToScrypt(server),
    onError: (error: unknown) =>
      log("failed to upgrade the account digests", { error: getErrorMessage(error) }),
  };
  syncSecretToMysqld(digests, server.limits.secretPollMs);
  watchForShadowingAccounts(server, openTerm);
  const poll = syncSecretToMysqld(mounted, server.limits.secretPollMs);
  return () => {
    // A cluster can follow another site and fail back between two polls, without a change of term or Secret.
    requests += 1;
    return poll();
  };
}

type ProvisioningStep = () => Promise<void>;

/**
 * Provisions everything that is missing or changed; a failing item does not delay the others.
 * `mayHaveStaleSecret` means that the previous primary may have had a newer Secret.
 * @throws an error that names the failed items.
 */
async function provision(server: MysqldServer, mayHaveStaleSecret: boolean): Promise<void> {
  const session = server.session("provision");
  const { options } = server;
  const failures: string[] = [];
  if (await hasForeignGrantTables(server, session))
    throw new Error("the grant tables were imported from another server; restart mysqld to repair them");
  if (!(await canReplicasAcknowledge(server, session)))
    await acceptNewReplicationPassword(server, session, (statement) => runUnlogged(server, statement));
  await settleCopiedCluster(server, { follows: false });
  const attempt = async (name: string, step: ProvisioningStep): Promise<void> => {
    try {
      await step();
    } catch (error) {
      // The error is not about this account: mysqld does not answer, or replicas do not acknowledge.
      if (getMysqlErrorNumber(error) === undefined) throw error;
      failures.push(`${name}: ${getErrorMessage(error)}`);
    }
  };
  const read = (statement: string) => session.query(statement, QUERY_TIMEOUT_MS);
  const change = async (statement: string) => {
    await assertReplicasCanAcknowledge(server, session);
    await read(statement);
  };
  const { secrets: mounted, reservedNames } = await withoutReservedNames(session, await options.secrets());
  const unconfirmed = await listUnconfirmedSecrets(server, session, mounted);
  const secrets = { ...mounted, ...Object.fromEntries(unconfirmed.map((secret) => [secret, undefined])) };
  failures.push(
    ...unconfirmed.map((secret) => `${secret}: the controller has not confirmed this Secret yet`),
  );
  server.reservedNames = reservedNames;
  failures.push(...reservedNames.map(({ secret, key, name }) => `${secret}: the ${key} ${name} is reserved`));
  const { revokes } = await session.row("SELECT @@global.partial_revokes revokes", QUERY_TIMEOUT_MS);
  const partialRevokes = Number(revokes) === 1;
  await attempt("time zones", () => loadTimeZones(server, session));
  await attempt("lost accounts", () => cleanUpForeignAccounts(server, session, secrets));
  await attempt("account options", () => upgradeAccountOptions(server, session, secrets));
  const isLinkActive = (await read(READ_ACTIVE_LINK_ACCOUNT)).length > 0;
  const accounts = listSystemAccounts(secrets, options.rootHosts, { partialRevokes, isLinkActive });
  await attempt("remote root access", async () => {
    if (unconfirmed.includes("root") && server.allowsRemoteRoot === true) return;
    const remote = await reconcileRootAccess(server, secrets, { read, change });
    accounts.push(...remote.accounts);
    failures.push(...remote.problems);
  });
  for (const item of [...listSystemProcedures(secrets), ...accounts]) {
    const known = await compareAccountDigests(
      await session.query(buildAccountDigestsQuery(item), QUERY_TIMEOUT_MS),
      item,
    );
    if (known === "outdated" && mayHaveStaleSecret)
      failures.push(
        `${item.name}: this pod may have an older version of the Secret than the previous primary had`,
      );
    else if (known !== "made" || item.isInactive)
      await attempt(item.name, () => provisionItem(server, session, item));
  }
  await attempt("root's definer privilege", () => grantDefinerPrivilege(server, session, secrets));
  await attempt("root's binary log privilege", () => grantStreamPrivilege(server, secrets, { read, change }));
  if (server.keyring)
    await attempt("the privilege to create plain tables", () =>
      revokePlainTablePrivilege(listAgentUsernames(secrets), { read, change }),
    );
  if (failures.length > 0) throw new Error(failures.join("; "));
}

/**
 * Lets the local root account keep the definers of an imported dump (ADR 109). MySQL still rejects the agents'
 * accounts as definers, because they have SYSTEM_USER. Each primary grants this only on itself, because a replica
 * of another series does not know the privilege's name.
 */
async function grantDefinerPrivilege(
  server: MysqldServer,
  session: MysqlSession,
  { root }: AccountSecrets,
): Promise<void> {
  if (root === undefined) return;
  const { version } = await session.row("SELECT @@version version", QUERY_TIMEOUT_MS);
  const [privilege = ""] = getSeriesFeatures(String(version)).definerPrivileges;
  const find = buildMissingPrivilegeQuery(privilege, { username: root.username, host: "localhost" });
  const rows = await session.query(find, QUERY_TIMEOUT_MS);
  if (rows.length > 0) await runUnlogged(server, buildGrantMissingPrivilegeSql(privilege, rows));
}

/** Root can read the binary log only in topologies where that puts no commit at risk (docs/adr/0151). */
async function grantStreamPrivilege(
  { options }: MysqldServer,
  { root }: AccountSecrets,
  { read, change }: StatementRunner,
): Promise<void> {
  if (root === undefined || options.restrictsBinlogClients?.() !== false) return;
  const rows = await read(
    `SELECT user user, host host FROM mysql.user WHERE Repl_slave_priv = 'N' AND user = ${quoteString(root.username)} AND (host IN (${quoteStringList(options.rootHosts)}) OR ${IS_REMOTE_ROOT_SQL})`,
  );
  if (rows.length > 0) await change(buildGrantMissingPrivilegeSql(STREAM_PRIVILEGE, rows));
}

async function cleanUpForeignAccounts(
  server: MysqldServer,
  session: MysqlSession,
  secrets: AccountSecrets,
): Promise<void> {
  const { root } = secrets;
  const { accounts } = listRootAndAppAccounts(secrets, server.options.rootHosts);
  const find = [
    ...(root ? [buildFindForeignRootSql(root, listAgentUsernames(secrets))] : []),
    buildFindOrphanedGrantsSql([...accounts, { username: LINK_USERNAME, host: "%" }]),
  ];
  const foreign = (await session.batch(find, QUERY_TIMEOUT_MS)).flat();
  if (foreign.length > 0) {
    await assertReplicasCanAcknowledge(server, session);
    await session.query(`DROP USER IF EXISTS ${formatAccountList(foreign)}`, QUERY_TIMEOUT_MS);
    server.options.log("dropped accounts that were imported from another server", { accounts: foreign });
  }
  await session.query(DELETE_STALE_ACCOUNT_DIGESTS_SQL, QUERY_TIMEOUT_MS);
}

/** Removes reserved names from the Secrets, so that no account or database is created with one. */
async function withoutReservedNames(
  session: MysqlSession,
  secrets: AccountSecrets,
): Promise<{ readonly secrets: AccountSecrets; readonly reservedNames: readonly ReservedNameInSecret[] }> {
  const reservedNames: ReservedNameInSecret[] = [];
  for (const one of findReservedNamesInSecrets(secrets)) {
    const rows = await session.query(buildReservedNameExistsQuery(one), QUERY_TIMEOUT_MS);
    if (!mayKeepReservedName(one, secrets, rows)) reservedNames.push(one);
  }
  return { secrets: omitSecretsWithReservedNames(secrets, reservedNames), reservedNames };
}

/** Newly initialised data already has the time zones (boot.ts). */
async function loadTimeZones({ options }: MysqldServer, session: MysqlSession): Promise<void> {
  if ((await session.query(SELECT_ANY_TIME_ZONE, QUERY_TIMEOUT_MS)).length > 0) return;
  for (const statement of buildTimeZoneStatements()) await session.query(statement, QUERY_TIMEOUT_MS);
  options.log("loaded the time zone tables");
}

/** Gives existing accounts the password policy exemptions and privileges that new accounts get. */
async function upgradeAccountOptions(
  server: MysqldServer,
  session: MysqlSession,
  secrets: AccountSecrets,
): Promise<void> {
  const { log, rootHosts } = server.options;
  const alter = async (find: string, statement: (rows: readonly SqlRow[]) => string): Promise<void> => {
    const rows = await session.query(find, QUERY_TIMEOUT_MS);
    if (rows.length === 0) return;
    await assertReplicasCanAcknowledge(server, session);
    await session.query(statement(rows), QUERY_TIMEOUT_MS);
    log("updated account options and privileges for this release", { accounts: rows });
  };
  const userAccounts = listRootAndAppAccounts(secrets, rootHosts);
  for (const group of [listAgentAccounts(secrets), userAccounts])
    if (group.accounts.length > 0)
      await alter(buildNonExemptAccountsQuery(group), (rows) => buildPolicyExemptionSql(group, rows));
  // New clusters also get this here, because the first boot must produce identical data in every release.
  const { username } = getReplicationAccount(secrets);
  await alter(buildMissingPrivilegeQuery(PROTECTED_ACCOUNT_PRIVILEGE, { username, host: "%" }), (rows) =>
    buildGrantMissingPrivilegeSql(PROTECTED_ACCOUNT_PRIVILEGE, rows),
  );
  await alter(buildMissingPrivilegeQuery(REPLICATION_PORT_PRIVILEGE, { username, host: "%" }), () =>
    buildReplicationPortGrantSql(getReplicationAccount(secrets)),
  );
  // The replicas of a new cluster then change ports before it has clients.
  await server.readMembersPort("provision", QUERY_TIMEOUT_MS);
  if (secrets.root !== undefined)
    await alter(buildMissingPrivilegeQuery(RESERVED_CONNECTION_PRIVILEGE, secrets.root), (rows) =>
      buildGrantMissingPrivilegeSql(RESERVED_CONNECTION_PRIVILEGE, rows),
    );
}

function provisionItem(server: MysqldServer, session: MysqlSession, item: SystemItem): Promise<void> {
  const apply = (): Promise<void> => applyItem(server, session, item);
  return item.login ? server.serialisePasswordChange(apply) : apply();
}

async function applyItem(server: MysqldServer, session: MysqlSession, item: SystemItem): Promise<void> {
  if (await hasCompromisedPassword(session, item))
    return server.options.log("ignoring a password that was withdrawn as compromised", {
      account: item.name,
    });
  await assertReplicasCanAcknowledge(server, session);
  await restorePreviousPassword(server, item);
  const statements = await withoutKnownPassword(session, item);
  for (const statement of [...statements, await buildWriteAccountDigestSql(item)])
    await limitLockWaits(session).query(statement, QUERY_TIMEOUT_MS);
  const { kind = "account", name } = item;
  server.options.log(`provisioned the ${kind}`, { [kind]: name });
}

/** The mounted Secret can still have such a password, and a Secret that the user manages keeps it. */
async function hasCompromisedPassword(session: MysqlSession, { login }: SystemItem): Promise<boolean> {
  if (login === undefined) return false;
  const rows = await session.query(
    `SELECT User_attributes attributes FROM mysql.user WHERE user = ${quoteString(login.username)}`,
    QUERY_TIMEOUT_MS,
  );
  return rows
    .flatMap(({ attributes }) => parseCompromisedHashes(attributes))
    .some((hash) => matchesPasswordHash(hash, login.password));
}

/**
 * When the controller rotates a password, MySQL has it before the mounted Secret does (users/). Setting it
 * again would invalidate the previous password too early.
 */
async function withoutKnownPassword(session: MysqlSession, wanted: SystemItem): Promise<readonly string[]> {
  const statements = wanted.statements();
  const { login } = wanted;
  if (login === undefined) return statements;
  const rows = await session.query(buildPasswordHashesQuery(login), QUERY_TIMEOUT_MS);
  const isKnown =
    rows.length > 0 && rows.every(({ hash }) => matchesPasswordHash(String(hash), login.password));
  return isKnown ? statements.filter((statement) => !statement.startsWith("ALTER USER")) : statements;
}

function listSystemProcedures(secrets: AccountSecrets): SystemItem[] {
  const lift = buildLiftProcedure(getReplicationAccount(secrets).username);
  return [...buildKillProcedures(listAgentUsernames(secrets)), lift].map(({ name, statements }) => ({
    kind: "procedure",
    name,
    content: statements.join(";"),
    statements: () => statements,
  }));
}

export function listSystemAccounts(
  secrets: AccountSecrets,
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
      statements: () => buildRootAccountSql(root, rootHosts),
    });
  if (app !== undefined)
    wanted.push({
      name: `app:${app.username}`,
      login: app,
      content: JSON.stringify([
        ...[app.password, app.database],
        ...(partialRevokes && /[_%\\]/.test(app.database) ? ["literal"] : []),
      ]),
      statements: () => buildAppAccountSql(app, { partialRevokes }),
    });
  wanted.push(buildLinkAccountItem(secrets, isLinkActive));
  // These exist from the first boot on, so no client waits for them.
  wanted.push(
    buildAgentAccountItem(getReplicationAccount(secrets), "%"),
    buildAgentAccountItem(system, "localhost"),
  );
  return wanted;
}

function buildLinkAccountItem(secrets: AccountSecrets, isActive: boolean): SystemItem {
  const link = deriveLinkLogin(getReplicationAccount(secrets).password);
  return {
    name: `system:${link.username}`,
    content: link.password,
    isInactive: !isActive,
    statements: () => buildLinkAccountStatements(link, isActive),
  };
}

/**
 * Provisions only the link account, for the leader of a replica cluster. Links do not forward these statements.
 * @throws the server's error
 */
export async function provisionLinkAccount(server: MysqldServer, secrets: AccountSecrets): Promise<void> {
  const session = server.session("provision");
  const isActive = (await session.query(READ_ACTIVE_LINK_ACCOUNT, QUERY_TIMEOUT_MS)).length > 0;
  const item = buildLinkAccountItem(secrets, isActive);
  const digests = await session.query(buildAccountDigestsQuery(item), QUERY_TIMEOUT_MS);
  if (!isActive || (await compareAccountDigests(digests, item)) !== "made")
    await provisionItem(server, session, item);
}

const buildAgentAccountItem = (own: MysqlCredentials, host: string): SystemItem => ({
  name: `system:${own.username}`,
  content: own.password,
  statements: () => [buildAddPasswordSql(own, host)],
});

// Members that started after the agents' passwords were rotated

/**
 * Adds the new replication password to this mysqld only. A recently started member knows only that password,
 * and every commit may be waiting for its acknowledgement, including the commit that replicates the password.
 * Does nothing if this is unnecessary or already done. `run` must not write to the binary log.
 * @throws errors from `run`, except SQL errors, which are only logged.
 */
export async function acceptNewReplicationPassword(
  server: MysqldServer,
  session: MysqlSession,
  run: (statement: string) => Promise<unknown>,
): Promise<void> {
  const own = getReplicationAccount(await server.options.secrets());
  if (own.previousPasswords?.[0] === undefined || server.localReplicationPassword === own.password) return;
  const wanted = buildAgentAccountItem(own, "%");
  if (
    (await compareAccountDigests(
      await session.query(buildAccountDigestsQuery(wanted), QUERY_TIMEOUT_MS),
      wanted,
    )) !== "missing"
  )
    return;
  await runIgnoringSqlErrors(server, () => run(buildAddPasswordSql(own, "%")));
  server.localReplicationPassword = own.password;
}

/**
 * An account has at most two passwords. Adding the new one a second time would discard the previous one,
 * which some members still use.
 */
async function restorePreviousPassword(server: MysqldServer, { name, content }: SystemItem): Promise<void> {
  const own = getReplicationAccount(await server.options.secrets());
  const [previousPassword] = own.previousPasswords ?? [];
  if (
    previousPassword === undefined ||
    server.localReplicationPassword !== content ||
    name !== buildAgentAccountItem(own, "%").name
  )
    return;
  const former = { ...own, password: previousPassword };
  await runIgnoringSqlErrors(server, () => runUnlogged(server, buildSetPasswordSql(former, "%")));
  server.localReplicationPassword = undefined;
}

/**
 * Uses a separate session, so that a failure partway cannot leave binary logging off for other statements.
 */
const runUnlogged = (server: MysqldServer, statement: string): Promise<unknown> =>
  server.session("admission").batch(["SET SESSION sql_log_bin=0", statement], QUERY_TIMEOUT_MS);

async function runIgnoringSqlErrors({ options }: MysqldServer, run: () => Promise<unknown>): Promise<void> {
  try {
    await run();
  } catch (error) {
    if (getMysqlErrorNumber(error) === undefined) throw error;
    options.log("failed to set the replication password", { error: getErrorMessage(error) });
  }
}

async function upgradeDigestsToScrypt(server: MysqldServer): Promise<void> {
  const session = server.session("provision");
  const rows = await session.query(SHA256_DIGESTS_QUERY, QUERY_TIMEOUT_MS);
  if (rows.length === 0) return;
  await session.query(await buildScryptUpgradeSql(rows), QUERY_TIMEOUT_MS);
  server.options.log("upgraded the account digests", { accounts: rows.map(({ name }) => name) });
}
