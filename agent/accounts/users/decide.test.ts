import { expect, test } from "vitest";
import { hashMysqlPassword } from "../../../api/mysql/passwordHash";
import { quoteAccount } from "../../../api/mysql/quote";
import type { DesiredUser } from "../../../api/wire/users";
import { applyPlan } from "./applyPlan";
import { planSecretAccountPasswords, planUserChanges, type UserPlanContext } from "./decide";
import { buildDesiredAccounts } from "./desiredAccounts";
import type { ExistingMysqlAccount } from "./mysqlAccounts";

const USER: DesiredUser = {
  owner: "retail/api",
  name: "api",
  present: true,
  adopt: false,
  hosts: ["%"],
  hashes: ["h"],
  require: "none",
  grants: [{ scope: "*.*", privileges: ["INSERT"] }],
  roles: [],
  limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
  locked: false,
};

const buildAccounts = (
  user: Partial<DesiredUser>,
  state: Partial<ExistingMysqlAccount> = {},
): ExistingMysqlAccount[] =>
  buildDesiredAccounts({ ...USER, ...user }, { partialRevokes: false }).map((account) => ({
    ...account,
    owner: USER.owner,
    routines: [],
    compromisedHashes: [],
    grantees: [],
    ...state,
  }));

interface Situation extends Pick<UserPlanContext, "closedAccounts" | "definers" | "prefersWiderCidr"> {
  readonly isClosed?: boolean;
  readonly namesakes?: readonly ExistingMysqlAccount[];
}

/** Plans the change of an account that was declared as `before`. */
function planEdit(
  before: Partial<DesiredUser>,
  after: Partial<DesiredUser>,
  { isClosed = false, namesakes = [], ...context }: Situation = {},
) {
  const accounts = [...buildAccounts(before, { isClosed }), ...namesakes];
  return planUserChanges(
    { ...USER, ...after },
    {
      partialRevokes: false,
      accounts: new Map(accounts.map((one) => [quoteAccount(one.user, one.host), one])),
      owners: new Set([USER.owner]),
      checkReservedName: () => undefined,
      ...context,
    },
  );
}

test("unlocking an account neither changes its grants nor ends its sessions", () => {
  expect(planEdit({ locked: true }, {}).changes).toEqual([
    expect.objectContaining({ description: "account options of 'api'@'%' updated", withdraws: undefined }),
  ]);
});

test("a stricter requirement or a compromise ends sessions, unless the account was closed", () => {
  const stricter = { require: "x509", compromisedAt: "2027-01-01T00:00:00Z" } as const;
  const listWithdrawals = (isClosed: boolean) =>
    planEdit({ locked: isClosed }, stricter, { isClosed }).changes.map(({ withdraws }) => withdraws?.user);
  expect(listWithdrawals(false)).toEqual(["api", "api"]);
  expect(listWithdrawals(true)).toEqual([undefined, undefined]);
});

test.each([
  ["leaked", true],
  ["later", false],
])("with a compromised password mounted, the password %s is replaced at once: %s", (current, isReplaced) => {
  const compromisedAt = "2027-01-01T00:00:00Z";
  const state = { compromisedAt, compromisedHashes: [hashMysqlPassword("leaked")] };
  const [account] = buildAccounts({ hashes: [hashMysqlPassword(current)] }, state);
  const { changes } = planSecretAccountPasswords(
    { owner: "Secret shop-app", name: "api", hashes: [hashMysqlPassword("new")], compromisedAt },
    new Map([[quoteAccount("api", "%"), account]]),
    { username: "api", password: "leaked" },
  );
  expect(changes.length > 0).toBe(isReplaced);
});

const READ_APP = { grants: [{ scope: "app.*", privileges: ["SELECT"] }] };

test("a closed role is revoked, and delays no other revocation", () => {
  const roles = ["gone"];
  const plan = planEdit(
    { ...READ_APP, roles },
    { roles, grants: [] },
    { closedAccounts: new Set(["'gone'@'%'"]) },
  );
  expect(plan.changes.map(({ sql }) => sql)).toEqual([
    "REVOKE SELECT ON `app`.* FROM 'api'@'%'",
    "REVOKE 'gone'@'%' FROM 'api'@'%'",
  ]);
  expect(plan.problem).toContain("The role gone has been dropped");
});

const REVOKE = "REVOKE SELECT ON `app`.* FROM 'api'@'%'";

test.each<[string, Partial<DesiredUser>, number, string]>([
  ["a missing table", { grants: [{ scope: "app.ordres", privileges: ["SELECT"] }] }, 1146, REVOKE],
  ["a locked table", { grants: [{ scope: "app.orders", privileges: ["SELECT"] }] }, 1205, REVOKE],
  ["a missing role", { grants: [], roles: ["typo"] }, 3523, REVOKE],
  ["an unknown global privilege", { grants: [{ scope: "*.*", privileges: ["SELEKT"] }] }, 1149, REVOKE],
  ["a rejected wider grant", { grants: [{ scope: "*.*", privileges: ["SELECT"] }] }, 1149, REVOKE],
  ["a rejected drop", { present: false }, 3628, "ALTER USER IF EXISTS 'api'@'%' ACCOUNT LOCK"],
])("access is withdrawn and sessions are ended despite %s", async (_, edit, errno, expected) => {
  const statements: string[] = [];
  const batch = (all: readonly string[]) => {
    if (/^(GRANT|DROP)/.test(all[0] ?? ""))
      return Promise.reject(Object.assign(new Error("rejected"), { errno, sqlState: "HY000" }));
    statements.push(...all);
    return Promise.resolve([]);
  };
  const failure = await applyPlan(
    { batch, query: () => Promise.resolve([]) },
    { ...planEdit(READ_APP, edit), key: "user" },
    { limitMs: 1, onWithdrawn: () => Promise.resolve(void statements.push("end sessions")) },
  );
  expect(statements).toEqual([expected, "end sessions"]);
  expect(failure).toBeDefined();
});

