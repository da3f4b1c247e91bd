/**
 * Building blocks for message schemas. One schema provides the type and the validation for both ends. Unknown
 * fields are dropped, because a later release may send more. Pure.
 *
 * An error names the field, the expected value and the actual value. It never includes the value of a secret.
 */
import {
  array,
  boolean,
  custom,
  maxLength,
  object,
  optional,
  picklist,
  pipe,
  record,
  safeParse,
  string,
  transform,
  type BaseIssue,
  type GenericSchema,
  type InferOutput,
  type ObjectEntries,
  type PicklistOptions,
} from "valibot";
import { isGtids, type GtidText } from "../mysql/gtid";
import { isMap } from "../kinds/isMap";

export { literal, optional as maybe, variant, type GenericSchema } from "valibot";

export type MessageOf<Schema extends GenericSchema> = Frozen<InferOutput<Schema>>;

type Frozen<T> = T extends readonly (infer Item)[]
  ? readonly Frozen<Item>[]
  : T extends object
    ? { readonly [Key in keyof T]: Frozen<T[Key]> }
    : T;

/** Returns the validated message, or an error string. */
export function messageIn<Schema extends GenericSchema>(
  schema: Schema,
  body: unknown,
): MessageOf<Schema> | string {
  if (!isMap(body)) return "the message is not a JSON object";
  const { output, issues } = safeParse(schema, body, { abortEarly: true });
  return issues === undefined ? (output as MessageOf<Schema>) : sentenceOf(issues[0]);
}

/** Like `parseWireMessage`, for JSON text. It hides the JSON parser's error, which would quote the text. */
export function messageInText<Schema extends GenericSchema>(
  schema: Schema,
  json = "",
): MessageOf<Schema> | string {
  let body: unknown;
  try {
    body = JSON.parse(json);
  } catch {
    return "the message is not JSON";
  }
  return messageIn(schema, body);
}

type Issue = BaseIssue<unknown>;

function sentenceOf({ path, message }: Issue): string {
  const names = (path ?? []).map(({ key }) => (typeof key === "number" ? `[${key}]` : `.${String(key)}`));
  return `${names.join("").slice(1)} ${message}`;
}

const SHOWN_MAX = 60;

function shown(value: unknown): string {
  if (value === undefined) return "nothing";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value === "object" && value !== null) return "an object";
  return JSON.stringify(typeof value === "string" ? value.slice(0, SHOWN_MAX) : value);
}

/** @param expected a noun phrase such as "a string" */
export const must =
  (expected: string) =>
  ({ input }: Pick<Issue, "input">): string =>
    `must be ${expected}; got ${shown(input)}`;

/** Omits the value, for passwords, hashes and keys. */
const mustHidden =
  (expected: string) =>
  ({ input }: Pick<Issue, "input">): string =>
    `must be ${expected}; got ${input === undefined ? "nothing" : "an invalid value (redacted)"}`;

// Scalar schemas

export const text = string(must("a string"));
export const flag = boolean(must("true or false"));
export const name = custom<string>((value) => typeof value === "string" && value !== "", must("a name"));
export const gtids = custom<GtidText>(isGtids, must("a set of GTIDs"));
export const count = custom<number>(
  (value) => Number.isSafeInteger(value) && Number(value) >= 0,
  must("a whole number, 0 or more"),
);
export const positive = custom<number>(
  (value) => Number.isSafeInteger(value) && Number(value) > 0,
  must("a whole number above 0"),
);
/** JSON has only finite numbers: JSON.stringify writes null for Infinity. */
export const number = custom<number>(Number.isFinite, must("a number"));

const orOf = (words: PicklistOptions): string =>
  [words.slice(0, -1).join(", "), ...words.slice(-1)].join(" or ");

export const oneOf = <const Words extends PicklistOptions>(...words: Words) =>
  picklist(words, must(orOf(words)));

/** Accepts any string, because a later release may add values. */
export const wordOf = <Words extends string>() =>
  custom<Words>((value) => typeof value === "string", must("a string"));

export const matching = (pattern: RegExp, expected: string) =>
  custom<string>((value) => typeof value === "string" && pattern.test(value), must(expected));

/** Validates a value that errors must not show. */
export const secret = <T>(fits: (value: unknown) => boolean, expected: string) =>
  custom<T>(fits, mustHidden(expected));

export const sentence = (most: number) =>
  pipe(
    text,
    transform((long) => long.slice(0, most)),
  );

// Composite schemas

export const listOf = <Item extends GenericSchema>(item: Item) => array(item, must("a list"));

export const shortListOf = <Item extends GenericSchema>(item: Item, most: number) =>
  pipe(listOf(item), maxLength(most, must(`a list of at most ${most} items`)));

export const mapOf = <Value extends GenericSchema>(value: Value) =>
  pipe(custom<object>(isMap, must("a map")), record(string(), value));

/** Other fields are ignored. */
export const fields = <const Entries extends ObjectEntries>(entries: Entries) =>
  object(entries, (issue) => {
    const missing = issue.path?.[0].key;
    const schema = missing === undefined ? undefined : entries[String(missing)];
    return schema === undefined ? must("an object")(issue) : wordsFor(schema, issue);
  });

/**
 * Valibot reports a missing field against the parent object. This uses the message of the field's own schema
 * instead.
 */
function wordsFor(schema: object, issue: Issue): string {
  const { message } = schema as { readonly message?: unknown };
  return typeof message === "function"
    ? String(message({ ...issue, path: undefined }))
    : must("present")(issue);
}

/** Normalises false to undefined. */
export const mark = optional(
  pipe(
    flag,
    transform((is): true | undefined => is || undefined),
  ),
);
