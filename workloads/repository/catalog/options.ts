/**
 * The mysqld options that a manifest may set. Anyone with write access to a store can edit the manifest of an
 * unencrypted backup, and other options would let them load a library or run statements in the restore Job.
 */
import { DATA_FORMAT_DEFAULTS, selectDataOptions, type DataOptions } from "../../../api/mysql/dataOptions";
import type { BackupManifest } from "../../../api/wire/backups";
import { isJsonObject } from "../../../utils/isJsonObject";

type DataFormatOption = keyof typeof DATA_FORMAT_DEFAULTS;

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

export const isOptionalDataOptions = (value: unknown): boolean =>
  value === undefined ||
  (isJsonObject(value) && Object.values(value).every((one) => typeof one === "string"));

/**
 * Returns the options under which a backup's data was written. Other recorded names are ignored, because a later
 * release may record more.
 * @param assumed the target cluster's options, which stand in if the backup has no record
 */
export function getBackupDataOptions(
  { options, dataOptions }: Pick<BackupManifest, "options" | "dataOptions">,
  assumed: DataOptions = {},
): DataOptions {
  const recorded = Object.entries(selectDataOptions(dataOptions ?? assumed));
  return { ...Object.fromEntries(recorded.filter(([name]) => !(name in DATA_FORMAT_DEFAULTS))), ...options };
}
