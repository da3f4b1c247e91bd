import type { MysqlOptionValue } from "../../../api/kinds/mysqlcluster";

/** Converts user input to a boolean, number or string, as YAML would. */
export function parseOptionInput(value: string): MysqlOptionValue {
  if (value === "true" || value === "false") return value === "true";
  return /^-?\d+(\.\d+)?$/.test(value) ? Number(value) : value;
}
