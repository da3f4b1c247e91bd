/** Generates a history's first state and its steps. Each step depends only on the seed and the model's state. */
import type { Dice } from "./dice";
import { generateGrant } from "./generateGrant";
import { listNeededRights, getPermissions } from "./model/expectations";
import {
  foldName,
  getAccess,
  isPresent,
  listDefinedObjects,
  type Server,
  type State,
  type User,
} from "./model/state";
import {
  CLUSTER_NAMESPACE,
  DECLARABLE_HOSTS,
  REQUIREMENTS,
  SUBSTITUTE_HOSTS,
  TABLES,
  WIDE_HOST,
  type DatabaseSpec,
  type Step,
  type StoredObject,
  type UserSpec,
} from "./model/steps";
import { judgeUser } from "./model/transitions";

export function generateFirstState(dice: Dice, seed: number, server: Server): State {
  const prefix = `h${seed}x`;
  const tenant = `${prefix}-team`;
  const pickNamespace = (): string => dice.pick([CLUSTER_NAMESPACE, tenant]);
  const lookalike = foldName(server, `${prefix}yB`);
  return {
    prefix,
    server,
    namespaces: { [tenant]: dice.pick(["allowed", "trusted"]) },
    users: ["api", "job", "role"].map((name) => ({
      name: `${prefix}${name}`,
      namespace: pickNamespace(),
      hasOwnSecret: dice.chance(0.15),
      earlierSpecs: [],
      isRetained: false,
      accounts: [],
      isLocked: false,
      require: "none",
      passwords: [],
      passwordCount: 0,
      withdrawnUpTo: 0,
      isOverlapOver: false,
      compromises: 0,
      obstacles: [],
    })),
    databases: ["a", "_B"].map((name) => ({
      name: prefix + name,
      namespace: pickNamespace(),
      isBlocked: false,
    })),
    lookalike,
    data: { databases: { [lookalike]: { tables: ["t"], isReadOnly: false } }, objects: [] },
  };
}

export const generateDatabaseSpec = (dice: Dice): DatabaseSpec => ({
  readOnly: false,
  ensure: "present",
  deletionPolicy: dice.pick(["delete", "retain"]),
});

/** Generates a spec that admission should accept, so that most of a history is about accounts that exist. */
export function generateUserSpec(dice: Dice, state: State, user: User): UserSpec {
  const spec: UserSpec = {
    hosts: dice.pickWeighted([
      [6, ["%"]],
      [2, [WIDE_HOST]],
      [2, generateHosts(dice)],
    ]),
    grants: [],
    roles: dice.chance(0.4) ? generateRoles(dice, state, user) : [],
    require: dice.chance(0.8) ? "none" : dice.pick(REQUIREMENTS),
    locked: false,
    ensure: "present",
    deletionPolicy: dice.pick(["delete", "delete", "lock", "retain"]),
  };
  const isAccepted = (one: UserSpec): boolean => judgeUser(state, user, one) === "accept";
  const base = isAccepted(spec) ? spec : { ...spec, roles: [] };
  const grants = Array.from({ length: dice.pick([2, 3]) }, () => generateGrant(dice, state));
  return { ...base, grants: grants.filter((grant) => isAccepted({ ...base, grants: [grant] })) };
}

const generateHosts = (dice: Dice): string[] => dice.shuffle(DECLARABLE_HOSTS).slice(0, dice.pick([1, 1, 2]));

function generateRoles(dice: Dice, { users, prefix }: State, user: User): string[] {
  const later = users.slice(users.indexOf(user) + 1).map(({ name }) => name);
  return [...later.filter(() => dice.chance(0.6)), ...(dice.chance(0.15) ? [`${prefix}typo`] : [])];
}

