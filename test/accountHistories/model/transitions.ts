/** How steps and cluster events change the state, according to the manual. The functions return a new state. */
import {
  coversDatabase,
  isRefusedByMysql,
  isTenantRight,
  judgeGrant,
  listOptionalRights,
  listRights,
  parseRight,
  toRight,
  GRANT_OPTION,
  STREAM,
  SERVER,
  type AdmissionVerdict,
  type Right,
} from "./privileges";
import {
  findByName,
  foldName,
  getAccess,
  isPresent,
  listDefinedObjects,
  type Account,
  type Database,
  type State,
  type User,
} from "./state";
import {
  HOSTS,
  SUBSTITUTE_HOSTS,
  WIDE_HOST,
  type ClusterEvent,
  type Grant,
  type Step,
  type UserSpec,
} from "./steps";

const suitsTenant = ({ server }: State, grant: Grant): boolean =>
  listRights(grant, server.levels).every(isTenantRight) && !coversMysql(grant);

const coversMysql = ({ database }: Grant): boolean => database !== "*" && coversDatabase(database, "mysql");

/** The binlog Service cannot forward a client certificate (docs/cdc.md). */
const streamsWithCertificate = ({ server }: State, spec: UserSpec): boolean =>
  spec.require === "x509" &&
  spec.grants.some((grant) => listRights(grant, server.levels).includes(toRight(STREAM, SERVER)));

/** A resource that has lost its namespace's trust can still be edited, but cannot gain anything. */
export function judgeUser(state: State, user: User, spec: UserSpec): AdmissionVerdict {
  if (JSON.stringify(spec) === JSON.stringify(user.spec)) return "accept";
  const access = getAccess(state, user.namespace);
  const { grants: stored = [], roles: storedRoles = [] } = user.spec ?? {};
  const verdicts = spec.grants.flatMap((grant) => judgeGrant(grant, state.server.levels));
  if (access === "unlisted" || streamsWithCertificate(state, spec)) return "reject";
  if (access === "allowed") {
    if (spec.roles.some((role) => !storedRoles.includes(role))) return "reject";
    for (const grant of spec.grants.filter((one) => !suitsTenant(state, one))) {
      const similar = stored.filter((one) => one.database === grant.database && !suitsTenant(state, one));
      if (!similar.some((one) => JSON.stringify(one) === JSON.stringify(grant)))
        verdicts.push(similar.length > 0 ? "either" : "reject");
    }
  }
  return verdicts.includes("reject") ? "reject" : verdicts.includes("either") ? "either" : "accept";
}

/** The step must have passed admission. */
export function applyStep(before: State, step: Step): State {
  const state = structuredClone(before);
  if ("user" in step && step.kind !== "namesake") changeUser(findByName(state.users, step.user), step);
  else if (step.kind === "setNamespace") state.namespaces[step.namespace] = step.access;
  else if (step.kind === "createTable")
    state.data.databases[step.database]?.tables.push(foldName(state.server, step.table));
  else if ("database" in step) changeDatabase(state, findByName(state.databases, step.database), step);
  else if (step.kind === "define") state.data.objects.push(step.object);
  else if (step.kind === "dropObject")
    state.data.objects = state.data.objects.filter(({ name }) => name !== step.object.name);
  return converge(state);
}

export function applyEvent(before: State, event: ClusterEvent): State {
  const state = structuredClone(before);
  if (event === "backup") state.backup = structuredClone({ data: state.data, users: state.users });
  if (event === "endOverlap") for (const user of state.users) user.isOverlapOver = true;
  if (event === "restore" && state.backup) {
    state.data = state.backup.data;
    for (const { user, host } of state.data.objects) {
      const { accounts } = findByName(state.users, user);
      const saved = findByName(state.backup.users, user).accounts.find((one) => one.host === host);
      if (!saved || accounts.some((one) => one.host === host)) continue;
      const optionalRights = [...saved.rights, ...saved.optionalRights];
      accounts.push({ user, host, rights: [], optionalRights, roles: [], isClosed: true });
    }
    delete state.backup;
  }
  return converge(state);
}

