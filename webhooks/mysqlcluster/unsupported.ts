/**
 * Fields of the schema that no code acts on yet. The schema is whole, so that it need not change; what would
 * do nothing is refused, never ignored. Whoever builds a field takes it off this table, and
 * unsupported.test.ts asks then who reads it: every leaf of the CRD is either here or in the test's list of
 * what is read.
 */
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import type { Change } from "./rule";
import { isMap } from "../../api/kinds/isMap";

interface Unsupported {
  /** Below spec; "[]" stands for every item of a list. What is below it is meant too. */
  readonly path: string;
  /**
   * What may be written all the same, because it is what happens anyway: the static defaults. A map's keys
   * are each looked at; an empty list or map in it allows an empty one. Absent: nothing may.
   */
  readonly fine?: unknown;
  /** Or this. */
  readonly alsoFine?: unknown;
  /** A block that `enabled: false` turns off. */
  readonly isBlock?: true;
  /** Default: "not supported yet". */
  readonly says?: string;
  /** Default: "Remove it." */
  readonly remedy?: string;
}

/** In the order of the schema. */
export const UNSUPPORTED: readonly Unsupported[] = [
  {
    path: "logs.resources",
    fine: { requests: {}, limits: {} },
    says: "not needed: no container of its own follows the logs",
  },
];

/** Last of all rules: what else is wrong is told first. */
export function validateSupported({ next }: Change): Problem[] {
  return UNSUPPORTED.flatMap((entry) =>
    written(next.spec, entry.path.split("."), ["spec"])
      .filter(({ value }) => !isFine(value, entry))
      .map(({ path, value }) =>
        refuse(path, entry.says ?? "not supported yet", {
          got: withoutFine(value, entry.fine),
          remedy: entry.remedy ?? "Remove it.",
        }),
      ),
  );
}

interface Written {
  readonly path: Path;
  readonly value: unknown;
}

/** What stands at the path; one for each item of a list on the way. */
function written(value: unknown, parts: readonly string[], path: Path): Written[] {
  const [part, ...rest] = parts;
  if (value === undefined || value === null) return [];
  if (part === undefined) return [{ path, value }];
  const name = part.replace("[]", "");
  const inner = (value as Record<string, unknown>)[name];
  if (!part.endsWith("[]")) return written(inner, rest, [...path, name]);
  return Array.isArray(inner) ? inner.flatMap((item, i) => written(item, rest, [...path, name, i])) : [];
}

function isFine(value: unknown, { fine, alsoFine, isBlock }: Unsupported): boolean {
  return isBlock === true ? isOff(value) : isWithin(value, fine) || isWithin(value, alsoFine);
}

const isOff = (value: unknown): boolean => isMap(value) && value["enabled"] === false;

/** Nothing but what `fine` says; what is absent says nothing. */
function isWithin(value: unknown, fine: unknown): boolean {
  if (fine === undefined) return false;
  if (isMap(value))
    return isMap(fine) && Object.entries(value).every(([key, inner]) => isWithin(inner, fine[key]));
  if (Array.isArray(value)) return Array.isArray(fine) && value.length === 0;
  return value === fine;
}

/** Without the defaults that the API server filled in: what the user wrote himself is what he looks for. */
function withoutFine(value: unknown, fine: unknown): unknown {
  if (!isMap(value) || !isMap(fine)) return value;
  return Object.fromEntries(Object.entries(value).filter(([key, inner]) => !isWithin(inner, fine[key])));
}
