/** Compares the status of the resources, and the databases, accounts and stored objects, with the model. */
import type { MySQLUserStatus } from "../../api/kinds/mysqluser";
import type { AccountResource, UserResource } from "../../capabilities/accounts/users/resources";
import { findResource } from "./admission";
import { ACCESS_DENIED, getErrorNumber, READ_ONLY_DATABASE } from "./client";
import { listNeededRights, getPermissions } from "./model/expectations";
import {
  findByName,
  getAccess,
  isPresent,
  listDefinedObjects,
  type Account,
  type State,
  type User,
} from "./model/state";
import type { StoredObject } from "./model/steps";
import type { SharedCluster } from "./sharedCluster";

const NO_SUCH_DEFINER = 1449;
export const COMPROMISED = "porpoise.dev/compromised";

export const getReadyMessage = (resource: AccountResource | undefined): string =>
  resource?.status?.conditions?.find(({ type }) => type === "Ready")?.message ?? "";

/** No expected phase means that the resource should be gone. */
function checkPhase(
  name: string,
  resource: AccountResource | undefined,
  phases: readonly string[],
): string[] {
  if (!resource) return phases.length > 0 ? [`${name} has disappeared`] : [];
  const { phase = "without a phase", observedGeneration } = resource.status ?? {};
  if (observedGeneration !== resource.metadata.generation) return [`${name} has not been reconciled`];
  const expected = phases.join(" or ") || "gone";
  return phases.includes(phase)
    ? []
    : [`${name} is ${phase}, and should be ${expected}: ${getReadyMessage(resource)}`];
}

function listUserPhases(state: State, user: User): string[] {
  const access = getAccess(state, user.namespace);
  if (!user.spec) return [];
  if (!isPresent(user) && access !== "trusted") return ["Ready", "Pending", "Failed"];
  if (access === "unlisted") return ["Pending", "Failed"];
  return user.obstacles.some((one) => one !== "missingTable") ? ["Failed"] : ["Ready"];
}

const findUser = ({ controller }: SharedCluster, { namespace, name }: User) =>
  controller.kube.find<UserResource>(`MySQLUser ${namespace}/${name}`);

function checkUserPhase(shared: SharedCluster, state: State, user: User): string[] {
  const resource = findUser(shared, user);
  const isHandled = resource?.metadata.annotations?.[COMPROMISED] === resource?.status?.compromisedAt;
  return [
    ...checkPhase(user.name, resource, listUserPhases(state, user)),
    ...(isHandled ? [] : [`the compromisedAt of ${user.name} differs from its annotation`]),
  ];
}

/** `blockerId` is the connection ID of the history's open transaction. */
export function checkPhases(shared: SharedCluster, state: State, blockerId: number | undefined): string[] {
  const { kube } = shared.controller;
  const users = state.users.flatMap((user) => checkUserPhase(shared, state, user));
  const databases = state.databases.flatMap(({ name, namespace, spec, isBlocked }) => {
    const resource = findResource(kube, { kind: "MySQLDatabase", namespace, name: toResourceName(name) });
    const isWaiting = isBlocked || getAccess(state, namespace) === "unlisted";
    const message = getReadyMessage(resource);
    return [
      ...checkPhase(name, resource, !spec ? [] : [isWaiting ? "Pending" : "Ready"]),
      ...(isBlocked && !message.includes(String(blockerId))
        ? [`${name} does not name session ${blockerId}: ${message}`]
        : []),
    ];
  });
  return [...users, ...databases];
}

export const toResourceName = (database: string): string => database.toLowerCase().replace("_", "-");

function checkWaitingGrants({ name, obstacles }: User, status: MySQLUserStatus): string[] {
  const { waitingGrants = [] } = status;
  if (obstacles.length === 0 && waitingGrants.length > 0)
    return [`${name} waits for nothing, but lists ${waitingGrants}`];
  return obstacles.includes("missingTable") && waitingGrants.length === 0
    ? [`${name} lists no waitingGrants`]
    : [];
}

function checkKeptDefiners(state: State, user: User, { keptDefiners = [] }: MySQLUserStatus): string[] {
  const hosts = isPresent(user) ? (user.spec?.hosts ?? []) : [];
  const kept = user.accounts
    .filter(({ host }) => !hosts.includes(host))
    .flatMap(({ host }) => listDefinedObjects(state, user, host).map(({ name }) => name));
  const isListed =
    keptDefiners.length === kept.length && kept.every((name) => keptDefiners.join().includes(name));
  return isListed ? [] : [`${user.name} lists the keptDefiners [${keptDefiners}] instead of [${kept}]`];
}