function changeUser(user: User, step: Step): void {
  if (step.kind === "adoptUser") {
    user.withdrawnUpTo = ++user.passwordCount;
    return changeUser(user, { ...step, kind: "applyUser" });
  }
  if (step.kind === "applyUser" || step.kind === "deleteUser") {
    const { deletionPolicy = "delete" } = user.spec ?? {};
    user.isRetained = step.kind === "deleteUser" && isPresent(user) && deletionPolicy !== "delete";
    if (user.isRetained && deletionPolicy === "lock") user.isLocked = true;
    if (user.spec) user.earlierSpecs.push(user.spec);
    user.spec = step.kind === "applyUser" ? step.spec : undefined;
    return;
  }
  if (step.kind === "compromise") {
    user.compromises += 1;
    withdrawPasswords(user);
  }
  user.passwords = [++user.passwordCount, ...user.passwords.slice(0, 1)];
  user.isOverlapOver = false;
}

/** Porpoise never changes the user's own Secret, so its password returns with the account. */
function withdrawPasswords(user: User): void {
  user.passwords = user.passwords.slice(0, user.hasOwnSecret ? 1 : 0);
  user.withdrawnUpTo = user.passwordCount - user.passwords.length;
}

function changeDatabase(state: State, database: Database, step: Step): void {
  database.isBlocked = step.kind === "blockDatabase";
  if (step.kind === "applyDatabase" || step.kind === "adoptDatabase") database.spec = step.spec;
  if (step.kind === "adoptDatabase")
    state.data.databases[foldName(state.server, database.name)] = { tables: ["t"], isReadOnly: false };
  if (step.kind === "blockDatabase" && database.spec) database.spec = { ...database.spec, readOnly: true };
  if (step.kind !== "deleteDatabase") return;
  if (database.spec?.deletionPolicy === "delete") dropDatabase(state, foldName(state.server, database.name));
  delete database.spec;
}

function dropDatabase({ data }: State, name: string): void {
  delete data.databases[name];
  data.objects = data.objects.filter(({ database }) => database !== name);
}

/** Brings MySQL in line with the resources. */
function converge(state: State): State {
  for (const { name: written, namespace, spec, isBlocked } of state.databases) {
    const name = foldName(state.server, written);
    if (!spec || isBlocked || getAccess(state, namespace) === "unlisted") continue;
    if (spec.ensure === "absent") dropDatabase(state, name);
    else
      state.data.databases[name] = { tables: [], ...state.data.databases[name], isReadOnly: spec.readOnly };
  }
  for (const user of state.users) if (!user.isRetained) convergeLogins(state, user);
  state.users.forEach(forgetProxyPasswords);
  for (const user of state.users) {
    for (const account of user.accounts) account.roles = account.roles.filter((role) => isRole(state, role));
    user.obstacles = listHostObstacles(user);
    if (user.spec && isPresent(user))
      for (const account of user.accounts) convergeGrants(state, user, user.spec, account);
  }
  return state;
}

const listHostObstacles = (user: User): User["obstacles"] =>
  isPresent(user) && user.accounts.some(({ isShadowed }) => isShadowed) ? ["shadowed"] : [];

const isRole = ({ users }: State, role: string): boolean =>
  users.some(
    ({ name, accounts }) => name === role && accounts.some((one) => one.host === "%" && !one.isClosed),
  );

function convergeLogins(state: State, user: User): void {
  const spec = isPresent(user) ? user.spec : undefined;
  const declared = spec?.hosts ?? [];
  const isDefiner = (host: string): boolean => listDefinedObjects(state, user, host).length > 0;
  const isCovered = (host: string): boolean =>
    declared.some((one) => one === host || HOSTS[one]?.includes(host));
  const isWideHostClosed = isDefiner(WIDE_HOST) && !isCovered(WIDE_HOST);
  const hosts = [
    ...declared,
    ...(isWideHostClosed ? declared.flatMap((host) => SUBSTITUTE_HOSTS[host] ?? []) : []),
  ];
  user.accounts = Object.keys(HOSTS).flatMap((host) => {
    if (!hosts.includes(host) && !isDefiner(host)) return [];
    const isClosed = !hosts.includes(host) && !isCovered(host);
    const isShadowed = state.server.prefersWiderCidr && Object.values(SUBSTITUTE_HOSTS).includes(host);
    const found = user.accounts.find((account) => account.host === host);
    return {
      user: user.name,
      host,
      rights: [],
      optionalRights: [],
      roles: [],
      ...found,
      isClosed,
      isShadowed,
    };
  });
  if (!spec) return withdrawPasswords(user);
  if (user.passwords.length === 0) user.passwords = [++user.passwordCount];
  if (user.isOverlapOver) user.passwords = user.passwords.slice(0, 1);
  user.isLocked = spec.locked || getAccess(state, user.namespace) === "unlisted";
  user.require = spec.require;
}

