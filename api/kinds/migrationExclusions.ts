/** The objects that a migration leaves on the source (`replicaOf.exclude`, `bootstrap.clone.exclude`). Pure. */

/** The list in `exclude` that names each kind of object. */
export const EXCLUSION_FIELD = {
  TABLE: "tables",
  VIEW: "views",
  PROCEDURE: "routines",
  FUNCTION: "routines",
  TRIGGER: "triggers",
  EVENT: "events",
} as const;

export type SchemaObjectKind = keyof typeof EXCLUSION_FIELD;
export type ExclusionField = (typeof EXCLUSION_FIELD)[SchemaObjectKind];

/** Each entry is `database.name`, without quotes or wildcards. */
export type MigrationExclusions = { readonly [field in ExclusionField]?: readonly string[] };

export interface ExcludableObject {
  readonly kind: SchemaObjectKind;
  readonly db: string;
  readonly name: string;
  /** The table of a trigger. Excluding a table also excludes its triggers. */
  readonly table?: string;
}

interface ExclusionScope {
  readonly exclude?: MigrationExclusions;
  readonly lowerCaseTableNames?: string;
}

/** Compares names as MySQL does: those of routines and events never depend on letter case. */
export function isExcludedObject(
  { kind, db, name, table }: ExcludableObject,
  scope: ExclusionScope,
): boolean {
  const { exclude, lowerCaseTableNames = "0" } = scope;
  const field = EXCLUSION_FIELD[kind];
  const qualified = `${db}.${name}`;
  const ignoresNameCase = field === "routines" || field === "events";
  const matches = (entry: string): boolean =>
    entry === qualified ||
    (entry.toLowerCase() === qualified.toLowerCase() &&
      (lowerCaseTableNames !== "0" || (ignoresNameCase && entry.startsWith(`${db}.`))));
  if (exclude?.[field]?.some(matches) === true) return true;
  return table !== undefined && isExcludedObject({ kind: "TABLE", db, name: table }, scope);
}

export const listExclusions = (
  exclude: MigrationExclusions = {},
): { readonly field: ExclusionField; readonly entry: string }[] =>
  [...new Set(Object.values(EXCLUSION_FIELD))].flatMap((field) =>
    [...(exclude[field] ?? [])].sort().map((entry) => ({ field, entry })),
  );
