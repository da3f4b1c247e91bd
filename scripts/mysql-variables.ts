/**
 * Queries a real mysqld for its options and writes api/generated/variables-<series>.json. Run it as root for
 * each new MySQL patch release. Pass the directory of an unpacked MySQL image, or / for the mysqld on the
 * PATH:
 *
 * npx tsx scripts/mysql-variables.ts <root>
 * PATH=~/.cache/porpoise/mysql-8.0.33/bin:$PATH npx tsx scripts/mysql-variables.ts /
 *
 * Nothing is copied from the MySQL manual:
 * - `mysqld --verbose --help` lists the options that my.cnf can contain.
 * - SET GLOBAL shows which are dynamic. Error 1238 means that a restart is needed.
 * - performance_schema gives types and ranges. Servers before 9.1 report no types, so those of 9.7 are used.
 * - --validate-config shows which options take no value and so cannot be set in a map.
 * - Enumeration and set values are probed by number, because --help then prints their names.
 *
 * The file for an older series contains only the differences from 9.7.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import newest from "../api/generated/variables-9.7.json";

/** The plugins that every instance loads. Without them, mysqld would not list their options. */
const PLUGINS = "semisync_source.so;semisync_replica.so;mysql_clone.so";

/** Runs in a chroot with a private /tmp, so that the unpacked image is not modified. */
const PROBE_SCRIPT = `
set -eu
D="--no-defaults --user=root --secure-file-priv=NULL"
mysqld $D --initialize-insecure --datadir=/tmp/data --plugin-load-add="${PLUGINS}" 2>/tmp/init.log
mysqld $D --verbose --help --plugin-load-add="${PLUGINS}" --datadir=/tmp/data >/tmp/help.txt 2>/tmp/help.log
mysqld $D --datadir=/tmp/data --socket=/tmp/s --skip-networking --mysqlx=OFF --pid-file=/tmp/pid \
  --log-error=/tmp/err.log --plugin-load-add="${PLUGINS}" &
server=$!
for i in $(seq 1 120); do mysql -uroot -S /tmp/s -e "SELECT 1" >/dev/null 2>&1 && break; sleep 0.5; done
sql() { mysql --force --skip-column-names -uroot -S /tmp/s "$@"; }
sql -e "SELECT variable_name, data_type, min_value, max_value FROM performance_schema.variables_metadata" >/tmp/meta.txt || true
[ ! -s /tmp/meta.txt ] || : >/tmp/known.txt
[ -s /tmp/meta.txt ] || sql -e "SELECT variable_name, '', min_value, max_value FROM performance_schema.variables_info" >/tmp/meta.txt
cut -f1 /tmp/meta.txt | sed 's/.*/SET GLOBAL & = DEFAULT;/' | sql 2>/tmp/set.err >/dev/null || true
sql -e "SELECT VERSION()" >/tmp/version.txt
kill $server; wait $server || true
sed -n '/^Variables (--variable/,$p' /tmp/help.txt | sed -n 's/^\\([a-z][a-z0-9-]*\\)  *.*/\\1/p' | while read option; do
  if grep -qx -- "$option" /tmp/known.txt; then continue; fi
  if mysqld $D --validate-config --$option=1 2>&1 | grep -q "cannot take an argument"; then echo $option; fi
done >/tmp/flags.txt
# Prints the name that --help shows for a numeric value, or nothing if mysqld rejects the value.
word() { mysqld $D --datadir=/tmp/data --plugin-load-add="${PLUGINS}" --$1=$2 --verbose --help 2>/dev/null \\
  | sed -n '/^Variables (--variable/,$p' | sed -n "s/^$1  *\\(.*[^ ]\\) *$/\\1/p"; }
(grep -E '\\s(Enumeration|Set)\\s' /tmp/meta.txt || cat /tmp/listed.txt) | while read name type rest; do
  option=$(echo $name | tr _ -)
  values=
  for i in $(seq 0 62); do
    number=$i
    if [ $type = Set ]; then number=$((1 << i)); fi
    value=$(word $option $number)
    # Beyond the last value, --help prints the default again.
    case "$values;" in *";$value;"*) break ;; esac
    values="$values;$value"
  done
  echo "$name $(echo "$values" | cut -c2-)"
done >/tmp/values.txt
`;

const COMMAND_LINE_ONLY = new Set(["help", "verbose", "validate-config", "version", "print-defaults"]);