function editUserSpec(dice: Dice, state: State, user: User, spec: UserSpec): UserSpec {
  const fewer = dice.shuffle(spec.grants).slice(1);
  const grant = generateGrant(dice, state);
  const change = dice.pickWeighted<Partial<UserSpec>>([
    [5, { grants: [...spec.grants, grant] }],
    [5, { grants: [...fewer, grant] }],
    [2, { grants: fewer }],
    [3, { hosts: generateHosts(dice) }],
    [3, { roles: generateRoles(dice, state, user) }],
    [2, { require: dice.pick(REQUIREMENTS.filter((one) => one !== spec.require)) }],
    [spec.locked ? 8 : 2, { locked: !spec.locked }],
    [spec.ensure === "absent" ? 40 : 2, { ensure: spec.ensure === "absent" ? "present" : "absent" }],
  ]);
  return { ...spec, ...change };
}

type Choice = readonly [weight: number, step: Step | false | undefined];

function listUserChoices(dice: Dice, state: State, user: User): Choice[] {
  const { name, spec, earlierSpecs, hasOwnSecret, passwords } = user;
  const apply = (next: UserSpec | undefined): Step | undefined =>
    next && { kind: "applyUser", user: name, spec: next };
  const earlier = dice.chance(0.6) ? earlierSpecs.at(-1) : dice.pick(earlierSpecs);
  if (!spec)
    return [
      [15, apply(earlier)],
      [10, apply(generateUserSpec(dice, state, user))],
    ];
  const isManaged = isPresent(user) && getAccess(state, user.namespace) !== "unlisted";
  return [
    [30, apply(editUserSpec(dice, state, user, spec))],
    [5, apply(earlier)],
    [5, { kind: "deleteUser", user: name }],
    // A second rotation would wait for two minutes.
    [3, isManaged && !hasOwnSecret && passwords.length === 1 && { kind: "rotate", user: name }],
    [3, isManaged && { kind: "editPassword", user: name }],
    [3, isManaged && !hasOwnSecret && { kind: "compromise", user: name }],
  ];
}

/** Replaces the host of a definer with a narrower one that it shadows. */
const listNarrowingChoices = (dice: Dice, state: State): Choice[] =>
  state.users.map((user) => {
    const { name, spec } = user;
    const hosts = [dice.pick(Object.keys(SUBSTITUTE_HOSTS))!];
    const isDefiner = listDefinedObjects(state, user, WIDE_HOST).length > 0;
    return [
      40,
      isDefiner &&
        spec?.hosts.includes(WIDE_HOST) && { kind: "applyUser", user: name, spec: { ...spec, hosts } },
    ];
  });

function listDatabaseChoices(dice: Dice, state: State): Choice[] {
  const { name: database, namespace, spec } = dice.pick(state.databases)!;
  if (getAccess(state, namespace) === "unlisted") return [];
  const apply = (next: DatabaseSpec): Step => ({ kind: "applyDatabase", database, spec: next });
  if (spec?.ensure !== "present") return [[15, apply(generateDatabaseSpec(dice))]];
  const hasTable = state.data.databases[foldName(state.server, database)]?.tables.includes("t") === true;
  return [
    [spec.readOnly ? 8 : 1, apply({ ...spec, readOnly: !spec.readOnly })],
    [2, hasTable && !spec.readOnly && { kind: "blockDatabase", database }],
    [1, apply({ ...spec, ensure: "absent" })],
    [1, { kind: "deleteDatabase", database }],
  ];
}

/** The failure of one trigger could not be told from that of another on the same table. */
const isSecondTrigger = ({ data }: State, { type, database }: StoredObject): boolean =>
  type === "trigger" && data.objects.some((one) => one.type === type && one.database === database);

