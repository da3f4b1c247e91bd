/**
 * Generates the Helm chart dist/porpoise-chart. It starts from the objects of `buildInstallManifests`, so
 * that there is one source of truth, and replaces each configurable field with a template expression. The
 * static parts (values, their schema, helpers and notes) are in charts/porpoise.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dump, load } from "js-yaml";
import { PART_IMAGES } from "../api/mysql/images";
import { accounts, type Rbac } from "./install/accounts";
import {
  PART_OF,
  WATCHER,
  WEBHOOK_PORT,
  WEBHOOK_PORT_NAME,
  isWebhook,
  type InstallOptions,
  type Manifest,
} from "./install/manifest";
import { openshiftRights } from "./install/openshift";
import { readOptions } from "./install/options";
import type { DeploymentSpec } from "./install/workloads";

const SOURCES = join(__dirname, "..", "charts", "porpoise");
/** The CRDs are not in crds/, because Helm never upgrades the files in that directory. */
const KINDS = "kinds";
const SCHEMA = "values.schema.json";

export interface ChartInput {
  readonly version: string;
  readonly pepr: Rbac;
}

export type ManifestsFor = (options: InstallOptions) => readonly Manifest[];

/**
 * Writes the chart from the manifests for the default options, so that only Helm values configure it.
 * Otherwise the build's environment variables would end up in the templates, and duplicate any matching
 * value.
 */
export function writeChart(directory: string, manifestsFor: ManifestsFor, input: ChartInput): void {
  const of = (image: string) => manifestsFor(readOptions({ PORPOISE_IMAGE: image }));
  const forms = { manifests: of("own"), imageless: of("") };
  const fresh = `${directory}.${process.pid}`;
  rmSync(fresh, { recursive: true, force: true });
  cpSync(SOURCES, fresh, { recursive: true });
  mkdirSync(join(fresh, KINDS), { recursive: true });
  for (const [file, text] of Object.entries(chartFiles(forms, input))) writeFileSync(join(fresh, file), text);
  const chart = load(readFileSync(join(SOURCES, "Chart.yaml"), "utf8")) as object;
  const { version } = input;
  writeFileSync(join(fresh, "Chart.yaml"), dump({ ...chart, version, appVersion: version }));
  writeFileSync(join(fresh, SCHEMA), withImages(readFileSync(join(SOURCES, SCHEMA), "utf8")));
  rmSync(directory, { recursive: true, force: true });
  cpSync(fresh, directory, { recursive: true });
  rmSync(fresh, { recursive: true });
}

/** The manifests with and without a Porpoise image. Their Deployments differ. */
interface Forms {
  readonly manifests: readonly Manifest[];
  readonly imageless: readonly Manifest[];
}

/** Returns the text of each generated file, keyed by its path in the chart. */
export function chartFiles({ manifests, imageless }: Forms, { pepr }: ChartInput): Record<string, string> {
  const of = (...kinds: string[]) => manifests.filter(({ kind }) => kinds.includes(kind));
  const crds = of("CustomResourceDefinition");
  return {
    ...Object.fromEntries(crds.map((crd) => [`${KINDS}/${crd.metadata.name}.yaml`, yaml(crd)])),
    "templates/_images.tpl": IMAGE_HELPER,
    "templates/kinds.yaml": KIND_TEMPLATE,
    "templates/namespace.yaml": when(".Values.namespace.create", documents(of("Namespace"))),
    "templates/accounts.yaml": accountTemplate(pepr),
    "templates/services.yaml": documents(of("Service")),
    "templates/budget.yaml": documents(of("PodDisruptionBudget")),
    "templates/quota.yaml": when(
      'include "porpoise.priorityClasses" .',
      documents(of("ResourceQuota").map(quotaTemplate)),
    ),
    "templates/network.yaml": when(
      ".Values.networkPolicy.enabled",
      documents(of("NetworkPolicy").map(policyTemplate)),
    ),
    "templates/deployments.yaml": [
      "{{- if .Values.image.repository }}\n",
      documents(of("Deployment").map(deploymentTemplate)),
      `{{- else }}\n${requirePackages(imageless)}`,
      documents(imageless.filter(({ kind }) => kind === "Deployment").map(deploymentTemplate)),
      "{{- end }}\n",
    ].join(""),
    "templates/webhooks.yaml": documents(manifests.filter(isWebhook).map(webhookTemplate)),
  };
}

/**
 * Helm stores a release in one Secret, which is too small for the bundles, so the user must apply them first.
 * The check is skipped when there is no cluster to query, as with `helm template`.
 */
function requirePackages(manifests: readonly Manifest[]): string {
  const [first] = manifests.filter(({ kind }) => kind === "ConfigMap");
  if (!first) return "";
  const { name, namespace = "" } = first.metadata;
  const isThere = `lookup "v1" "ConfigMap" "${namespace}" "${name}"`;
  const said = `ConfigMap ${name} was not found in ${namespace}: apply the ConfigMaps of this release first (docs/install.md, Helm), or set image.repository`;
  return `{{- if and (lookup "v1" "Namespace" "" "kube-system") (not (${isThere})) }}{{ fail "${said}" }}{{ end }}\n`;
}

