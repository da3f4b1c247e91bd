/**
 * Checks option values against the metadata that mysqld itself reports (api/mysql/options.ts). mysqld clamps
 * an out-of-range number and treats an unknown boolean as OFF, with only a line in its log. Other mistakes
 * prevent it from starting. All of them are rejected here.
 */
import { isMemoryPercentage, renderOptionValue } from "../../api/plan/effectiveOptions";
import { parseDurationMs } from "../../api/kinds/duration";
import { toBareOptionName, findMysqlOptionInfo, type MysqlOptionInfo } from "../../api/mysql/options";
import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { parseMysqlSize } from "../../api/kinds/quantity";
import { findClosestSpelling } from "../../api/mysql/suggestion";

export interface OptionValueInput {
  readonly path: FieldPath;
  readonly key: string;
  /** Contains no line breaks. */
  readonly value: string | number | boolean;
  /** The MySQL version. Defaults to the newest. */
  readonly version?: string | number;
}

/**
 * Returns at most one problem. `memories` lists each group's container memory in bytes, to resolve
 * percentages.
 */
export function validateOptionValue(
  { path, key, value, version }: OptionValueInput,
  memories: readonly number[],
): ValidationProblem[] {
  const info = findMysqlOptionInfo(key, version);
  if (info === undefined) return [];
  const violations = memories.flatMap((memory) => {
    const text = renderOptionValue(key, value, memory);
    const violation =
      toBareOptionName(key) === "innodb_flush_method" ? checkFlushMethod(text) : checkValue(info, text);
    const got = isMemoryPercentage(value) ? `${String(value).trim()} = ${text}` : text;
    return violation === undefined ? [] : [{ ...violation, got }];
  });
  const seconds = parseIntendedSeconds(key, value);
  const [violation] = violations;
  if (violation) {
    const unit = /^clone_max_\w+_bandwidth$/.test(toBareOptionName(key)) ? "The unit is MiB/s. " : "";
    const remedy = seconds === undefined ? unit + violation.remedy : `Set ${seconds}.`;
    return [rejectField(path, violation.problem, { got: violation.got, remedy })];
  }
  if (seconds === undefined) return [];
  const taken = parseMysqlSize(String(value)) ?? 0;
  return [
    createAdvice(
      path,
      `config.${key} is in seconds, and MySQL reads ${value} as ${taken} seconds. Set ${seconds}.`,
    ),
  ];
}

/** Converts a duration such as 10m or 7d to seconds. mysqld reads 10m as a size, and rejects 7d. */
function parseIntendedSeconds(key: string, value: OptionValueInput["value"]): number | undefined {
  const text = String(value);
  if (!/_(timeout|seconds)$/.test(toBareOptionName(key)) || !/^\d+ ?[smhd]$/.test(text)) return undefined;
  return parseDurationMs(text) / 1_000;
}

/**
 * Rejects, by name or number, the two methods that do not guarantee durable writes (Reference Manual:
 * "internal performance testing").
 */
function checkFlushMethod(text: string): Violation | undefined {
  const isUnsafe = /^(littlesync|nosync|2|3)$/i.test(text);
  return isUnsafe ? { problem: "can lose commits in a power failure", remedy: "Set O_DIRECT." } : undefined;
}

interface Violation {
  readonly problem: string;
  readonly remedy: string;
}

function checkValue(
  { type, range, allowedValues = [] }: MysqlOptionInfo,
  text: string,
): Violation | undefined {
  if (type === "bool") return checkBoolean(text);
  if (type === "int" && range) return checkInteger(range, text);
  if (type === "number" && range) return checkDecimal(range, text);
  if (type === "enum") return checkEnum(allowedValues, text);
  if (type === "set") return checkSet(allowedValues, text);
  return undefined;
}

/** These are the only values that get_bool_argument in my_getopt.cc accepts. */
function checkBoolean(text: string): Violation | undefined {
  if (/^(on|off|true|false|1|0)$/i.test(text)) return undefined;
  return { problem: "must be ON or OFF", remedy: "Set true or false." };
}

type Range = NonNullable<MysqlOptionInfo["range"]>;

/** A maximum this large is only the limit of the data type, so messages omit it. */
const UNBOUNDED = 2n ** 62n;
const SIZE_SUFFIXES = "KMGTPE";

function checkInteger({ min, max }: Range, text: string): Violation | undefined {
  const [low, high] = [BigInt(min), BigInt(max)];
  const problem = high >= UNBOUNDED ? `must be ${min} or more` : `must be ${min} to ${max}`;
  const match = /^(-?\d+)([KMGTPE])?$/i.exec(text);
  if (match === null) return { problem, remedy: "Set a whole number." };
  const power = SIZE_SUFFIXES.indexOf((match[2] ?? "").toUpperCase() || "none") + 1;
  const value = BigInt(match[1] ?? 0) * 1024n ** BigInt(power);
  if (value < low) return { problem, remedy: `Set ${min} or more.` };
  return value > high ? { problem, remedy: `Set ${max} or less.` } : undefined;
}

/** The server reports bounds without their fraction, so 99 may mean 99.999. */
function checkDecimal({ min, max }: Range, text: string): Violation | undefined {
  const endless = Number(max) >= Number(UNBOUNDED);
  const problem = endless ? `must be ${min} or more` : `must be ${min} to ${max}`;
  const value = Number(text);
  if (text === "" || Number.isNaN(value)) return { problem, remedy: "Set a number." };
  if (value < Number(min)) return { problem, remedy: `Set ${min} or more.` };
  return value >= Number(max) + 1 ? { problem, remedy: `Set ${max} or less.` } : undefined;
}

/** mysqld also accepts the index of an enum value. */
function checkEnum(allowedValues: readonly string[], text: string): Violation | undefined {
  const isNumber = /^\d+$/.test(text) && Number(text) < allowedValues.length;
  if (isNumber || allowedValues.some((word) => word.toLowerCase() === text.toLowerCase())) return undefined;
  return {
    problem: `must be ${formatAllowedValues(allowedValues, " or ")}`,
    remedy: suggestClosest(allowedValues, text) ?? "Choose one of them.",
  };
}

function checkSet(allowedValues: readonly string[], text: string): Violation | undefined {
  if (text === "" || /^\d+$/.test(text)) return undefined;
  const unknownValue = text
    .split(",")
    .find((part) => !allowedValues.some((word) => word.toLowerCase() === part.toLowerCase()));
  if (unknownValue === undefined) return undefined;
  return {
    problem: `accepts only ${formatAllowedValues(allowedValues, ", ")}`,
    remedy: /^\s|\s$/.test(unknownValue)
      ? "Remove the spaces."
      : (suggestClosest(allowedValues, unknownValue) ?? `Remove ${unknownValue}.`),
  };
}

/** Longer lists are abbreviated. The remedy still suggests the closest value. */
const MAX_LISTED_VALUES = 12;

function formatAllowedValues(allowedValues: readonly string[], separator: string): string {
  const shown = allowedValues.slice(0, MAX_LISTED_VALUES).join(separator);
  return allowedValues.length > MAX_LISTED_VALUES
    ? `${shown} and ${allowedValues.length - MAX_LISTED_VALUES} more`
    : shown;
}

function suggestClosest(allowedValues: readonly string[], text: string): string | undefined {
  const word = findClosestSpelling(text.toUpperCase(), allowedValues);
  return word === undefined ? undefined : `Use ${word}.`;
}