function listSqlChoices(dice: Dice, state: State, count: number): Choice[] {
  const writable = Object.entries(state.data.databases).filter(([, { isReadOnly }]) => !isReadOnly);
  const missingTables = writable.flatMap(([database, { tables }]) =>
    TABLES.filter(
      (table) => database !== state.lookalike && !tables.includes(foldName(state.server, table)),
    ).map((table): Step => ({ kind: "createTable", database, table })),
  );
  const usable = writable.filter(([, { tables }]) => tables.includes("t")).map(([database]) => database);
  const definable = state.users.filter(isPresent).flatMap((user) =>
    user.accounts
      .filter(({ host }) => user.spec?.hosts.includes(host))
      .flatMap((account) => {
        const { required } = getPermissions(state, user, account);
        const definer = { user: user.name, host: account.host };
        return (["view", "procedure", "trigger", "event"] as const)
          .flatMap((type) =>
            usable.map((database) => ({ type, database, name: `object${count}o`, ...definer })),
          )
          .filter(
            (object) =>
              listNeededRights(object).every((right) => required.has(right)) &&
              !isSecondTrigger(state, object),
          );
      }),
  );
  const [added, dropped] = [
    dice.pick(definable),
    dice.pick(state.data.objects.filter(({ database }) => usable.includes(database))),
  ];
  return [
    [5, dice.pick(missingTables)],
    [state.data.objects.length < 2 ? 16 : 3, added && { kind: "define", object: added }],
    [4, dropped && { kind: "dropObject", object: dropped }],
  ];
}

function listNamespaceChoices(dice: Dice, state: State): Choice[] {
  const [namespace = ""] = Object.keys(state.namespaces);
  const now = getAccess(state, namespace);
  const access = dice.pick(
    (["trusted", "allowed", "trusted", "allowed", "unlisted"] as const).filter((one) => one !== now),
  )!;
  const existing = state.users.filter(({ accounts }) => accounts.length > 0).map(({ name }) => name);
  return [
    [now === "unlisted" ? 40 : 6, { kind: "setNamespace", namespace, access }],
    [3, { kind: "namesake", user: dice.pick([getSqlUserName(state), ...existing]) }],
  ];
}

function listAdoptionChoices(dice: Dice, state: State): Choice[] {
  const isTrusted = ({ namespace }: { readonly namespace: string }): boolean =>
    getAccess(state, namespace) === "trusted";
  // The model would have to give the privileges from before the adoption to the accounts that have this role.
  const isRole = ({ name }: User): boolean => state.users.some(({ spec }) => spec?.roles.includes(name));
  const user = dice.pick(
    state.users.filter(
      (one) => isTrusted(one) && one.accounts.length === 0 && !one.hasOwnSecret && !isRole(one),
    ),
  );
  const database = dice.pick(
    state.databases.filter(
      (one) => isTrusted(one) && !(foldName(state.server, one.name) in state.data.databases),
    ),
  );
  const spec = user && generateUserSpec(dice, state, user);
  const surplusHost = dice.chance(0.5)
    ? ["%", WIDE_HOST].find((host) => !spec?.hosts.includes(host))
    : undefined;
  return [
    [25, user && spec && { kind: "adoptUser", user: user.name, spec, surplusHost }],
    [25, database && { kind: "adoptDatabase", database: database.name, spec: generateDatabaseSpec(dice) }],
  ];
}

/** The account that the history makes with SQL. */
export const getSqlUserName = ({ prefix }: State): string => `${prefix}sql`;

export interface StepOptions {
  /** The number of earlier steps, which makes names unique. */
  readonly count: number;
  readonly onlyUsers: boolean;
  readonly without: readonly string[];
}

export function generateStep(dice: Dice, state: State, { count, onlyUsers, without }: StepOptions): Step {
  const choices = [
    ...listUserChoices(dice, state, dice.pick(state.users)!),
    ...listNarrowingChoices(dice, state),
    ...(onlyUsers
      ? []
      : [
          ...listDatabaseChoices(dice, state),
          ...listSqlChoices(dice, state, count),
          ...listNamespaceChoices(dice, state),
          ...listAdoptionChoices(dice, state),
        ]),
  ];
  return dice.pickWeighted(
    choices.flatMap(([weight, step]) =>
      step && !without.includes(step.kind) ? [[weight, step] as const] : [],
    ),
  );
}
