/** Turns the fields of the edit form into a spec patch that contains only what the user changed. */
import type { OptionValue } from "../../../api/kinds/mysqlcluster";
import { misused } from "../../plugin/frame/failure";
import { typed } from "../../plugin/options/typed";

type Fields = Readonly<Record<string, string | undefined>>;
type Options = Readonly<Record<string, OptionValue>>;

export const optionLines = (config: Options = {}): string =>
  Object.entries(config)
    .map(([name, value]) => `${name} = ${value}`)
    .join("\n");

/** @throws CliError that quotes the invalid line */
export function readOptions(text: string): ReadonlyMap<string, string> {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  return new Map(
    lines.map((line) => {
      const [, name, value] = /^\s*([\w.-]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
      if (name === undefined || value === undefined || value === "")
        throw misused(`Each MySQL option must have the form name = value; got ${line.trim()}`);
      return [name, value];
    }),
  );
}

/** Builds a merge patch for spec.config, in which null removes an option. */
function optionChange(before: string, after: string): object | undefined {
  const [old, next] = [readOptions(before), readOptions(after)];
  const gone = [...old.keys()].filter((name) => !next.has(name)).map((name) => [name, null] as const);
  const set = [...next].filter(([name, value]) => old.get(name) !== value);
  const all = [...gone, ...set.map(([name, value]) => [name, typed(value)] as const)];
  return all.length === 0 ? undefined : Object.fromEntries(all);
}

/**
 * @returns a merge patch for the spec, or undefined if nothing changed
 * @throws CliError if a field is invalid
 */
export function specChange(fields: Fields): object | undefined {
  const { instances, storage, memory, cpu, config, configBefore = "" } = fields;
  if (instances !== undefined && !/^[1-9]\d*$/.test(instances))
    throw misused(`Instances must be a positive integer; got ${JSON.stringify(instances)}`);
  return written({
    instances: instances && Number(instances),
    storage: written({ size: storage }),
    resources: written({
      requests: written({ cpu, memory }),
      // The limit equals the request, so that all of MySQL's memory is guaranteed.
      limits: written({ memory }),
    }),
    config: config === undefined ? undefined : optionChange(configBefore, config),
  });
}

function written(fields: Readonly<Record<string, unknown>>): object | undefined {
  const some = Object.entries(fields).filter(([, value]) => value !== undefined && value !== "");
  return some.length === 0 ? undefined : Object.fromEntries(some);
}
