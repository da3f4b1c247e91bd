/**
 * Validates fields that can be a string or a decimal number, such as `cpu: 0.25` and `version: 9.7`. A CRD
 * schema has no such type, so these fields are untyped in crds/mysqlcluster.yaml.
 */
import { parseDurationMs } from "../../api/kinds/duration";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { exactQuantity } from "../../api/kinds/quantity";
import type { Change } from "./rule";

interface Form {
  readonly must: string;
  readonly example: string;
  fits(value: string | number): boolean;
}

const CORES: Form = {
  must: "must be a number of cores",
  example: "4 or 500m",
  fits: (value) => exactQuantity(value) !== undefined,
};
const VERSION: Form = { must: "must be a version", example: "9.7", fits: () => true };
/** MySQL's own limit is 68 years. */
const DELAY_MAX_MS = 9_999 * 86_400_000;
const DELAY: Form = {
  must: "must be a whole number of s, m, h or d",
  example: "1h",
  fits: (value) => !/ms/.test(String(value)) && durationOf(value) <= DELAY_MAX_MS,
};

export function validateWritten({ next: { spec } }: Change): Problem[] {
  const pools = (spec.readReplicas ?? []).flatMap(({ resources, delay }, i): Problem[] => {
    const at = ["spec", "readReplicas", i];
    return [...inCores([...at, "resources"], resources), ...inForm([...at, "delay"], delay, DELAY)];
  });
  return [
    ...inForm(["spec", "version"], spec.version, VERSION),
    ...inCores(["spec", "resources"], spec.resources),
    ...pools,
    ...inForm(["spec", "replicaOf", "delay"], spec.replicaOf?.delay, DELAY),
  ];
}

type Amounts = { readonly cpu?: string | number } | undefined;

const inCores = (at: Path, resources: { readonly requests?: Amounts; readonly limits?: Amounts } = {}) =>
  (["requests", "limits"] as const).flatMap((which) =>
    inForm([...at, which, "cpu"], resources[which]?.cpu, CORES),
  );

/** The API server accepts any value in these fields, regardless of the TypeScript type. */
function inForm(path: Path, value: unknown, { must, example, fits }: Form): Problem[] {
  if (value === undefined || value === null) return [];
  if ((typeof value === "string" || typeof value === "number") && fits(value)) return [];
  return [refuse(path, must, { got: value, remedy: `Use a value such as ${example}.` })];
}

function durationOf(value: string | number): number {
  try {
    return parseDurationMs(value);
  } catch {
    return Infinity;
  }
}
