/** Expands presets and combines grants into privileges as MySQL stores them. */
import type { Preset, WantedGrant } from "../wire/users";
import { everywhere, settled } from "../mysql/everywhere";
import { needsNames, type Privileges } from "../mysql/overlaps";
import { ROOT_DYNAMIC, ROOT_PRIVILEGES } from "../mysql/ownData";
import { DATABASE_LEVEL, GRANT_OPTION, list, STATIC, TABLE_LEVEL } from "../mysql/privilegeNames";
import { contains, scopeOf, SERVER, type Scope } from "../mysql/scopes";

export interface Granted {
  readonly privileges: Privileges;
  /** Dynamic privileges, which are always global. The value is true for WITH GRANT OPTION. */
  readonly dynamic: ReadonlyMap<string, boolean>;
}

/** Properties of the server and the account that determine the scope at which privileges are granted. */
export interface Setting {
  /** MySQL treats wildcards in database names literally (partial_revokes). */
  readonly literal?: boolean;
  /** The existing databases. Needed only if `haveOverlappingGrantPatterns` is true. */
  readonly databases?: readonly string[];
  /** The account is a role or has roles. */
  readonly withRoles?: boolean;
}

export function grantedBy(
  grants: readonly WantedGrant[],
  { literal = false, databases = [], withRoles = false }: Setting = {},
): Granted {
  const written = asWritten(grants, literal);
  if (literal) return written;
  return { ...written, privileges: settled(written, { databases, withRoles }) };
}

/** Returns true if the scopes that these grants need depend on which databases exist. */
export const areCrossing = (grants: readonly WantedGrant[]): boolean =>
  grants.length > 1 && needsNames(everywhere(asWritten(grants, false)));

export interface Lost {
  /** The scope as users write it, for example shop.*. */
  readonly place: string;
  readonly names: readonly string[];
}

/** Returns the privileges that an account loses when its grants are replaced. */
export function lostBy(before: readonly WantedGrant[], after: readonly WantedGrant[]): Lost[] {
  const [had, has] = [asWritten(before, false), asWritten(after, false)];
  const lost = [...had.privileges].map(([place, names]) => {
    const left = [...has.privileges].filter(([other]) => contains(other, place));
    return { place, names: [...names].filter((name) => !left.some(([, own]) => own.has(name))) };
  });
  const dynamic = [...had.dynamic.keys()].filter((name) => !has.dynamic.has(name));
  return [...lost, { place: SERVER, names: dynamic }]
    .filter(({ names }) => names.length > 0)
    .map(({ place, names }) => ({ place: place.replace(/`|\\(?=_)/g, ""), names }));
}

function asWritten(grants: readonly WantedGrant[], literal: boolean): Granted {
  const privileges = new Map<string, Set<string>>();
  const dynamic = new Map<string, boolean>();
  for (const { scope, names, grantOption } of grants.flatMap(expanded)) {
    const place = scopeOf(scope, literal);
    const own = privileges.get(place.text) ?? new Set<string>();
    for (const name of names.flatMap((one) => canonical(one, place)))
      if (STATIC.has(name)) own.add(name);
      else dynamic.set(name, grantOption || (dynamic.get(name) ?? false));
    if (grantOption) own.add(GRANT_OPTION);
    if (own.size > 0) privileges.set(place.text, own);
  }
  return { privileges, dynamic };
}

interface Expanded {
  readonly scope: string;
  readonly names: readonly string[];
  readonly grantOption: boolean;
}

function expanded({ scope, privileges = [], preset, grantOption = false }: WantedGrant): Expanded[] {
  if (preset === undefined) return [{ scope, names: privileges, grantOption }];
  const isTable = scope !== SERVER && !scope.endsWith(".*");
  return PRESETS[preset](isTable).map(([where, names]) => ({ scope: where ?? scope, names, grantOption }));
}

/** Each preset yields pairs of scope and privileges. An undefined scope means the grant's own. */
const PRESETS: Readonly<
  Record<Preset, (isTable: boolean) => readonly (readonly [string | undefined, readonly string[]])[]>
> = {
  readOnly: () => [[undefined, list("SELECT, SHOW VIEW")]],
  readWrite: (isTable) => [
    [
      undefined,
      [
        ...list("SELECT, INSERT, UPDATE, DELETE, SHOW VIEW"),
        ...(isTable ? [] : list("EXECUTE, CREATE TEMPORARY TABLES, LOCK TABLES")),
      ],
    ],
  ],
  owner: (isTable) => [[undefined, isTable ? TABLE_LEVEL : DATABASE_LEVEL]],
  // Exporters read server state and need no access to application data.
  monitor: () => [
    [SERVER, list("PROCESS, REPLICATION CLIENT, SHOW DATABASES")],
    ["performance_schema.*", ["SELECT"]],
    ["sys.*", list("SELECT, EXECUTE")],
  ],
  // This grants FLUSH_TABLES instead of RELOAD, which would also allow deleting the binary logs.
  cdc: () => [
    [
      SERVER,
      list("SELECT, SHOW DATABASES, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT, FLUSH_TABLES"),
    ],
  ],
  admin: () => [[SERVER, [...list(ROOT_PRIVILEGES), ...list(ROOT_DYNAMIC)]]],
};

/** Converts spellings such as CREATE_VIEW and backup_admin to the names that MySQL lists. */
function canonical(name: string, { level }: Scope): readonly string[] {
  const words = name
    .trim()
    .toUpperCase()
    .replace(/[\s_]+/g, " ");
  if (words === "USAGE") return [];
  if (words === "ALL" || words === "ALL PRIVILEGES") return level === "table" ? TABLE_LEVEL : DATABASE_LEVEL;
  return [STATIC.has(words) ? words : words.replaceAll(" ", "_")];
}