/** Returns whether the account has roles or is one. The roles in a tenant's spec do not count. */
const isUsingRoles = (state: State, { name, spec }: User): boolean =>
  spec?.roles.length !== 0 ||
  state.users.some((other) =>
    [getAccess(state, other.namespace) === "trusted" ? other.spec : undefined, ...other.accounts].some(
      (one) => one?.roles.includes(name),
    ),
  );

/** A privilege on `*.*` also reaches the grant tables while the account has roles or is one. */
function listGrantTableRights(state: State, user: User, rights: readonly Right[]): Right[] {
  const usesRoles = isUsingRoles(state, user);
  return rights
    .map(parseRight)
    .filter(({ database, privilege }) => usesRoles && database === "*" && privilege !== "SELECT")
    .map(({ privilege }) => toRight(privilege, { database: "mysql", table: "*" }));
}

/** Splits the declared grants and roles into what the namespace may have, and whether anything was left out. */
function selectPermitted(state: State, user: User, { grants, roles }: UserSpec) {
  const { levels } = state.server;
  const isTenant = getAccess(state, user.namespace) !== "trusted";
  const isPermitted = (right: Right): boolean => !isTenant || isTenantRight(right);
  const globalOption = toRight(GRANT_OPTION, SERVER);
  const whole = grants.filter((grant) =>
    listRights(grant, levels).every((right) => isPermitted(right) || right === globalOption),
  );
  const all = grants.flatMap((grant) => [...listRights(grant, levels), ...listOptionalRights(grant, levels)]);
  return {
    isPermitted,
    rights: whole.flatMap((grant) => listRights(grant, levels)).filter(isPermitted),
    optionalRights: [...all, ...listGrantTableRights(state, user, all)].filter(isPermitted),
    roles: isTenant ? [] : roles,
    isReduced: isTenant && (roles.length > 0 || !grants.every((grant) => suitsTenant(state, grant))),
  };
}

const hasSameScope = (a: Right, b: Right): boolean => a.split(" on ")[1] === b.split(" on ")[1];

function convergeGrants(state: State, user: User, spec: UserSpec, account: Account): void {
  const permitted = selectPermitted(state, user, spec);
  const missing = permitted.rights.filter((right) => !account.rights.includes(right));
  const refused = missing.filter((right) => isRefusedByMysql(right, state.server.levels));
  // MySQL accepts a grant on a missing table only if it includes CREATE.
  const waiting = missing.filter((right) => {
    const { database, table } = parseRight(right);
    const exists = table === "*" || state.data.databases[database]?.tables.includes(table) === true;
    return !exists && !missing.includes(toRight("CREATE", { database, table }));
  });
  const roles = permitted.roles.filter((role) => isRole(state, role));
  const lacksRole = roles.length < permitted.roles.length;
  if (permitted.isReduced) user.obstacles.push("forbidden");
  if (refused.length > 0 || lacksRole) user.obstacles.push("refused");
  if (waiting.some((right) => !refused.some((one) => hasSameScope(one, right))))
    user.obstacles.push("missingTable");

  // Whatever fails, the account keeps nothing that the spec omits.
  const isGranted = (right: Right): boolean =>
    !missing.includes(right) || !(waiting.includes(right) || refused.some((one) => hasSameScope(one, right)));
  account.rights = [...new Set(permitted.rights.filter(isGranted))];
  account.optionalRights = [...new Set(permitted.optionalRights)].filter(
    (right) => !account.rights.includes(right) && !refused.includes(right),
  );
  account.mayUsePattern = !isUsingRoles(state, user);
  account.roles = [...roles];
}

function forgetProxyPasswords(user: User): void {
  if (!isPresent(user) || user.isLocked) user.firstProxyPassword = user.passwordCount;
}