const WIDE = "172.16.0.0/12";
const DEFINER = { definers: new Map([[`api@${WIDE}`, "1"]]) };
const listAccountChanges = ({ changes }: ReturnType<typeof planEdit>): string[] =>
  changes.map(({ description }) => description).filter((text) => / (created|closed|dropped)$/.test(text));

test.each<[string, string[], RegExp | undefined]>([
  ["172.20.%", ["172.20.0.0/16"], undefined],
  ["172.20.0.0/255.255.0.0", ["172.20.0.0/16"], undefined],
  ["172.20.0.0/16", [], undefined],
  ["10.%", [], undefined],
  ["172.0.0.5/8", [], undefined],
  ["172.2_.%", [], /^Clients of 172.2_.% may be refused, .* CIDR notation/],
])("a definer whose host is replaced by %s is closed", (host, substitutes, problem) => {
  const plan = planEdit({ hosts: [WIDE] }, { hosts: [host] }, DEFINER);
  expect(listAccountChanges(plan)).toEqual([
    ...[host, ...substitutes].map((one) => `'api'@'${one}' created`),
    `'api'@'${WIDE}' closed`,
  ]);
  expect(plan.problem).toEqual(problem && expect.stringMatching(problem));
});

test.each([
  ["172.20.%", /^Clients of 172.20.% may be refused, [^C]* single addresses.$/],
  ["172.20.0.0/16", /^Clients of 172.20.0.0\/16 may be refused/],
  ["172.20.0.1", undefined],
])("a server that prefers the wider CIDR host closes the definer too, and reports on %s", (host, problem) => {
  const plan = planEdit({ hosts: [WIDE] }, { hosts: [host] }, { ...DEFINER, prefersWiderCidr: true });
  expect(listAccountChanges(plan)).toContain(`'api'@'${WIDE}' closed`);
  expect(plan.problem).toEqual(problem && expect.stringMatching(problem));
});

test("the substitute in CIDR notation is dropped together with the closed account", () => {
  const plan = planEdit({ hosts: [WIDE, "172.20.%", "172.20.0.0/16"] }, { hosts: ["172.20.%"] });
  expect(listAccountChanges(plan)).toEqual([`'api'@'${WIDE}' dropped`, "'api'@'172.20.0.0/16' dropped"]);
});

test("a new resource takes over a closed namesake whose privileges its clients would get", () => {
  const namesakes = buildAccounts(READ_APP, { owner: "retail/former", isClosed: true, locked: true });
  const spec = { hosts: ["10.%"], grants: [] };
  const plan = planEdit(spec, spec, { namesakes, definers: new Map([["api@%", "1"]]) });
  expect(plan.changes.map(({ sql }) => sql)).toContain(REVOKE);
  expect(plan.problem).toBeUndefined();
});

const LOCKED = "account options of 'api'@'10.%' updated";
const WITHHELD = [LOCKED, "SELECT on `app`.* revoked from 'api'@'10.%'"];
const NONE = { grants: [] };

test.each<[string, Partial<DesiredUser>, Partial<DesiredUser>, string[], string | undefined]>([
  [
    "has more privileges",
    NONE,
    { hosts: ["%"] },
    [LOCKED],
    "shares its privileges on app.* with the clients of 10.%",
  ],
  ["has fewer privileges", READ_APP, { ...NONE, hosts: ["10.1.%"] }, WITHHELD, "would get the privileges"],
  [
    "has fewer privileges and is locked",
    READ_APP,
    { ...NONE, hosts: ["10.1.%"], locked: true },
    [],
    undefined,
  ],
  ["has fewer privileges and a wider host", READ_APP, { ...NONE, hosts: ["%"] }, [], undefined],
  [
    "is left out of an adoption",
    { ...READ_APP, adopt: true },
    { hosts: ["%"] },
    ["'api'@'%' locked"],
    "left it out",
  ],
  [
    "a tenant asks to adopt",
    { ...READ_APP, adopt: true, isTenant: true },
    { hosts: ["%"] },
    WITHHELD,
    "is locked",
  ],
  ["adds nothing", READ_APP, { hosts: ["%"] }, [], undefined],
  ["has other clients", { ...NONE, adopt: true }, { hosts: ["localhost"] }, [], undefined],
])("denies shared access beside a namesake made with SQL that %s", (...row) => {
  const [, edit, other, changes, problem] = row;
  const namesakes = buildAccounts({ ...READ_APP, ...other }, { owner: undefined });
  const spec = { ...edit, hosts: ["10.%"] };
  const plan = planEdit(spec, spec, { namesakes });
  expect(plan.changes.map(({ description }) => description)).toEqual(changes);
  expect(plan.problem).toEqual(problem && expect.stringContaining(problem));
});

test("a tenant cannot add a host that would refuse the clients of a foreign namesake", () => {
  const namesakes = buildAccounts(READ_APP, { owner: undefined });
  const tenant = { ...NONE, isTenant: true, locked: true } as const;
  const plan = planEdit(
    { ...tenant, hosts: ["192.%"] },
    { ...tenant, hosts: ["192.%", "10.%"] },
    { namesakes },
  );
  expect(plan.changes).toEqual([]);
});
