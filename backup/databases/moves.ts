/** Pure functions that plan the table renames of a database swap. */
import { asideName, type Aside } from "../../api/wire/setAside";
import type { Row } from "../copy/mysqld";
import { listed, named } from "./programs";

export interface Exchange {
  readonly id: string;
  /** The set of databases that becomes live. */
  readonly take: Aside;
}

export const otherOf = (aside: Aside): Aside => (aside === "restored" ? "former" : "restored");

/** Builds a query for the tables of the live databases and of their replacements. */
export const tablesIn = ({ id, take }: Exchange, databases: readonly string[]): string =>
  `SELECT table_schema db, table_name name, table_type type FROM information_schema.tables
   WHERE table_schema IN (${listed([...databases, ...databases.map((name) => asideName(id, take, name))])}) ORDER BY 1, 2`;

export interface Moves {
  readonly locks: readonly string[];
  /** The `a TO b` clauses, in execution order. */
  readonly renames: readonly string[];
}

/** @param rows the result of `buildSwapTablesQuery` */
export function movesOf(rows: readonly Row[], { id, take }: Exchange, databases: readonly string[]): Moves {
  const at = (db: string, name: string): string => `${named(db)}.${named(name)}`;
  const tables = rows.map(({ db, name, type }) => ({
    db: String(db),
    name: String(name),
    isView: type !== "BASE TABLE",
  }));
  const of = (db: string): typeof tables => tables.filter((one) => one.db === db);
  const pairs = databases.map((db) => {
    const source = asideName(id, take, db);
    const coming = new Set(of(source).map(({ name }) => name));
    const own = of(db).filter(({ name, isView }) => !isView || coming.has(name));
    // MySQL cannot move a view to another database, so a view whose name a table needs is only renamed.
    const leaving = own.map(({ name, isView }, n) =>
      isView
        ? { from: at(db, name), to: at(db, `porpoise_${id}_${n}`) }
        : { from: at(db, name), to: at(asideName(id, otherOf(take), db), name) },
    );
    return { leaving, entering: [...coming].map((name) => ({ from: at(source, name), to: at(db, name) })) };
  });
  const all = [...pairs.flatMap(({ leaving }) => leaving), ...pairs.flatMap(({ entering }) => entering)];
  return { locks: all.map(({ from }) => from), renames: all.map(({ from, to }) => `${from} TO ${to}`) };
}
