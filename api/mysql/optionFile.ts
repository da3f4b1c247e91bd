/**
 * Parses option files (my.cnf) by the rules of MySQL's own reader (my_default.cc), and reports the lines that
 * have no effect. Pure.
 */
import { canonicaliseOptionName, findMysqlOptionInfo } from "./options";

export interface OptionFileEntry {
  /** Line numbers start at 1. */
  readonly line: number;
  /** The canonical option name. */
  readonly name: string;
  /** A boolean if the option is a flag written without a value. */
  readonly value: string | boolean;
}

export interface IgnoredOptionLine {
  readonly line: number;
  /** The option name as written. */
  readonly name: string;
  readonly reason: string;
}

export interface ParsedOptionFile {
  /** The options in file order. If an option is repeated, the last one wins. */
  readonly options: readonly OptionFileEntry[];
  readonly ignoredLines: readonly IgnoredOptionLine[];
  /** Groups with options for other programs or versions, such as "client" or "mysqld-8.0". */
  readonly otherGroups: readonly string[];
}

/** @param series the server's series, such as 9.7 */
export function parseOptionFile(text: string, series: string): ParsedOptionFile {
  const lines = text.split(/\r\n|\n|\r/).map((line) => line.trim());
  // A file without any group header can only be meant for the server.
  let group = lines.some((line) => line.startsWith("[")) ? undefined : "mysqld";
  const serverGroups = ["mysqld", "server", `mysqld-${series}`];
  const options: OptionFileEntry[] = [];
  const ignored: IgnoredOptionLine[] = [];
  const others = new Set<string>();
  for (const [i, content] of lines.entries()) {
    const line = i + 1;
    if (content === "" || /^[#;]/.test(content)) continue;
    const next = /^\[([^\]]*)\]/.exec(content)?.[1];
    if (next !== undefined) group = next.trim().toLowerCase();
    else if (group !== undefined && !serverGroups.includes(group) && !/^[[!]/.test(content))
      others.add(group);
    else {
      const option = readLine(content, group);
      if (typeof option === "string") ignored.push({ line, name: extractName(content), reason: option });
      else options.push({ line, ...option });
    }
  }
  return { options, ignoredLines: ignored, otherGroups: [...others] };
}

/** Returns the option, or the reason why the line is ignored. */
function readLine(content: string, group: string | undefined): Option | string {
  if (content.startsWith("[")) return 'is missing the closing "]"';
  if (content.startsWith("!")) return "included files are not read: list them in configFrom";
  if (group === undefined) return "appears before any group: add [mysqld] above it";
  return parseOption(stripComment(content));
}

type Option = Omit<OptionFileEntry, "line">;

const extractName = (text: string): string => (text.split("=")[0] ?? "").trim();

/** A comment starts at the first "#" outside quotes. */
function stripComment(text: string): string {
  let quote = "";
  for (let i = 0; i < text.length; i += 1) {
    const char = text.charAt(i);
    if (quote !== "" && char === "\\") i += 1;
    else if (quote === "" && char === "#") return text.slice(0, i).trim();
    else if (char === quote) quote = "";
    else if (quote === "" && /["']/.test(char)) quote = char;
  }
  return text.trim();
}

function parseOption(text: string): Option | string {
  const at = text.indexOf("=");
  const name = canonicaliseOptionName(at < 0 ? text : text.slice(0, at));
  if (/\s/.test(name)) return 'has no "=" after its name';
  return at < 0 ? parseValuelessOption(name) : { name, value: unquote(text.slice(at + 1).trim()) };
}

/**
 * A bare name enables a boolean option. Prefixes such as `skip_` select the value (Program Option Modifiers).
 */
function parseValuelessOption(name: string): Option | string {
  const info = findMysqlOptionInfo(name);
  // Unknown options are reported later, by validation.
  if (info?.type === "bool") return { name, value: true };
  const [, modifier, rest = ""] = /^(skip|disable|enable)_(.+)$/.exec(name) ?? [];
  if (findMysqlOptionInfo(rest)?.type === "bool") return { name: rest, value: modifier === "enable" };
  return info === undefined ? { name, value: true } : "has no value";
}

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", t: "\t", r: "\r", b: "\b", s: " ", "\\": "\\" };

function unquote(value: string): string {
  const [, , inner = value] = /^(["'])(.*)\1$/s.exec(value) ?? [];
  return inner.replace(/\\([ntrbs\\"'])/g, (_, char: string) => ESCAPES[char] ?? char);
}
