/** Lists the stored objects that keep a closed account in MySQL, and those that their definer can no longer run. */
import { createHash } from "node:crypto";
import { buildDefinedObjectsSql } from "../../../api/mysql/definers";
import { quoteAccount, quoteString } from "../../../api/mysql/quote";
import { foldNameCase } from "../../../api/mysql/scopes";
import { MAX_REPORTED_ITEMS, type DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { MysqlSession } from "../../mysqld/connections/session";
import type { DefinerAccount } from "./resourcePlan";
import { selectExistingTables } from "./failures";
import { buildSelectGrantTablesSql, parseGrantTableRows, type ExistingMysqlAccount } from "./mysqlAccounts";
import { hasPrivilege, listNeededPrivileges, type DefinedObject } from "./objectPrivileges";

const QUERY_TIMEOUT_MS = 30_000;
/** The bodies of one batch must fit into the agent's memory, and must not stall its event loop. */
const BODY_BATCH_SIZE = 10;
const MAX_BODY_LENGTH = 32_768;

type Session = Pick<MysqlSession, "query" | "batch">;
export type DefinerFindings = Pick<DeclaredObjectState, "keptDefiners" | "brokenObjects">;

interface InspectedDefiner {
  readonly digest: string;
  readonly firstObjects: readonly DefinedObject[];
  readonly broken: readonly BrokenObject[];
}

interface BrokenObject {
  readonly object: DefinedObject;
  readonly needs: string;
}

/** Reads an account's objects again only if they or its privileges have changed, or if they were broken. */
export class DefinedObjectInspector {
  private inspected = new Map<string, InspectedDefiner>();

  /** Returns the findings by the key of each user. @throws the server's error */
  async inspect(
    session: Session,
    users: readonly { readonly key: string; readonly definers?: readonly DefinerAccount[] }[],
    { foldsNames, isWanted }: { readonly foldsNames: boolean; readonly isWanted: () => boolean },
  ): Promise<ReadonlyMap<string, DefinerFindings>> {
    const findings = new Map<string, DefinerFindings>();
    const seen = new Set<string>();
    for (const { key, definers = [] } of users) {
      const [kept, broken]: [string[], string[]] = [[], []];
      for (const definer of definers) {
        if (!isWanted()) return findings;
        const name = `${definer.account.user}@${definer.account.host}`;
        const found = await inspectDefiner(session, definer, {
          foldsNames,
          before: this.inspected.get(name),
        });
        this.inspected.set(name, found);
        seen.add(name);
        if (definer.isKept) kept.push(...found.firstObjects.map((one) => `${describeObject(one)} (${name})`));
        broken.push(...found.broken.map(({ object, needs }) => `${describeObject(object)} (needs ${needs})`));
      }
      findings.set(key, {
        ...(kept.length > 0 && { keptDefiners: kept }),
        ...(broken.length > 0 && { brokenObjects: broken }),
      });
    }
    this.inspected = new Map([...this.inspected].filter(([name]) => seen.has(name)));
    return findings;
  }
}

const describeObject = ({ type, database, name }: DefinedObject): string =>
  `${type.toLowerCase()} ${database}.${name}`;

async function inspectDefiner(
  session: Session,
  { account, objectsDigest }: DefinerAccount,
  { foldsNames, before }: { readonly foldsNames: boolean; readonly before: InspectedDefiner | undefined },
): Promise<InspectedDefiner> {
  const accounts = await addRoles(session, [account]);
  const grants = accounts.map(({ privileges, routines }) => [
    [...privileges].map(([scope, names]) => [scope, [...names]]),
    routines.map(({ scope, privileges: names }) => [scope, [...names]]),
  ]);
  const digest = createHash("sha1")
    .update(JSON.stringify([objectsDigest, grants]))
    .digest("base64");
  const isSame = before?.digest === digest;
  const objects = isSame ? before.broken.map(({ object }) => object) : await readObjects(session, account);
  const broken: BrokenObject[] = [];
  for (let from = 0; from < objects.length && broken.length < MAX_REPORTED_ITEMS; from += BODY_BATCH_SIZE)
    broken.push(
      ...(await findBroken(session, objects.slice(from, from + BODY_BATCH_SIZE), { accounts, foldsNames })),
    );
  return {
    digest,
    broken,
    firstObjects: isSame ? before.firstObjects : objects.slice(0, MAX_REPORTED_ITEMS),
  };
}

/** Adds the roles of the accounts, and the roles of those. */
async function addRoles(
  session: Session,
  accounts: readonly ExistingMysqlAccount[],
): Promise<readonly ExistingMysqlAccount[]> {
  const known = new Set(accounts.map(({ user, host }) => quoteAccount(user, host)));
  const missing = accounts.flatMap(({ roles }) => [...roles].filter((role) => !known.has(role)));
  if (missing.length === 0) return accounts;
  const isMissing = missing.map((role) => `(${role.replace("'@'", "', '")})`).join(", ");
  const names = await session.query(
    `SELECT user user FROM mysql.user WHERE (user, host) IN (${isMissing})`,
    QUERY_TIMEOUT_MS,
  );
  if (names.length === 0) return accounts;
  const statements = buildSelectGrantTablesSql(names.map(({ user }) => String(user)));
  const found = parseGrantTableRows(await session.batch(statements, QUERY_TIMEOUT_MS));
  const roles = [...new Set(missing)].flatMap((role) => found.get(role) ?? []);
  return roles.length === 0 ? accounts : addRoles(session, [...accounts, ...roles]);
}

async function readObjects(session: Session, { user, host }: ExistingMysqlAccount): Promise<DefinedObject[]> {
  const rows = await session.query(
    `SELECT type, db, name, tab, security FROM (${buildDefinedObjectsSql([user])}) objects WHERE definer = ${quoteString(`${user}@${host}`)} ORDER BY db, name, type`,
    QUERY_TIMEOUT_MS,
  );
  return rows.map(({ type, db, name, tab, security }) => ({
    type: String(type),
    database: String(db),
    name: String(name),
    table: String(tab),
    runsAsDefiner: security === "DEFINER",
  }));
}

/** The view of information_schema for each type, the prefix of its name columns, and the column with the body. */
const BODY_COLUMNS: Readonly<Record<string, readonly [string, string, string]>> = {
  VIEW: ["views", "table", "view_definition"],
  TRIGGER: ["triggers", "trigger", "action_statement"],
  EVENT: ["events", "event", "event_definition"],
};

function buildSelectBodySql({ type, database, name }: DefinedObject): string {
  const [view, prefix, column] = BODY_COLUMNS[type] ?? ["routines", "routine", "routine_definition"];
  const ofType = view === "routines" ? ` AND routine_type = ${quoteString(type)}` : "";
  return `SELECT LEFT(${column}, ${MAX_BODY_LENGTH}) body FROM information_schema.${view} WHERE ${prefix}_schema = ${quoteString(database)} AND ${prefix}_name = ${quoteString(name)}${ofType}`;
}

async function findBroken(
  session: Session,
  objects: readonly DefinedObject[],
  {
    accounts,
    foldsNames,
  }: { readonly accounts: readonly ExistingMysqlAccount[]; readonly foldsNames: boolean },
): Promise<BrokenObject[]> {
  const bodies = await session.batch(objects.map(buildSelectBodySql), QUERY_TIMEOUT_MS);
  const fold = (name: string): string => (foldsNames ? foldNameCase(name) : name);
  const lacking = objects.flatMap((object, at) =>
    listNeededPrivileges(object, String(bodies[at]?.[0]?.["body"] ?? ""))
      .map((needed) => ({ ...needed, database: fold(needed.database), table: fold(needed.table), object }))
      .filter((needed) => !hasPrivilege(accounts, needed)),
  );
  const tables = new Set(
    await selectExistingTables(
      session,
      lacking.filter(({ isGuess }) => isGuess),
    ),
  );
  return objects.flatMap((object) => {
    const first = lacking.find((one) => one.object === object && (!one.isGuess || tables.has(one)));
    return first ? [{ object, needs: `${first.privilege} on ${first.database}.${first.table}` }] : [];
  });
}
