/** Parses and prints qualified table names, such as shop.orders or `sales.2026`.orders. Pure. */
import { quoteIdentifier } from "./quote";

export interface TableName {
  readonly database: string;
  readonly name: string;
}

const PART = "(`(?:[^`]|``)+`|[^.`]+)";
const QUALIFIED_NAME = new RegExp(`^${PART}\\.${PART}$`);

/** A part that contains a dot or a backtick must be quoted as in SQL. Returns undefined for invalid text. */
export function parseTableName(text: string): TableName | undefined {
  const [, database, name] = QUALIFIED_NAME.exec(text) ?? [];
  return database === undefined || name === undefined
    ? undefined
    : { database: unquote(database), name: unquote(name) };
}

const unquote = (part: string): string =>
  part.startsWith("`") ? part.slice(1, -1).replaceAll("``", "`") : part;

/** Returns text that `parseTableName` accepts. It is not quoted sufficiently for SQL or for a shell. */
export const formatTableName = ({ database, name }: TableName): string =>
  [database, name].map((part) => (/[.`]/.test(part) ? quoteIdentifier(part) : part)).join(".");
