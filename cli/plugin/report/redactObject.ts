import { toBareOptionName, findMysqlOptionInfo } from "../../../api/mysql/options";
import { redactSensitiveText, redactPodLogLine } from "./redactText";

const HIDDEN = "[hidden]";

/** Other annotations can hold anything. For example, kubectl's holds a full copy of the object. */
const SAFE_ANNOTATIONS =
  /^(porpoise\.dev\/(?!(job|proxy|router)$)|app\.kubernetes\.io\/|deployment\.kubernetes\.io\/|pv\.kubernetes\.io\/)/;
/** Matches fields that hold a secret, but not fields that only refer to one. */
const SECRET_FIELD = /(pass(word|wd|phrase)?|pwd|token|credentials?|privatekey|secretkey|accesskey)$/i;
/** String options whose values are safe to show. Others may contain SQL statements. */
const SAFE_STRING_OPTIONS =
  /^(character_set|collation|default_time_zone|tls_version|default_storage_engine|lc_|tmpdir$)/;
/** The operator generates the arguments of its own executables, so they are safe to show. */
const OPERATOR_EXECUTABLE = /^\/porpoise\//;

export function redactKubeObject(object: object): object {
  return redactValue(object, "") as object;
}

type Fields = Readonly<Record<string, unknown>>;

/** A `config` that is a string is `spec.proxy.config`, which can hold credentials in any syntax. */
const isSecretField = (key: string): boolean => SECRET_FIELD.test(key) || key === "config";

function redactValue(value: unknown, key: string): unknown {
  if (typeof value === "string") return isSecretField(key) ? HIDDEN : redactSensitiveText(value);
  if (Array.isArray(value)) return redactList(value, key);
  if (typeof value !== "object" || value === null) return value;
  const fields = value as Fields;
  switch (key) {
    case "managedFields":
      return undefined;
    case "annotations":
      return mapValues(fields, (one, name) =>
        SAFE_ANNOTATIONS.test(name) ? redactValue(one, name) : HIDDEN,
      );
    case "config":
    case "effective":
      return mapValues(fields, redactOptionValue);
    case "terminated":
      return mapValues(fields, (one, name) =>
        name === "message" ? redactLogTail(String(one)) : redactValue(one, name),
      );
    case "stringData":
    case "binaryData":
      return mapValues(fields, () => HIDDEN);
    case "data":
      return mapValues(fields, (one, name) => (name === "my.cnf" ? redactConfigFile(String(one)) : HIDDEN));
    default:
      return mapValues(fields, redactValue);
  }
}

/** A termination message can be the last lines of the container's log. */
const redactLogTail = (text: string): string => text.split("\n").map(redactPodLogLine).join("\n");

const mapValues = (fields: Fields, change: (value: unknown, name: string) => unknown): Fields =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, change(value, name)]));

function redactList(list: readonly unknown[], key: string): unknown {
  if (key === "managedFields") return undefined;
  if (key === "env") return list.map((one) => redactEnvVariable(one as Fields));
  if (key === "httpHeaders") return list.map((one) => ({ ...(one as Fields), value: HIDDEN }));
  if (key === "command" || key === "args") return OPERATOR_EXECUTABLE.test(String(list[0])) ? list : [HIDDEN];
  return list.map((one) => redactValue(one, key));
}

/** The prefix PORPOISE_ is reserved for the operator's own variables. */
const redactEnvVariable = (one: Fields): unknown =>
  "value" in one && !String(one["name"]).startsWith("PORPOISE_")
    ? { ...one, value: HIDDEN }
    : redactValue(one, "");

/** Numbers, booleans and enumerated values are safe to show. */
function redactOptionValue(value: unknown, name: string): unknown {
  if (typeof value !== "string") return typeof value === "object" ? redactValue(value, "") : value;
  const type = findMysqlOptionInfo(name)?.type ?? "text";
  const isKnown =
    type !== "text" || SAFE_STRING_OPTIONS.test(toBareOptionName(name)) || /^[\d.]+[KMGT]?i?%?$/.test(value);
  return isKnown ? redactSensitiveText(value) : HIDDEN;
}

const redactConfigFile = (text: string): string =>
  text
    .split("\n")
    .map((line) => {
      const [, name, value] = /^([\w-]+) = (.*)$/.exec(line) ?? [];
      return name === undefined || value === undefined
        ? line
        : `${name} = ${String(redactOptionValue(value, name))}`;
    })
    .join("\n");
