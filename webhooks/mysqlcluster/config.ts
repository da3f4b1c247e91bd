/** Validates `spec.config`. Rejects reserved options and those that would prevent MySQL from starting. */
import { isShare, rendered } from "../../api/plan/effectiveOptions";
import { groupSpec } from "../../api/plan/groups";
import { enforcedValue } from "../../api/mysql/enforcedOptions";
import { VOTERS } from "../../api/kinds/members";
import { memoryOf, withDefaults } from "../../api/kinds/mysqlcluster";
import { bareOption, canonicalOption, optionInfo, optionsVersion } from "../../api/mysql/options";
import { names } from "../../api/kinds/names";
import { advise, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { parseQuantity } from "../../api/kinds/quantity";
import { FIXED_OPTIONS, fixedValue } from "../../api/mysql/fixedOptions";
import { isReserved, reservation } from "../../api/mysql/reserved";
import { isAccepted } from "../../api/kinds/acceptedSpec";
import { validateHarm } from "./harmful";
import { validateRoom } from "./room";
import type { Change } from "./rule";
import { suggestion } from "../../api/mysql/suggestion";
import { validateRange } from "./values";

const at = (key: string): Path => ["spec", "config", key];

type Config = Readonly<Record<string, unknown>>;

interface Written {
  readonly config: Config;
  /** The MySQL version. Each series has its own options. */
  readonly version: string | number;
}

/** Runs all rules for `spec.config`, and reports the most serious problem of each option. */
export function validateConfig(change: Change): Problem[] {
  const { version, ...spec } = withDefaults(change.next.spec);
  const config: Config = spec.config ?? {};
  const memories = memoriesOf(change.next).map(parseQuantity);
  const kept = keptOptions(change);
  // A value that only the previous series accepted would prevent mysqld from starting.
  const ranOn = withDefaults((change.previous ?? change.next).spec).version;
  const problems = Object.entries(config).flatMap(([key, value]) => {
    const isKept = kept.get(bareOption(key)) === String(value);
    const mayStay = isReserved(key) || validateHarm(at(key), key, { config, version: ranOn }).length > 0;
    return isKept && mayStay ? [] : validateOption(key, { config, version }, memories).slice(0, 1);
  });
  return [
    ...problems,
    ...adviseHeld(config),
    ...saidTwice(Object.keys(config)),
    ...validateRoom(change),
    ...validateFixed(change),
    ...ownFile(change),
  ];
}

/** Reading options from the generated ConfigMap would be circular. */
function ownFile({ next: { metadata, spec } }: Change): Problem[] {
  return (spec.configFrom ?? []).flatMap(({ configMap }, i) =>
    configMap !== names.configMap(metadata.name)
      ? []
      : [
          refuse(
            ["spec", "configFrom", i, "configMap"],
            "is the ConfigMap that Porpoise generates for this cluster",
            {
              got: configMap,
              remedy: "Use a separate ConfigMap.",
            },
          ),
        ],
  );
}

function adviseHeld(config: Config): Problem[] {
  return Object.entries(config).flatMap(([key, value]) => {
    const held = enforcedValue(key, rendered(key, value, 0));
    return held === undefined
      ? []
      : [advise(at(key), `Porpoise overrides config.${key} with ${held.value}: ${held.why}.`)];
  });
}

/**
 * Returns the options that the controller has already accepted. They may stay even if a later release rejects
 * them, because without a path option, for example, mysqld would not find its files.
 */
function keptOptions({ previous }: Change): ReadonlyMap<string, string> {
  const config = previous !== undefined && isAccepted(previous) ? (previous.spec.config ?? {}) : {};
  return new Map(Object.entries(config).map(([key, value]) => [bareOption(key), String(value)]));
}

function validateOption(key: string, written: Written, memories: readonly number[]): Problem[] {
  const { config, version } = written;
  const value = config[key];
  const reserved = reservation(key);
  if (reserved !== undefined) return [refuse(at(key), reserved, { got: onOff(value), remedy: "Remove it." })];
  return [
    ...validateName(key, version),
    ...validateValue(key, written, memories),
    ...validateHarm(at(key), key, { config, version }),
  ];
}

/** Older servers know these options, but ignore them in favour of a newer one that Porpoise always sets. */
export const OVERRULED = ["expire_logs_days", "innodb_log_file_size", "innodb_log_files_in_group"];

/** Any well-formed `loose_` name is accepted, because mysqld ignores those that it does not know. */
function validateName(key: string, version: Written["version"]): Problem[] {
  const wellFormed = /^[a-z][a-z0-9_.]*$/.test(canonicalOption(key));
  const remedy = suggestion(bareOption(key));
  const isKnown = optionInfo(key, version) !== undefined;
  if (isKnown && OVERRULED.includes(bareOption(key))) return [refuse(at(key), "has no effect", { remedy })];
  if (wellFormed && (isKnown || canonicalOption(key).startsWith("loose_"))) return [];
  return [refuse(at(key), `unknown to MySQL ${optionsVersion(version)}`, { remedy })];
}

/** A line break would start a second option in my.cnf, which could be a reserved one. */
function validateValue(key: string, { config, version }: Written, memories: readonly number[]): Problem[] {
  const value = config[key];
  if (!["string", "number", "boolean"].includes(typeof value)) {
    return [
      refuse(at(key), "must be a string, a number, true or false", {
        got: value,
        remedy: "Use a single value.",
      }),
    ];
  }
  if (/[\x00-\x1f\x7f]/.test(String(value))) {
    return [refuse(at(key), "must be one line", { got: value, remedy: "Remove the line break." })];
  }
  const type = optionInfo(key, version)?.type;
  if (isShare(value) && type !== undefined && type !== "int") {
    return [
      refuse(at(key), "is not a size, so it cannot be a percentage of memory", {
        got: value,
        remedy: "Use a literal value.",
      }),
    ];
  }
  const written = { path: at(key), key, value: value as string | number | boolean, version };
  return validateRange(written, memories);
}

/** Lists the memory of the instances, each pool and each override. They all share the same options. */
function memoriesOf({ metadata, spec, ...rest }: Change["next"]): string[] {
  const whole = withDefaults(spec);
  const groups = [VOTERS, ...(whole.readReplicas ?? []).map(({ name }) => name)];
  const overridden = (whole.overrides ?? []).flatMap(({ ordinals }) => ordinals.slice(0, 1));
  return [
    ...groups.map((group) => groupSpec(whole, group)),
    ...overridden.map((ordinal) => groupSpec(whole, VOTERS, ordinal)),
  ].map((own) => memoryOf({ ...rest, metadata, spec: own }));
}

function validateFixed({ next, previous }: Change): Problem[] {
  if (previous === undefined) return [];
  return Object.entries(FIXED_OPTIONS).flatMap(([name, standard]) => {
    const [before, after] = [fixedOption(previous, name), fixedOption(next, name)];
    if ((before?.value ?? standard) === (after?.value ?? standard)) return [];
    const key = after?.key ?? before?.key ?? name;
    const message =
      "cannot be changed after creation. Migrate to a new cluster with replicaOf.endpoints, then promote it.";
    return [{ severity: "error", path: at(key), message }];
  });
}

function fixedOption({ spec }: Change["next"], name: string): { key: string; value: string } | undefined {
  const found = Object.entries(spec.config ?? {}).find(([key]) => bareOption(key) === name);
  return found && { key: found[0], value: fixedValue(found[1]) };
}

function saidTwice(keys: readonly string[]): Problem[] {
  return keys.flatMap((key, i) => {
    const first = keys.slice(0, i).find((other) => bareOption(other) === bareOption(key));
    return first === undefined
      ? []
      : [
          refuse(at(key), "is set twice with different spellings", {
            got: `${first} too`,
            remedy: "Remove one.",
          }),
        ];
  });
}

const onOff = (value: unknown): unknown => (typeof value === "boolean" ? (value ? "ON" : "OFF") : value);
