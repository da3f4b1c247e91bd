import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { formatTableName } from "../../api/mysql/tableName";

interface RestoreChange {
  readonly next: MySQLRestore;
}

export function validateTableNames({ next }: RestoreChange): ValidationProblem[] {
  const { tables = [], into } = next.spec;
  return [
    ...tables.flatMap(({ database, name }, i) => [
      ...validateDatabaseName(["spec", "tables", i, "database"], database),
      ...validateIdentifier(["spec", "tables", i, "name"], name),
    ]),
    ...(into === undefined ? [] : validateDatabaseName(["spec", "into"], into)),
  ];
}

const validateDatabaseName = (path: FieldPath, got: string): ValidationProblem[] =>
  isReservedDatabase(got)
    ? [rejectField(path, "is reserved", { got, remedy: "Name an application database." })]
    : validateIdentifier(path, got);

function validateIdentifier(path: FieldPath, got: string): ValidationProblem[] {
  if (!got.includes("\0") && !/[\u{10000}-\u{10ffff}]|[ \t\n\r]$/u.test(got)) return [];
  const remedy = "Remove trailing spaces, NUL characters and four-byte characters such as emoji.";
  return [rejectField(path, "is not a valid MySQL name", { got: JSON.stringify(got), remedy })];
}

/** The copies keep their names, so the names must be distinct and the database must be another one. */
export function validateTableCopies({ next }: RestoreChange): ValidationProblem[] {
  const { tables = [], into } = next.spec;
  if (into === undefined) return [];
  const own = tables.find(({ database }) => database === into);
  if (own)
    return [
      rejectField(["spec", "into"], `must differ from the database of table ${formatTableName(own)}`, {
        got: into,
        remedy: "Choose another database, or remove into to restore the table in place.",
      }),
    ];
  return tables.flatMap((table, i) => {
    const earlier = tables.slice(0, i).find(({ name }) => name === table.name);
    if (!earlier) return [];
    return [
      rejectField(
        ["spec", "tables", i],
        `would have the same name in ${into} as ${formatTableName(earlier)}`,
        {
          got: formatTableName(table),
          remedy: "Restore the two tables separately, into different databases.",
        },
      ),
    ];
  });
}
