/** Generates random messages from the schemas in api/wire/. */
import * as fc from "fast-check";
import { parseWireMessage, type InferMessage } from "../../../api/wire/schema";

const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
const HASH = `$A$005$${"x".repeat(63)}`;
const text = fc.string({ maxLength: 20 });
const name = fc.stringMatching(/^[a-z][a-z0-9-]{0,20}$/);

/** Generators by the expectation in a schema's error message. */
const VALUES: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  "a string": text,
  "true or false": fc.boolean(),
  "a name": name,
  "a UUID": fc.uuid(),
  "the token of the plan": name,
  "a member id": name.map((instance) => `${instance}.n1`),
  "a set of GTIDs": fc.nat({ max: 9 }).map((last) => (last === 0 ? "" : `${UUID}:1-${last}`)),
  "a whole number, 0 or more": fc.nat(),
  "a whole number above 0": fc.integer({ min: 1 }),
  "a number": fc.double({ noNaN: true, noDefaultInfinity: true }),
  "a number, 0 or more": fc.nat(),
  "a timestamp": fc.constant("2026-12-21T14:02:07Z"),
  "a map from hashes to passwords": fc.dictionary(fc.constant(HASH), text, { maxKeys: 1 }),
  "a number, or null": fc.option(fc.nat()),
  "primary, replicas or a pool": fc.stringMatching(/^[a-z][-a-z0-9]{0,14}$/),
  "a scope such as shop.* or shop.orders": fc.constantFrom("*.*", "shop.*", "shop.orders"),
  "the name of a privilege": fc.constantFrom("SELECT", "SHOW VIEW", "SYSTEM_VARIABLES_ADMIN"),
  "a namespace and a name": fc.constant("retail/shop"),
  "a MySQL series": fc.constantFrom("8.0", "8.4", "9.7"),
  "a subject such as /CN=name": fc.constant("/CN=api"),
  "0 to 2 password hashes": fc.array(fc.constant(HASH), { maxLength: 2 }),
  "1 to 2 password hashes": fc.array(fc.constant(HASH), { minLength: 1, maxLength: 2 }),
};

interface Schema {
  readonly type: string;
  readonly message?: unknown;
  readonly pipe?: readonly Schema[];
  readonly wrapped: Schema;
  readonly item: Schema;
  readonly value: Schema;
  readonly literal: unknown;
  readonly options: readonly unknown[];
  readonly entries: Readonly<Record<string, Schema>>;
}

function arbitraryScalar({ message }: Schema): fc.Arbitrary<unknown> {
  const messageText = typeof message === "function" ? String(message({ input: undefined })) : "";
  const expected = /^must be (.*); got nothing$/.exec(messageText)?.[1] ?? "";
  const known = VALUES[expected];
  if (known === undefined) throw new Error(`VALUES lacks ${expected}`);
  return known;
}

function arbitraryValue(schema: Schema): fc.Arbitrary<unknown> {
  // The record stage of a map's pipeline defines its values.
  const map = schema.pipe?.find(({ type }) => type === "record");
  if (map) return fc.dictionary(name, arbitraryValue(map.value), { maxKeys: 3 });
  if (schema.type === "optional") return arbitraryValue(schema.wrapped);
  if (schema.type === "literal") return fc.constant(schema.literal);
  if (schema.type === "picklist") return fc.constantFrom(...schema.options);
  if (schema.type === "array") return fc.array(arbitraryValue(schema.item), { maxLength: 3 });
  if (schema.type === "variant")
    return fc.oneof(...schema.options.map((one) => arbitraryValue(one as Schema)));
  if (schema.type !== "object") return arbitraryScalar(schema);
  const entries = Object.entries(schema.entries);
  const requiredKeys = entries.filter(([, { type }]) => type !== "optional").map(([key]) => key);
  const fields = Object.fromEntries(entries.map(([key, one]) => [key, arbitraryValue(one)]));
  const object = fc.record(fields, { requiredKeys });
  return schema.pipe ? keepValid(schema, object) : object;
}

const MAX_REJECTIONS = 2_000;

/** A plain filter would loop forever if the schema rejected every value. */
function keepValid(schema: Schema, values: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> {
  let rejections = 0;
  return values.filter((value) => {
    const parsed: unknown = parseWireMessage(schema as never, value);
    rejections = typeof parsed === "string" ? rejections + 1 : 0;
    if (rejections > MAX_REJECTIONS) throw new Error(`no generated value is valid: ${String(parsed)}`);
    return rejections === 0;
  });
}

/** Generates valid messages as they arrive after JSON serialisation. */
export const arbitraryMessage = <Of extends Parameters<typeof parseWireMessage>[0]>(
  schema: Of,
): fc.Arbitrary<InferMessage<Of>> =>
  keepValid(schema as unknown as Schema, arbitraryValue(schema as unknown as Schema))
    .map((value) => parseWireMessage(schema, value))
    .map((message) => JSON.parse(JSON.stringify(message)) as InferMessage<Of>);
