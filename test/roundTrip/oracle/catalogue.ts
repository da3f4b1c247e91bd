/** The views of information_schema from which the oracle reads definitions. Pure. */
import type { FactKind } from "./facts";

export interface CatalogueQuery {
  readonly view: string;
  readonly kind: FactKind;
  /** The columns that hold the database, the object's name and the name of the part. */
  readonly key: readonly string[];
  /** Statistics and times of creation. Every other column is compared, including those of future versions. */
  readonly ignored?: RegExp;
}

const TABLE = ["TABLE_SCHEMA", "TABLE_NAME"];
const STATISTICS = /^(TABLE_ROWS|\w+_LENGTH|DATA_FREE|\w+_TIME|AUTO_INCREMENT)$/;
const TIMES = /^(CREATED|LAST_ALTERED|ORIGINATOR)$/;

export const CATALOGUE_QUERIES: readonly CatalogueQuery[] = [
  { view: "SCHEMATA", kind: "definition", key: ["SCHEMA_NAME"], ignored: /^DEFAULT_ENCRYPTION$/ },
  { view: "TABLES", kind: "definition", key: TABLE, ignored: STATISTICS },
  { view: "COLUMNS", kind: "definition", key: [...TABLE, "COLUMN_NAME"], ignored: /^PRIVILEGES$/ },
  {
    view: "STATISTICS",
    kind: "definition",
    key: [...TABLE, "INDEX_NAME", "SEQ_IN_INDEX"],
    ignored: /^CARDINALITY$/,
  },
  { view: "PARTITIONS", kind: "definition", key: [...TABLE, "PARTITION_NAME"], ignored: STATISTICS },
  {
    view: "CHECK_CONSTRAINTS NATURAL JOIN TABLE_CONSTRAINTS",
    kind: "definition",
    key: [...TABLE, "CONSTRAINT_NAME"],
  },
  {
    view: "REFERENTIAL_CONSTRAINTS NATURAL JOIN KEY_COLUMN_USAGE",
    kind: "foreign key",
    key: [...TABLE, "CONSTRAINT_NAME", "COLUMN_NAME"],
  },
  { view: "VIEWS", kind: "definition", key: TABLE },
  { view: "ROUTINES", kind: "definition", key: ["ROUTINE_SCHEMA", "ROUTINE_NAME"], ignored: TIMES },
  {
    view: "TRIGGERS",
    kind: "trigger",
    key: ["TRIGGER_SCHEMA", "EVENT_OBJECT_TABLE", "TRIGGER_NAME"],
    ignored: TIMES,
  },
  { view: "EVENTS", kind: "definition", key: ["EVENT_SCHEMA", "EVENT_NAME"], ignored: TIMES },
];

/** Columns that are facts of their own, so that a report about one excuses nothing else. */
export const SEPARATE_COLUMNS: Readonly<Record<string, FactKind>> = {
  DEFINER: "definer",
  STATUS: "event status",
};
