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
import { isGtidSetText, type GtidText } from "../mysql/gtid";
import { isJsonObject } from "../../utils/isJsonObject";

export { literal, optional as maybe, variant, type GenericSchema } from "valibot";

export type InferMessage<Schema extends GenericSchema> = DeepReadonly<InferOutput<Schema>>;

type DeepReadonly<T> = T extends readonly (infer Item)[]
  ? readonly DeepReadonly<Item>[]
  : T extends object
    ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> }
    : T;

/** Returns the validated message, or an error string. */
export function parseWireMessage<Schema extends GenericSchema>(
  schema: Schema,
  body: unknown,
): InferMessage<Schema> | string {
  if (!isJsonObject(body)) return "the message is not a JSON object";
  const { output, issues } = safeParse(schema, body, { abortEarly: true });
  return issues === undefined ? (output as InferMessage<Schema>) : formatIssue(issues[0]);
}

/** Like `parseWireMessage`, for JSON text. It hides the JSON parser's error, which would quote the text. */
export function parseWireMessageJson<Schema extends GenericSchema>(
  schema: Schema,
  json = "",
): InferMessage<Schema> | string {
  let body: unknown;
  try {
    body = JSON.parse(json);
  } catch {
    return "the message is not JSON";
  }
  return parseWireMessage(schema, body);
}

type Issue = BaseIssue<unknown>;

function formatIssue({ path, message }: Issue): string {
  const names = (path ?? []).map(({ key }) => (typeof key === "number" ? `[${key}]` : `.${String(key)}`));
  return `${names.join("").slice(1)} ${message}`;
}

const MAX_VALUE_LENGTH = 60;

function formatValue(value: unknown): string {
  if (value === undefined) return "nothing";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value === "object" && value !== null) return "an object";
  return JSON.stringify(typeof value === "string" ? value.slice(0, MAX_VALUE_LENGTH) : value);
}

/** @param expected a noun phrase such as "a string" */
export const mustBeMessage =
  (expected: string) =>
  ({ input }: Pick<Issue, "input">): string =>
    `must be ${expected}; got ${formatValue(input)}`;

/** Omits the value, for passwords, hashes and keys. */
const mustBeRedactedMessage =
  (expected: string) =>
  ({ input }: Pick<Issue, "input">): string =>
    `must be ${expected}; got ${input === undefined ? "nothing" : "an invalid value (redacted)"}`;

// Scalar schemas

export const stringSchema = string(mustBeMessage("a string"));
export const booleanSchema = boolean(mustBeMessage("true or false"));
export const nameSchema = custom<string>(
  (value) => typeof value === "string" && value !== "",
  mustBeMessage("a name"),
);
export const gtidSetSchema = custom<GtidText>(isGtidSetText, mustBeMessage("a set of GTIDs"));
export const countSchema = custom<number>(
  (value) => Number.isSafeInteger(value) && Number(value) >= 0,
  mustBeMessage("a whole number, 0 or more"),
);
export const positiveIntegerSchema = custom<number>(
  (value) => Number.isSafeInteger(value) && Number(value) > 0,
  mustBeMessage("a whole number above 0"),
);
/** JSON has only finite numbers: JSON.stringify writes null for Infinity. */
export const numberSchema = custom<number>(Number.isFinite, mustBeMessage("a number"));

const formatAlternatives = (values: PicklistOptions): string =>
  [values.slice(0, -1).join(", "), ...values.slice(-1)].join(" or ");

export const enumSchema = <const Values extends PicklistOptions>(...values: Values) =>
  picklist(values, mustBeMessage(formatAlternatives(values)));

/** Accepts any string, because a later release may add values. */
export const openEnumSchema = <Values extends string>() =>
  custom<Values>((value) => typeof value === "string", mustBeMessage("a string"));

export const patternSchema = (pattern: RegExp, expected: string) =>
  custom<string>((value) => typeof value === "string" && pattern.test(value), mustBeMessage(expected));

export const uuidSchema = patternSchema(/^[0-9a-f-]{36}$/i, "a UUID");

/** Validates a value that errors must not show. */
export const secretSchema = <T>(isValid: (value: unknown) => boolean, expected: string) =>
  custom<T>(isValid, mustBeRedactedMessage(expected));

export const truncatedStringSchema = (limit: number) =>
  pipe(
    stringSchema,
    transform((long) => long.slice(0, limit)),
  );

// Composite schemas

export const listSchema = <Item extends GenericSchema>(item: Item) => array(item, mustBeMessage("a list"));

export const boundedListSchema = <Item extends GenericSchema>(item: Item, limit: number) =>
  pipe(listSchema(item), maxLength(limit, mustBeMessage(`a list of at most ${limit} items`)));

export const mapSchema = <Value extends GenericSchema>(value: Value) =>
  pipe(custom<object>(isJsonObject, mustBeMessage("a map")), record(string(), value));

/** Other fields are ignored. */
export const objectSchema = <const Entries extends ObjectEntries>(entries: Entries) =>
  object(entries, (issue) => {
    const missing = issue.path?.[0].key;
    const schema = missing === undefined ? undefined : entries[String(missing)];
    return schema === undefined ? mustBeMessage("an object")(issue) : describeMissingField(schema, issue);
  });

/**
 * Valibot reports a missing field against the parent object. This uses the message of the field's own schema
 * instead.
 */
function describeMissingField(schema: object, issue: Issue): string {
  const { message } = schema as { readonly message?: unknown };
  return typeof message === "function"
    ? String(message({ ...issue, path: undefined }))
    : mustBeMessage("present")(issue);
}

/** Normalises false to undefined. */
export const trueOrAbsentSchema = optional(
  pipe(
    booleanSchema,
    transform((value): true | undefined => value || undefined),
  ),
);
