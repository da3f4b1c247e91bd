/**
 * The mysqld options that a manifest may set. Anyone with write access to a store can edit the manifest of an
 * unencrypted backup, and other options would let them load a library or run statements in the restore Job.
 */

/** Options that define the on-disk format. mysqld cannot open the data with different values. */
export type DataFormatOption = "lower_case_table_names" | "innodb_page_size" | "innodb_data_file_path";

/** `ibdata1:12M:autoextend:max:10G` */
const DATA_FILE = /^[^:;]+:\d+[KMG]?(:autoextend(:max:\d+[KMG]?)?)?$/i;

/** Checks that every listed file is inside the data directory. */
const areDataFiles = (value: string): boolean =>
  value
    .split(";")
    .every((file) => DATA_FILE.test(file) && !file.startsWith("/") && !file.split(/[/:]/).includes(".."));

const VALUE_VALIDATORS: Readonly<Record<DataFormatOption, (value: string) => boolean>> = {
  lower_case_table_names: (value) => /^[012]$/.test(value),
  innodb_page_size: (value) => /^(4096|8192|16384|32768|65536)$/.test(value),
  innodb_data_file_path: areDataFiles,
};

/** Describes the first invalid option, or returns undefined if all are valid. */
export function validateManifestOptions(options: Readonly<Record<string, unknown>>): string | undefined {
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(VALUE_VALIDATORS, name))
      return `the mysqld option ${JSON.stringify(name)} is not allowed in a backup`;
    if (typeof value !== "string" || !VALUE_VALIDATORS[name as DataFormatOption](value))
      return `${JSON.stringify(value)} is not a valid value for the mysqld option ${name}`;
  }
  return undefined;
}
