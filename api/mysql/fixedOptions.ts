/**
 * Options that are fixed when the data directory is initialised, with MySQL's defaults. mysqld does not start
 * with a different value (error 11087 for lower_case_table_names).
 */
import { parseMysqlSize } from "../kinds/quantity";

export const INIT_ONLY_OPTIONS = { lower_case_table_names: "0", innodb_page_size: "16384" } as const;

/** Converts a size such as 16k to 16384. */
export const normaliseInitOnlyValue = (value: unknown): string =>
  String(parseMysqlSize(String(value)) ?? Number(value));
