/**
 * Reads the user's option files from `spec.configFrom`. They bypass admission and can change or disappear at
 * any time, so each line is validated by the rules for `spec.config`. An invalid line is ignored and
 * reported, and a missing file changes nothing.
 */
import { VOTERS } from "../../api/kinds/members";
import { LABEL } from "../../api/kinds/labels";
import type { MySQLCluster, OptionValue } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import type { Problem } from "../../api/kinds/problem";
import { textOf } from "../../api/mysql/fileText";
import { FIXED_OPTIONS, fixedValue } from "../../api/mysql/fixedOptions";
import { parseOptionFile, type FileOption } from "../../api/mysql/optionFile";
import { bareOption } from "../../api/mysql/options";
import { seriesOf } from "../../api/mysql/versions";
import type { KubeObject, Secret, StatefulSet } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import type { Cluster, FilesTold } from "./cluster";
import { FILE_OPTIONS } from "./configFiles";
import { parseOptions, STARTED_WITH } from "./optionChanges";

type Values = Readonly<Record<string, OptionValue>>;
type Source = NonNullable<Cluster["spec"]["configFrom"]>[number];

/** Both properties are absent if the spec names no file. */
export type FoundOptions = { readonly options?: Values; readonly told?: FilesTold };

export interface OptionRules {
  readonly kube: Pick<Kube, "get" | "list">;
  readonly rules: (cluster: MySQLCluster) => readonly Problem[];
}

interface Text {
  /** For example "ConfigMap tuning, my.cnf". */
  readonly title: string;
  readonly text: string;
}

export const withFileOptions = (cluster: Cluster, { options, told }: FoundOptions): Cluster =>
  options === undefined
    ? cluster
    : { ...cluster, spec: { ...cluster.spec, fileOptions: options }, ...(told && { files: told }) };

/**
 * If a file is missing, an existing cluster keeps the options that were last read. A new cluster waits,
 * because some options cannot be changed once the data directory is initialised.
 */
export async function readOptionFiles(
  ports: OptionRules,
  cluster: Cluster,
): Promise<FoundOptions | { readonly error: string }> {
  const { configFrom = [] } = cluster.spec;
  if (configFrom.length === 0) return {};
  const found = await Promise.all(configFrom.map((source) => textsOf(ports.kube, cluster, source)));
  const missing = found.flatMap((one) => ("missing" in one ? [one.missing] : []));
  const { name, namespace } = cluster.metadata;
  if (missing.length > 0) {
    const ref = { apiVersion: "v1", kind: "ConfigMap", namespace, name: names.configMap(name) };
    const own = await ports.kube.get<ConfigMap>(ref);
    if (!own)
      return {
        error: `spec.configFrom: ${missing.join("; ")}. The cluster will be created once you add it.`,
      };
    const options = (parseOptions(own.data?.[FILE_OPTIONS]) ?? {}) as Values;
    const way =
      "the options that were last read remain in effect. Add it, or remove it from spec.configFrom.";
    return { options, told: { left: [`${missing.join("; ")}: ${way}`], others: [] } };
  }
  const before = await startedWith(ports.kube, cluster);
  return judged(ports.rules, {
    cluster,
    before,
    texts: found.flatMap((one) => ("texts" in one ? one.texts : [])),
  });
}

interface ConfigMap extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
  /** Base64 values that are not valid UTF-8. */
  readonly binaryData?: Readonly<Record<string, string>>;
}

async function textsOf(
  kube: Pick<Kube, "get">,
  { metadata: { namespace } }: Cluster,
  { configMap, secret = "", key }: Source,
): Promise<{ readonly texts: readonly Text[] } | { readonly missing: string }> {
  const [kind, name] = configMap === undefined ? ["Secret", secret] : ["ConfigMap", configMap];
  const found = await kube.get<ConfigMap | Secret>({ apiVersion: "v1", kind, namespace, name });
  if (!found) return { missing: `${kind} ${name} does not exist` };
  const bytes = (text: string): string => textOf(Buffer.from(text, "base64"));
  const plain = kind === "Secret" ? {} : found.data;
  const encoded = kind === "Secret" ? found.data : (found as ConfigMap).binaryData;
  const texts = [
    ...Object.entries(plain ?? {}).map(([at, text]) => [at, text.replace(/^\uFEFF/, "")] as const),
    ...Object.entries(encoded ?? {}).map(([at, text]) => [at, bytes(text)] as const),
  ].sort(([a], [b]) => (a < b ? -1 : 1));
  const wanted = texts.filter(([at]) => key === undefined || at === key);
  if (key !== undefined && wanted.length === 0) return { missing: `${kind} ${name} has no key ${key}` };
  return { texts: wanted.map(([at, text]) => ({ title: `${kind} ${name}, ${at}`, text })) };
}

