/**
 * Extracts the public names from a source tree: CRD fields and enum values, chart values, environment
 * variables, commands, labels, metrics, events and conditions.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { listCommandLines, listJsonKeys } from "./cli";
import { listStepNames } from "./steps";

/** The files of a checkout. */
interface Sources {
  readonly paths: readonly string[];
  read(path: string): string;
}

export type PublicNames = Readonly<Record<NameCategory, readonly string[]>>;
type NameCategory =
  | "fields"
  | "chartValues"
  | "names"
  | "reasons"
  | "commands"
  | "alerts"
  | "steps"
  | "cli"
  | "jsonKeys";

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly enum?: readonly unknown[];
}

/** `spec.storage.size`, and `spec.volumePolicy=retain` for each value of an enumeration. */
function listSchemaFields(schema: Schema, path: string): readonly string[] {
  const inner = Object.entries(schema.properties ?? {}).map(
    ([name, one]) => [`${path}.${name}`, one] as const,
  );
  const more = typeof schema.additionalProperties === "object" ? [schema.additionalProperties] : [];
  return [
    path,
    ...(schema.enum ?? []).map((value) => `${path}=${String(value)}`),
    ...inner.flatMap(([name, one]) => listSchemaFields(one, name)),
    ...[...more, ...(schema.items ? [schema.items] : [])].flatMap((one) =>
      listSchemaFields(one, `${path}[]`).slice(1),
    ),
  ];
}

interface Definition {
  readonly spec: {
    readonly names: { readonly kind: string };
    readonly versions: readonly { readonly schema: { readonly openAPIV3Schema: Schema } }[];
  };
}

function listCrdFields({ paths, read }: Sources): readonly string[] {
  return paths
    .filter((path) => /^crds\/\w+\.yaml$/.test(path))
    .map((path) => load(read(path)) as Definition)
    .flatMap(({ spec }) =>
      spec.versions.flatMap(({ schema }) => listSchemaFields(schema.openAPIV3Schema, spec.names.kind)),
    );
}

const findMatches = (texts: readonly string[], pattern: RegExp): readonly string[] =>
  texts.flatMap((text) => [...text.matchAll(pattern)].map(([whole, first]) => first ?? whole));

const sorted = (names: readonly string[]): readonly string[] => [...new Set(names)].sort();

/** Matches metrics, labels, annotations and environment variables. */
const NAMES = /\bporpoise_[a-z][a-z_]+[a-z]\b|\bporpoise\.dev\/[a-z][\w-]+\b|\bPORPOISE_[A-Z_]+[A-Z]\b/g;

/** The agent adds the prefix, and the suffix of counters, at run time. */
const listAgentMetrics = (texts: readonly string[]): readonly string[] => [
  ...findMatches(texts, /\bgauge\(\s*"(\w+)"/g).map((name) => `porpoise_${name}`),
  ...findMatches(texts, /\bcounter\(\s*"(\w+)"/g).map((name) => `porpoise_${name}_total`),
];

/** `paths` lists the files of the checkout in `root`. */
export async function listPublicNames(root: string, paths: readonly string[]): Promise<PublicNames> {
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  const shipped = paths.filter(
    (path) =>
      /^(agent|api|capabilities|lib|utils|quickstart|workloads|webhooks|scripts|cli|pepr)\b.*\.ts$/.test(
        path,
      ) && !/\.test\.ts$|generated\//.test(path),
  );
  const texts = shipped.map(read);
  const readFolder = (folder: string): string[] =>
    shipped.filter((path) => path.startsWith(folder)).map(read);
  const examples = paths.filter((path) => /^examples\/.*\.yaml$/.test(path)).map(read);
  const reasonFiles = shipped.filter((path) => /^api\/kinds\/(events|conditions)\.ts$/.test(path));
  const chart = JSON.parse(read("charts/porpoise/values.schema.json")) as Schema;
  return {
    fields: sorted(listCrdFields({ paths, read })),
    chartValues: sorted(listSchemaFields(chart, "values")),
    names: sorted([...findMatches(texts, NAMES), ...listAgentMetrics(readFolder("agent/"))]),
    // Matches object keys and the members of unions and arrays.
    reasons: sorted(
      findMatches(reasonFiles.map(read), /\b([A-Z][a-z]+[A-Za-z]*)"?(?=: ["[]|"?,?$| \||, "|\])/gm),
    ),
    commands: sorted([
      ...findMatches([read("Makefile")], /^([a-z0-9-]+):.*##/gm).map((name) => `make ${name}`),
      ...Object.keys((JSON.parse(read("package.json")) as { scripts: object }).scripts).map(
        (name) => `npm run ${name}`,
      ),
    ]),
    alerts: sorted([
      ...findMatches(examples, /\balert: (\w+)/g),
      ...findMatches(readFolder("capabilities/monitoring/"), /"(Porpoise[A-Z]\w+)"/g),
    ]),
    steps: sorted(readFolder("capabilities/operations/").flatMap(listStepNames)),
    cli: sorted(await listCommandLines(root)),
    jsonKeys: sorted(listJsonKeys(root, paths)),
  };
}