const listBrokenObjects = (shared: SharedCluster, user: User): readonly string[] =>
  findUser(shared, user)?.status?.brokenObjects ?? [];

/** For an account with roles, MySQL 8.0.33 ignores a grant with an escaped `_` in routines and triggers. */
const isDeniedByMysqlBug = ({ roles }: Account, { type, database }: StoredObject, error: unknown): boolean =>
  roles.length > 0 &&
  database.includes("_") &&
  type !== "view" &&
  ACCESS_DENIED.includes(getErrorNumber(error ?? {}));

async function checkObject(shared: SharedCluster, state: State, object: StoredObject): Promise<string[]> {
  const { type, database, name, host } = object;
  const user = findByName(state.users, object.user);
  const account = user.accounts.find((one) => one.host === host)!;
  const { required, possible } = getPermissions(state, user, account);
  const rights = listNeededRights(object);
  const shouldWork = rights.every((right) => required.has(right));
  const error = await runObject(shared, state, object);
  if (state.server.hasGrantBugs && isDeniedByMysqlBug(account, object, error)) return [];
  const subject = `${type} ${database}.${name} of ${user.name}@${host}`;
  if (error !== undefined && (shouldWork || getErrorNumber(error) === NO_SUCH_DEFINER))
    return [`${subject} fails: ${error}`];
  if (!isPresent(user) || getAccess(state, user.namespace) === "unlisted") return [];
  const isNamed = listBrokenObjects(shared, user).some((one) => one.includes(name));
  if (shouldWork) return isNamed ? [`${subject} works, but is in brokenObjects`] : [];
  const isBroken = error !== undefined || (type === "event" && !rights.every((right) => possible.has(right)));
  return isBroken && !isNamed ? [`${subject} cannot run, but is not in brokenObjects`] : [];
}

/** Returns the error, if any. An event cannot be run on demand, and a trigger not in a read-only database. */
async function runObject({ primary }: SharedCluster, state: State, { type, database, name }: StoredObject) {
  if (type === "event" || (type === "trigger" && state.data.databases[database]?.isReadOnly))
    return undefined;
  const sql = {
    view: `SELECT * FROM ${database}.${name}`,
    procedure: `CALL ${database}.${name}()`,
    trigger: `INSERT INTO ${database}.t VALUES ()`,
  }[type];
  return primary.sql(sql).then(
    () => undefined,
    (error: unknown) => error,
  );
}

async function checkDatabases({ primary }: SharedCluster, { prefix, data }: State): Promise<string[]> {
  const rows = await primary.sql(
    `SELECT schema_name name FROM information_schema.schemata WHERE schema_name LIKE '${prefix}%'`,
  );
  const [found, expected] = [rows.map(({ name }) => name), Object.keys(data.databases)].map((names) =>
    names.sort().join(),
  );
  if (found !== expected) return [`the databases are [${found}] instead of [${expected}]`];
  const problems: string[] = [];
  for (const [database, { tables, isReadOnly }] of Object.entries(data.databases)) {
    if (!tables.includes("t")) continue;
    const errorNumber = await primary
      .sql(`DELETE FROM ${database}.t WHERE FALSE`)
      .then(() => 0, getErrorNumber);
    if (errorNumber !== (isReadOnly ? READ_ONLY_DATABASE : 0))
      problems.push(
        `a write to ${database}, which is ${isReadOnly ? "read-only" : "writable"}, returns ${errorNumber}`,
      );
  }
  return problems;
}

async function checkAccounts({ primary }: SharedCluster, { prefix, users }: State): Promise<string[]> {
  const rows = await primary.sql(`SELECT user user, host host FROM mysql.user WHERE user LIKE '${prefix}%'`);
  return users
    .filter(({ isRetained }) => !isRetained)
    .flatMap(({ name, accounts }) => {
      const [found, expected] = [rows.filter(({ user }) => user === name), accounts].map((all) =>
        all
          .map(({ host }) => host)
          .sort()
          .join(),
      );
      return found === expected ? [] : [`${name} has the hosts [${found}] instead of [${expected}]`];
    });
}

export async function checkContents(shared: SharedCluster, state: State): Promise<string[]> {
  const problems: string[] = [];
  for (const object of state.data.objects) problems.push(...(await checkObject(shared, state, object)));
  problems.push(...(await checkDatabases(shared, state)), ...(await checkAccounts(shared, state)));
  for (const user of state.users) {
    const status = findUser(shared, user)?.status;
    if (status && user.spec && getAccess(state, user.namespace) !== "unlisted")
      problems.push(...checkWaitingGrants(user, status), ...checkKeptDefiners(state, user, status));
  }
  return problems;
}
