/**
 * Checks option values against the metadata that mysqld itself reports (api/mysql/options.ts). mysqld clamps
 * an out-of-range number and treats an unknown boolean as OFF, with only a line in its log. Other mistakes
 * prevent it from starting. All of them are rejected here.
 */
import { isShare, rendered } from "../../api/plan/effectiveOptions";
import { parseDurationMs } from "../../api/kinds/duration";
import { bareOption, optionInfo, type OptionInfo } from "../../api/mysql/options";
import { advise, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { parseMysqlSize } from "../../api/kinds/quantity";
import { nearestOf } from "../../api/mysql/suggestion";

export interface Written {
  readonly path: Path;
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
export function validateRange(
  { path, key, value, version }: Written,
  memories: readonly number[],
): Problem[] {
  const info = optionInfo(key, version);
  if (info === undefined) return [];
  const wrongs = memories.flatMap((memory) => {
    const text = rendered(key, value, memory);
    const wrong = bareOption(key) === "innodb_flush_method" ? judgeFlush(text) : judge(info, text);
    const got = isShare(value) ? `${String(value).trim()} = ${text}` : text;
    return wrong === undefined ? [] : [{ ...wrong, got }];
  });
  const seconds = secondsIn(key, value);
  const [wrong] = wrongs;
  if (wrong) {
    const remedy = seconds === undefined ? wrong.remedy : `Set ${seconds}.`;
    return [refuse(path, wrong.what, { got: wrong.got, remedy })];
  }
  if (seconds === undefined) return [];
  const taken = parseMysqlSize(String(value)) ?? 0;
  return [
    advise(
      path,
      `config.${key} is in seconds, and MySQL reads ${value} as ${taken} seconds. Set ${seconds}.`,
    ),
  ];
}

/** Converts a duration such as 10m or 7d to seconds. mysqld reads 10m as a size, and rejects 7d. */
function secondsIn(key: string, value: Written["value"]): number | undefined {
  const text = String(value);
  if (!/_(timeout|seconds)$/.test(bareOption(key)) || !/^\d+ ?[smhd]$/.test(text)) return undefined;
  return parseDurationMs(text) / 1_000;
}

/**
 * Rejects, by name or number, the two methods that do not guarantee durable writes (Reference Manual:
 * "internal performance testing").
 */
function judgeFlush(text: string): Wrong | undefined {
  const isUnsafe = /^(littlesync|nosync|2|3)$/i.test(text);
  return isUnsafe ? { what: "can lose commits in a power failure", remedy: "Set O_DIRECT." } : undefined;
}

interface Wrong {
  readonly what: string;
  readonly remedy: string;
}

function judge({ type, range, words = [] }: OptionInfo, text: string): Wrong | undefined {
  if (type === "bool") return judgeSwitch(text);
  if (type === "int" && range) return judgeWhole(range, text);
  if (type === "number" && range) return judgeNumber(range, text);
  if (type === "enum") return judgeWord(words, text);
  if (type === "set") return judgeWords(words, text);
  return undefined;
}

/** These are the only values that get_bool_argument in my_getopt.cc accepts. */
function judgeSwitch(text: string): Wrong | undefined {
  if (/^(on|off|true|false|1|0)$/i.test(text)) return undefined;
  return { what: "must be ON or OFF", remedy: "Set true or false." };
}

type Range = NonNullable<OptionInfo["range"]>;

/** A maximum this large is only the limit of the data type, so messages omit it. */
const ENDLESS = 2n ** 62n;
const FACTORS = "KMGTPE";

function judgeWhole({ least, most }: Range, text: string): Wrong | undefined {
  const [low, high] = [BigInt(least), BigInt(most)];
  const what = high >= ENDLESS ? `must be ${least} or more` : `must be ${least} to ${most}`;
  const match = /^(-?\d+)([KMGTPE])?$/i.exec(text);
  if (match === null) return { what, remedy: "Set a whole number." };
  const power = FACTORS.indexOf((match[2] ?? "").toUpperCase() || "none") + 1;
  const value = BigInt(match[1] ?? 0) * 1024n ** BigInt(power);
  if (value < low) return { what, remedy: `Set ${least} or more.` };
  return value > high ? { what, remedy: `Set ${most} or less.` } : undefined;
}

/** The server reports bounds without their fraction, so 99 may mean 99.999. */
function judgeNumber({ least, most }: Range, text: string): Wrong | undefined {
  const endless = Number(most) >= Number(ENDLESS);
  const what = endless ? `must be ${least} or more` : `must be ${least} to ${most}`;
  const value = Number(text);
  if (text === "" || Number.isNaN(value)) return { what, remedy: "Set a number." };
  if (value < Number(least)) return { what, remedy: `Set ${least} or more.` };
  return value >= Number(most) + 1 ? { what, remedy: `Set ${most} or less.` } : undefined;
}

/** mysqld also accepts the index of an enum value. */
function judgeWord(words: readonly string[], text: string): Wrong | undefined {
  const isNumber = /^\d+$/.test(text) && Number(text) < words.length;
  if (isNumber || words.some((word) => word.toLowerCase() === text.toLowerCase())) return undefined;
  return { what: `must be ${listed(words, " or ")}`, remedy: nearest(words, text) ?? "Choose one of them." };
}

function judgeWords(words: readonly string[], text: string): Wrong | undefined {
  if (text === "" || /^\d+$/.test(text)) return undefined;
  const strange = text
    .split(",")
    .find((part) => !words.some((word) => word.toLowerCase() === part.toLowerCase()));
  if (strange === undefined) return undefined;
  return {
    what: `accepts only ${listed(words, ", ")}`,
    remedy: nearest(words, strange) ?? `Remove ${strange}.`,
  };
}

/** Longer lists are abbreviated. The remedy still suggests the closest value. */
const WORDS_MAX = 12;

function listed(words: readonly string[], glue: string): string {
  const shown = words.slice(0, WORDS_MAX).join(glue);
  return words.length > WORDS_MAX ? `${shown} and ${words.length - WORDS_MAX} more` : shown;
}

function nearest(words: readonly string[], text: string): string | undefined {
  const word = nearestOf(text.toUpperCase(), words);
  return word === undefined ? undefined : `Use ${word}.`;
}
