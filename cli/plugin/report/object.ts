/** Redacts sensitive values from Kubernetes objects. */
import { bareOption, optionInfo } from "../../../api/mysql/options";
import { discreet, discreetLog } from "./text";

const HIDDEN = "[hidden]";

/** Other annotations can hold anything. For example, kubectl's holds a full copy of the object. */
const ANNOTATIONS =
  /^(porpoise\.dev\/(?!(job|proxy|router)$)|app\.kubernetes\.io\/|deployment\.kubernetes\.io\/|pv\.kubernetes\.io\/)/;
/** Matches fields that hold a secret, but not fields that only refer to one. */
const SECRET = /(pass(word|wd|phrase)?|pwd|token|credentials?|privatekey|secretkey|accesskey)$/i;
/** String options whose values are safe to show. Others may contain SQL statements. */
const HARMLESS =
  /^(character_set|collation|default_time_zone|tls_version|default_storage_engine|lc_|tmpdir$)/;
/** The operator generates the arguments of its own executables, so they are safe to show. */
const OURS = /^\/porpoise\//;

export function discreetObject(object: object): object {
  return clean(object, "") as object;
}

type Fields = Readonly<Record<string, unknown>>;

/** A `config` that is a string is `spec.proxy.config`, which can hold credentials in any syntax. */
const isSecretField = (key: string): boolean => SECRET.test(key) || key === "config";

function clean(value: unknown, key: string): unknown {
  if (typeof value === "string") return isSecretField(key) ? HIDDEN : discreet(value);
  if (Array.isArray(value)) return cleanList(value, key);
  if (typeof value !== "object" || value === null) return value;
  const fields = value as Fields;
  switch (key) {
    case "managedFields":
      return undefined;
    case "annotations":
      return mapped(fields, (one, name) => (ANNOTATIONS.test(name) ? clean(one, name) : HIDDEN));
    case "config":
    case "effective":
      return mapped(fields, optionValue);
    case "terminated":
      return mapped(fields, (one, name) => (name === "message" ? logTail(String(one)) : clean(one, name)));
    case "stringData":
    case "binaryData":
      return mapped(fields, () => HIDDEN);
    case "data":
      return mapped(fields, (one, name) => (name === "my.cnf" ? configFile(String(one)) : HIDDEN));
    default:
      return mapped(fields, clean);
  }
}

/** A termination message can be the last lines of the container's log. */
const logTail = (text: string): string => text.split("\n").map(discreetLog).join("\n");

const mapped = (fields: Fields, change: (value: unknown, name: string) => unknown): Fields =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, change(value, name)]));

function cleanList(list: readonly unknown[], key: string): unknown {
  if (key === "managedFields") return undefined;
  if (key === "env") return list.map((one) => variable(one as Fields));
  if (key === "httpHeaders") return list.map((one) => ({ ...(one as Fields), value: HIDDEN }));
  if (key === "command" || key === "args") return OURS.test(String(list[0])) ? list : [HIDDEN];
  return list.map((one) => clean(one, key));
}

/** The prefix PORPOISE_ is reserved for the operator's own variables. */
const variable = (one: Fields): unknown =>
  "value" in one && !String(one["name"]).startsWith("PORPOISE_") ? { ...one, value: HIDDEN } : clean(one, "");

/** Numbers, booleans and enumerated values are safe to show. */
function optionValue(value: unknown, name: string): unknown {
  if (typeof value !== "string") return typeof value === "object" ? clean(value, "") : value;
  const type = optionInfo(name)?.type ?? "text";
  const isKnown = type !== "text" || HARMLESS.test(bareOption(name)) || /^[\d.]+[KMGT]?i?%?$/.test(value);
  return isKnown ? discreet(value) : HIDDEN;
}

const configFile = (text: string): string =>
  text
    .split("\n")
    .map((line) => {
      const [, name, value] = /^([\w-]+) = (.*)$/.exec(line) ?? [];
      return name === undefined || value === undefined
        ? line
        : `${name} = ${String(optionValue(value, name))}`;
    })
    .join("\n");