/** Returns the instances' startup options, or undefined if no StatefulSet exists yet. */
async function startedWith(kube: Pick<Kube, "list">, { metadata }: Cluster): Promise<Values | undefined> {
  const labels = { [LABEL.cluster]: metadata.name, [LABEL.component]: "instance" };
  const kind = { apiVersion: "apps/v1", kind: "StatefulSet", namespace: metadata.namespace };
  const sets = await kube.list<StatefulSet>({ ...kind, labels });
  const own = sets.find((set) => (set.metadata.labels?.[LABEL.pool] ?? VOTERS) === VOTERS);
  return parseOptions(own?.spec?.template.metadata?.annotations?.[STARTED_WITH]);
}

interface Judged {
  readonly cluster: Cluster;
  readonly before: Values | undefined;
  readonly texts: readonly Text[];
}

interface Placed extends FileOption {
  readonly title: string;
}

/** Returns the valid options, and a report on the ignored lines. */
export function judged(
  rules: OptionRules["rules"],
  { cluster, before, texts }: Judged,
): Required<FoundOptions> {
  const read = texts.map(({ title, text }) => ({
    title,
    ...parseOptionFile(text, seriesOf(cluster.spec.version)),
  }));
  const own = new Set(Object.keys(cluster.spec.config ?? {}).map(bareOption));
  // The last occurrence of an option wins, however its name is spelled.
  const placed = new Map(
    read.flatMap(({ title, options }) =>
      options.map((option): [string, Placed] => [bareOption(option.name), { title, ...option }]),
    ),
  );
  for (const name of own) placed.delete(name);
  const refused = refusals(rules, cluster, placed);
  const kept = before ? fixed(before, placed, own) : new Map<string, OptionValue | undefined>();
  const lines = [
    ...read.flatMap(({ title, left }) =>
      left.map(({ line, name, why }) => ({ title, line, why: `${name} ${why}.` })),
    ),
    ...[...refused].map(([{ title, line, name }, why]) => ({ title, line, why: `${name} ${why}` })),
    ...[...kept.keys()].flatMap((name) => {
      const one = placed.get(name);
      return one
        ? [{ ...one, why: `${name} cannot be changed after creation. Create a new cluster to change it.` }]
        : [];
    }),
  ];
  const taken = [...placed.values()].filter((one) => !refused.has(one) && !kept.has(bareOption(one.name)));
  const stay = [...kept].flatMap(([name, value]) => (value === undefined ? [] : [[name, value] as const]));
  return {
    options: Object.fromEntries([...taken.map(({ name, value }) => [name, value] as const), ...stay]),
    told: { left: sentences(lines), others: read.flatMap(otherGroups) },
  };
}

/** One error can hide or cause another, so validation is repeated without the rejected options. */
const ROUNDS = 3;

function refusals(
  rules: OptionRules["rules"],
  cluster: Cluster,
  placed: ReadonlyMap<string, Placed>,
): ReadonlyMap<Placed, string> {
  const refused = new Map<Placed, string>();
  for (let round = 0; round < ROUNDS; round += 1) {
    const left = [...placed.values()].filter((one) => !refused.has(one));
    const options = Object.fromEntries(left.map(({ name, value }) => [name, value]));
    const { configFrom: _, ...spec } = cluster.spec;
    const found = rules({ ...cluster, spec: { ...spec, config: { ...options, ...spec.config } } });
    const errors = found.flatMap(({ severity, path: [, field, name], message }) => {
      const one = field === "config" ? left.find((option) => option.name === name) : undefined;
      return severity === "error" && one ? [[one, message] as const] : [];
    });
    if (errors.length === 0) break;
    for (const [one, message] of errors) if (!refused.has(one)) refused.set(one, message);
  }
  return refused;
}

/** Returns the immutable options that the files would change, with their original values. */
function fixed(
  before: Values,
  placed: ReadonlyMap<string, Placed>,
  own: ReadonlySet<string>,
): Map<string, OptionValue | undefined> {
  const differing = Object.entries(FIXED_OPTIONS).filter(([name, standard]) => {
    const [was, is] = [before[name], placed.get(name)?.value].map((one) => fixedValue(one ?? standard));
    return !own.has(name) && was !== is;
  });
  return new Map(differing.map(([name]) => [name, before[name]]));
}

/** Returns one message per file, with its lines in order. */
function sentences(
  lines: readonly { readonly title: string; readonly line: number; readonly why: string }[],
): string[] {
  const titles = [...new Set(lines.map(({ title }) => title))];
  return titles.map((title) => {
    const own = lines.filter((one) => one.title === title).sort((a, b) => a.line - b.line);
    return `Ignored in ${title}: ${own.map(({ line, why }) => `line ${line}: ${why}`).join(" ")}`;
  });
}

function otherGroups({
  title,
  others,
}: {
  readonly title: string;
  readonly others: readonly string[];
}): string[] {
  if (others.length === 0) return [];
  return [
    `${title}: ignored ${others.map((group) => `[${group}]`).join(", ")}, which this mysqld does not read.`,
  ];
}