function main(root: string): void {
  const work = mkdtempSync(path.join(tmpdir(), "variables-"));
  try {
    writeFileSync(path.join(work, "listed.txt"), listKnownEnumerations());
    // An option that takes a value in 9.7 also takes one in older servers.
    const names = Object.keys(NEWEST_OPTIONS).map((name) => name.replaceAll("_", "-"));
    writeFileSync(path.join(work, "known.txt"), `${names.join("\n")}\n`);
    const mounted = `mount --bind '${work}' '${root}/tmp' && exec chroot '${root}' bash -c "$ASK"`;
    execFileSync("unshare", ["-m", "bash", "-c", mounted], {
      env: { ...process.env, ASK: PROBE_SCRIPT },
      timeout: 1_800_000,
    });
    const read = (file: string): string => readFileSync(path.join(work, file), "utf8");
    const version = read("version.txt").trim().replace(/-.*/, "");
    const options = parseProbeOutput(read);
    const isNewest = version.startsWith("9.7.");
    const out = { version, ...(isNewest ? { options } : diffAgainstNewest(options)) };
    const target = path.join(__dirname, `../api/generated/variables-${version.replace(/\.\d+$/, "")}.json`);
    writeFileSync(target, `${JSON.stringify(out, null, 1)}\n`);
    console.log(`${path.basename(target)}: MySQL ${version}, ${Object.keys(options).length} options`);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

const NEWEST_OPTIONS: Readonly<Record<string, string>> = newest.options;

/** Lists the enumeration and set options of 9.7, for servers that do not report types. */
function listKnownEnumerations(): string {
  const types: Record<string, string> = { enum: "Enumeration", set: "Set" };
  return Object.entries(NEWEST_OPTIONS)
    .flatMap(([name, text]) => {
      const type = types[text.split(" ")[1] ?? ""];
      return type === undefined ? [] : [`${name} ${type}\n`];
    })
    .join("");
}

/** Oracle's builds have this option, but conda-forge's do not. */
const BUILD_DEPENDENT_OPTION = "innodb_numa_interleave";

/** Returns the options that only 9.7 has (`without`), and those that 9.7 lacks or defines differently. */
function diffAgainstNewest(options: Readonly<Record<string, string>>) {
  return {
    without: Object.keys(NEWEST_OPTIONS).filter(
      (name) => options[name] === undefined && name !== BUILD_DEPENDENT_OPTION,
    ),
    options: Object.fromEntries(
      Object.entries(options).filter(([name, text]) => NEWEST_OPTIONS[name] !== text),
    ),
  };
}

/** Maps option names, with underscores, to descriptions such as "online int 1 100000" or "restart bool". */
function parseProbeOutput(read: (file: string) => string): Record<string, string> {
  const fixed = new Set([...read("set.err").matchAll(/ERROR (?:1238|1228) .*?'([^']+)'/g)].map((m) => m[1]));
  const types = new Map(rows(read("meta.txt"), "\t").map(([name = "", ...type]) => [name, type]));
  const values = new Map(rows(read("values.txt"), " ").map(([name = "", list = ""]) => [name, list]));
  const flags = new Set(read("flags.txt").trim().split("\n"));
  const table = read("help.txt").split(/^-{20,} -+$/m)[1] ?? "";
  // A value may be empty ("init-connect   "), and a long name leaves one space before it.
  const names = [...(table.split("\n\n")[0] ?? "").matchAll(/^([a-z][a-z0-9-]*)(?: |$)/gm)].map(
    (m) => m[1] ?? "",
  );
  const entries = names
    .filter((name) => !COMMAND_LINE_ONLY.has(name) && !flags.has(name))
    .map((option): [string, string] => {
      const name = option.replaceAll("-", "_");
      const when = types.has(name) && !fixed.has(name) ? "online" : "restart";
      const [type, ...range] = types.get(name) ?? [];
      const named = type === "" ? inferOptionType(name, range) : type;
      return [
        name,
        `${when} ${formatOptionType(named === undefined ? [] : [named, ...range], values.get(name))}`,
      ];
    });
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

const TYPES: Readonly<Record<string, string>> = {
  bool: "Boolean",
  int: "Integer",
  number: "Numeric",
  enum: "Enumeration",
  set: "Set",
  text: "",
};

/** Uses the option's type in 9.7, or infers it from the range if 9.7 does not have the option. */
function inferOptionType(name: string, [, max]: readonly string[]): string {
  const known = NEWEST_OPTIONS[name]?.split(" ")[1];
  return known === undefined ? (Number(max) > 0 ? "Integer" : "") : (TYPES[known] ?? "");
}

const rows = (text: string, separator: string): string[][] =>
  text
    .trim()
    .split("\n")
    .map((line) => line.split(separator));

/**
 * Formats a type with its allowed values. An option without a range or list is text, which only MySQL
 * validates.
 */
function formatOptionType([type = "", min = "", max = ""]: readonly string[] = [], values = ""): string {
  if (type === "Boolean") return "bool";
  const ranged: Record<string, string> = { Integer: "int", Numeric: "number" };
  if (ranged[type] && min !== "" && max !== "") return `${ranged[type]} ${min} ${max}`;
  const listed: Record<string, string> = { Enumeration: "enum", Set: "set" };
  // A set of flags ("index_merge=on,...") also counts as text.
  const words = [...new Set(values.split(/[,;]/))].filter((word) => /^(?!NOT_USED)[\w-]+$/.test(word));
  return listed[type] && words.length > 0 ? `${listed[type]} ${words.join(",")}` : "text";
}

const root = process.argv[2];
if (root === undefined)
  throw new Error("usage: npx tsx scripts/mysql-variables.ts <root of an unpacked MySQL image>");
main(root);
