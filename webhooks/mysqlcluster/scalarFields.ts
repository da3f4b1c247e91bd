/**
 * Validates fields that can be a string or a decimal number, such as `cpu: 0.25` and `version: 9.7`. A CRD
 * schema has no such type, so these fields are untyped in crds/mysqlcluster.yaml.
 */
import { parseDurationMs } from "../../api/kinds/duration";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { parseQuantityNanos } from "../../api/kinds/quantity";
import type { ClusterAdmissionChange } from "./rule";

interface ScalarFormat {
  readonly problem: string;
  readonly example: string;
  isValid(value: string | number): boolean;
}

const CORES: ScalarFormat = {
  problem: "must be a number of cores",
  example: "4 or 500m",
  isValid: (value) => parseQuantityNanos(value) !== undefined,
};
const VERSION: ScalarFormat = { problem: "must be a version", example: "9.7", isValid: () => true };
/** MySQL's own limit is 68 years. */
const MAX_DELAY_MS = 9_999 * 86_400_000;
const DELAY: ScalarFormat = {
  problem: "must be a whole number of s, m, h or d",
  example: "1h",
  isValid: (value) => !/ms/.test(String(value)) && parseDurationOrInfinity(value) <= MAX_DELAY_MS,
};

export function validateUntypedScalarFields({ next: { spec } }: ClusterAdmissionChange): ValidationProblem[] {
  const pools = (spec.readReplicas ?? []).flatMap(({ resources, delay }, i): ValidationProblem[] => {
    const at = ["spec", "readReplicas", i];
    return [
      ...validateCpu([...at, "resources"], resources),
      ...validateFormat([...at, "delay"], delay, DELAY),
    ];
  });
  return [
    ...validateFormat(["spec", "version"], spec.version, VERSION),
    ...validateCpu(["spec", "resources"], spec.resources),
    ...validateCpu(["spec", "witness", "resources"], spec.witness?.resources),
    ...pools,
    ...validateFormat(["spec", "replicaOf", "delay"], spec.replicaOf?.delay, DELAY),
  ];
}

type Amounts = { readonly cpu?: string | number } | undefined;

const validateCpu = (
  at: FieldPath,
  resources: { readonly requests?: Amounts; readonly limits?: Amounts } = {},
) =>
  (["requests", "limits"] as const).flatMap((section) =>
    validateFormat([...at, section, "cpu"], resources[section]?.cpu, CORES),
  );

/** The API server accepts any value in these fields, regardless of the TypeScript type. */
function validateFormat(
  path: FieldPath,
  value: unknown,
  { problem, example, isValid }: ScalarFormat,
): ValidationProblem[] {
  if (value === undefined || value === null) return [];
  if ((typeof value === "string" || typeof value === "number") && isValid(value)) return [];
  return [rejectField(path, problem, { got: value, remedy: `Use a value such as ${example}.` })];
}

function parseDurationOrInfinity(value: string | number): number {
  try {
    return parseDurationMs(value);
  } catch {
    return Infinity;
  }
}
