/** Describes a `[mysqld]` option and its value on a cluster. */
import { memoryBytes, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { enforcedValue } from "../../../api/mysql/enforcedOptions";
import {
  bareOption,
  canonicalOption,
  optionInfo,
  OPTIONS_VERSION,
  optionsVersion,
  type OptionInfo,
} from "../../../api/mysql/options";
import { reservation } from "../../../api/mysql/reserved";
import { suggestion } from "../../../api/mysql/suggestion";
import { isDynamic, rendered } from "../../../api/plan/effectiveOptions";
import { EXIT, Failure } from "../frame/failure";
import { table, UNKNOWN } from "../frame/output";
import { MEANINGS } from "./meanings";

export interface Explained {
  readonly option: string;
  readonly meaning?: string;
  readonly mysql: string;
  readonly values: string;
  readonly change: "online" | "restart";
  /** The reason why the option is not allowed in spec.config. */
  readonly refused?: string;
  readonly cluster?: OnCluster;
}

export interface OnCluster {
  readonly name: string;
  /** The effective value. Undefined means the MySQL default. */
  readonly value?: string;
  /** The value in spec.config. */
  readonly written?: string;
  /** The reason why the effective value differs from spec.config. */
  readonly why?: string;
}

/** @throws CliError with a suggestion if the option does not exist */
export function explained(word: string, cluster: MySQLCluster | undefined): Explained {
  const option = bareOption(word);
  const version = cluster?.status?.version ?? cluster?.spec.version ?? OPTIONS_VERSION;
  const info = optionInfo(option, version);
  const refused = reservation(option);
  if (!info && refused === undefined)
    throw new Failure(
      `MySQL ${optionsVersion(version)} has no option ${option}. ${suggestion(option)}`,
      EXIT.absent,
    );
  return {
    option,
    meaning: MEANINGS[option],
    mysql: optionsVersion(version),
    values: info ? valuesOf(info) : UNKNOWN,
    change: isDynamic(option) ? "online" : "restart",
    refused,
    ...(cluster && { cluster: onCluster(option, cluster) }),
  };
}

const NAMES: Readonly<Record<OptionInfo["type"], string>> = {
  bool: "ON or OFF",
  int: "integer",
  number: "number",
  enum: "one of",
  set: "any of",
  text: "string",
};

function valuesOf({ type, range, words }: OptionInfo): string {
  const among = words === undefined ? "" : ` ${words.join(", ")}`;
  return `${NAMES[type]}${among}${range === undefined ? "" : `, ${range.least} to ${range.most}`}`;
}

function onCluster(option: string, cluster: MySQLCluster): OnCluster {
  const { metadata, spec, status } = cluster;
  const [, own] = Object.entries(spec.config ?? {}).find(([name]) => bareOption(name) === option) ?? [];
  const value = status?.effective?.[option] ?? status?.effective?.[canonicalOption(`loose_${option}`)];
  const held =
    own === undefined ? undefined : enforcedValue(option, rendered(option, own, memoryBytes(cluster)));
  return {
    name: `${metadata.namespace}/${metadata.name}`,
    value: held?.value ?? value,
    ...(own !== undefined && { written: String(own) }),
    ...(held && { why: held.why }),
  };
}

export function linesOf(about: Explained, answer: readonly string[]): string[] {
  const { option, meaning, mysql, values, change, refused, cluster } = about;
  const rows: readonly (readonly [string, string])[] = [
    ["Option", `${option} (MySQL ${mysql})`],
    ["Description", meaning ?? "see the MySQL reference manual"],
    ["Values", values],
    [
      "Change",
      change === "online"
        ? "applied online, without a restart"
        : "requires a rolling restart, with the primary last",
    ],
    ["In spec.config", refused === undefined ? "allowed" : `not allowed: the option ${refused}`],
    ...(cluster ? [[cluster.name, hasNow(cluster)] as const] : []),
  ];
  return [...table(rows), ...answer];
}

function hasNow({ value, written, why }: OnCluster): string {
  if (value === undefined) return written === undefined ? "MySQL default" : `${written} (not applied yet)`;
  if (why !== undefined) return `${value} instead of ${written ?? ""}: ${why}`;
  if (written === undefined) return `${value} (Porpoise default)`;
  return `${value} (from spec.config${written === value ? "" : `: ${written}`})`;
}