/** Excludes the Porpoise image, whose value has several fields that charts/porpoise combines. */
const OTHER_IMAGES = Object.values(PART_IMAGES).filter(({ value }) => value !== PART_IMAGES.porpoise.value);

/** A template helper that sets an environment variable for each image that the values specify. */
const IMAGE_HELPER = `{{- define "porpoise.images" -}}
${OTHER_IMAGES.map(
  ({ variable, value }) => `{{- with .Values.${value} }}
- name: ${variable}
  value: {{ . | quote }}
{{- end }}
`,
).join("")}{{- end }}
`;

/** Adds the image settings to the values schema. */
function withImages(text: string): string {
  const schema = JSON.parse(text) as { readonly properties: object };
  const images = Object.fromEntries(OTHER_IMAGES.map(({ value }) => [value, { type: "string" }]));
  return JSON.stringify({ ...schema, properties: { ...schema.properties, ...images } }, undefined, 2);
}

const KIND_TEMPLATE = `{{- if .Values.crds.install }}
{{- range $path, $_ := .Files.Glob "${KINDS}/*.yaml" }}
---
{{ $.Files.Get $path }}
{{- end }}
{{- end }}
`;

/** Marks a scalar that a template expression produces. */
const value = (expression: string): string => `@@{{ ${expression} }}@@`;
/** Marks a list or map that a template expression produces under its key. */
const block = (expression: string): string => `@@block ${expression}@@`;
/** Marks a value whose key is omitted when the value is empty. */
const optional = (expression: string): string => `@@optional ${expression}@@`;

interface Webhook {
  readonly clientConfig: object;
}

function webhookTemplate(manifest: Manifest): Manifest {
  const webhooks = (manifest["webhooks"] as readonly Webhook[]).map((webhook) => ({
    ...webhook,
    clientConfig: { ...webhook.clientConfig, caBundle: optional(".Values.webhook.caBundle") },
    namespaceSelector: { matchExpressions: [block('include "porpoise.watched" .')] },
  }));
  return { ...manifest, webhooks };
}

interface PolicyRule {
  readonly to?: readonly object[];
  readonly ports: readonly { readonly port: number }[];
}

interface PolicySpec {
  readonly ingress: readonly PolicyRule[];
  readonly egress: readonly PolicyRule[];
}

const hasPort = ({ ports }: PolicyRule, wanted: number): boolean => ports.some(({ port }) => port === wanted);

/** Agents run in the namespaces that Porpoise watches. */
const watchedPeer = (peer: object): object => ({
  ...peer,
  namespaceSelector: block('include "porpoise.agentNamespaces" .'),
});

/** The API server's egress rule is the only one, apart from DNS, that has no destination. */
function policyTemplate(manifest: Manifest): Manifest {
  const spec = manifest["spec"] as PolicySpec;
  const egress = spec.egress.map((rule) => {
    if (rule.to) return { ...rule, to: rule.to.map(watchedPeer) };
    if (hasPort(rule, 53)) return rule;
    return { ...rule, ports: block('include "porpoise.apiServerPorts" .') };
  });
  const ingress = spec.ingress.map((rule) =>
    hasPort(rule, WEBHOOK_PORT) ? block('include "porpoise.webhookIngress" .') : rule,
  );
  return { ...manifest, spec: { ...spec, ingress, egress } };
}

interface QuotaSpec {
  readonly scopeSelector: { readonly matchExpressions: readonly object[] };
}

/** Applies the quota to the priority classes that the values specify. */
function quotaTemplate(manifest: Manifest): Manifest {
  const spec = manifest["spec"] as QuotaSpec;
  const values = block('include "porpoise.priorityClasses" .');
  const matchExpressions = spec.scopeSelector.matchExpressions.map((one) => ({ ...one, values }));
  return { ...manifest, spec: { ...spec, scopeSelector: { matchExpressions } } };
}

interface Env {
  readonly name: string;
  readonly value?: string;
}

function deploymentTemplate(manifest: Manifest): Manifest {
  const isWatcher = manifest.metadata.name === WATCHER;
  const own = isWatcher ? ".Values.controller" : ".Values.admission";
  const spec = manifest["spec"] as DeploymentSpec;
  const { template } = spec;
  const isOwn = template.spec.initContainers === undefined;
  const standard = PART_IMAGES.node.standard;
  const image = value(isOwn ? 'include "porpoise.image" .' : `.Values.nodeImage | default "${standard}"`);
  const imagePullPolicy = value(".Values.image.pullPolicy");
  const resources = block(`toYaml ${own}.resources`);
  const env = (one: Env): Env => {
    if (one.name === PART_IMAGES.porpoise.variable) return { ...one, value: isOwn ? image : "" };
    return one.name === "LOG_LEVEL" ? { ...one, value: value(".Values.logLevel") } : one;
  };
  const containers = template.spec.containers.map((container) => ({
    ...container,
    image,
    imagePullPolicy,
    resources,
    ports: (container.ports ?? []).map((one) =>
      one.name === WEBHOOK_PORT_NAME ? { ...one, containerPort: value(".Values.webhook.port") } : one,
    ),
    env: [...(container.env ?? []).map(env), block('include "porpoise.environment" .')],
  }));
  const volumes = (template.spec.volumes ?? []).map((volume) =>
    volume.name === "tls-certs"
      ? { ...volume, secret: { ...volume.secret, secretName: value('include "porpoise.tlsSecret" .') } }
      : volume,
  );
  const installers = template.spec.initContainers?.map((one) => ({
    ...one,
    image,
    imagePullPolicy,
    resources,
  }));
  const pod = {
    ...template.spec,
    ...(installers && { initContainers: installers }),
    containers,
    volumes,
    priorityClassName: optional(`${own}.priorityClassName`),
    imagePullSecrets: optional(".Values.imagePullSecrets"),
    nodeSelector: optional(`${own}.nodeSelector`),
    tolerations: [...(template.spec.tolerations ?? []), block(`include "porpoise.items" ${own}.tolerations`)],
  };
  const replicas = isWatcher ? spec.replicas : value(`${own}.replicas`);
  return { ...manifest, spec: { ...spec, replicas, template: { ...template, spec: pod } } };
}

/** Renders both the cluster-wide and the per-namespace roles of each ServiceAccount. */
function accountTemplate(rbac: Rbac): string {
  const each = value(".");
  const isEach = ({ metadata }: Manifest) => metadata.namespace === each;
  const everywhere = accounts(rbac, []).map(labelled);
  const single = accounts(rbac, [each]).map(labelled);
  const isCluster = ({ kind }: Manifest) => kind.startsWith("Cluster");
  return [
    documents(everywhere.filter((one) => !isCluster(one))),
    when(".Values.openshift", documents([labelled(openshiftRights)])),
    "{{- if .Values.watchNamespaces }}\n",
    documents(single.filter(isCluster)),
    "{{- range .Values.watchNamespaces }}\n",
    documents(single.filter(isEach)),
    "{{- end }}\n{{- else }}\n",
    documents(everywhere.filter(isCluster)),
    "{{- end }}\n",
  ].join("");
}

function labelled(manifest: Manifest): Manifest {
  return { ...manifest, metadata: { ...manifest.metadata, labels: PART_OF } };
}

function when(condition: string, text: string): string {
  return `{{- if ${condition} }}\n${text}{{- end }}\n`;
}

function documents(manifests: readonly Manifest[]): string {
  return manifests.map((manifest) => `---\n${templated(yaml(manifest))}`).join("");
}

function yaml(manifest: Manifest): string {
  return dump(manifest, { lineWidth: -1, noRefs: true });
}

/**
 * Replaces markers with template expressions. @throws if other text looks like a template expression to Helm.
 */
export function templated(text: string): string {
  const marked = /'?@@(?:\{\{ (?<scalar>.*?) \}\}|(?<form>block|optional) (?<body>.*?))@@'?/;
  return text
    .split("\n")
    .map((line) => {
      const found = marked.exec(line);
      if (!found) {
        if (line.includes("{{"))
          throw new Error(`a manifest contains "{{", which Helm would treat as a template: ${line}`);
        return line;
      }
      return expression(line, found);
    })
    .join("\n");
}

function expression(line: string, found: RegExpExecArray): string {
  const { scalar, form, body = "" } = found.groups ?? {};
  const before = line.slice(0, found.index);
  // For a list item, this is the column of its dash.
  const depth = before.search(/\S|$/);
  if (scalar !== undefined) {
    const isNumber = /\.(replicas|port)$/.test(scalar);
    // js-yaml doubles single quotes, but none of these expressions contains one.
    return `${before}{{ ${scalar}${isNumber ? "" : " | quote"} }}${line.slice(found.index + found[0].length)}`;
  }
  const isItem = before.trim() === "-";
  if (form === "optional") {
    const key = before.trimEnd();
    const isScalar = /(priorityClassName|caBundle)$/.test(body);
    const inner = isScalar ? `${key} {{ . | quote }}` : `${key}\n{{ toYaml . | indent ${depth + 2} }}`;
    return `${" ".repeat(depth)}{{- with ${body} }}\n${inner}\n${" ".repeat(depth)}{{- end }}`;
  }
  if (isItem && body.includes("watched")) return `${before}{{ ${body} | nindent ${depth + 2} | trim }}`;
  if (isItem) return `${" ".repeat(depth)}{{- ${body} | nindent ${depth} }}`;
  // If the key follows a list dash, the dash counts as indentation.
  return `${before.trimEnd()}\n{{ ${body} | trim | indent ${before.search(/[^\s-]/) + 2} }}`;
}
