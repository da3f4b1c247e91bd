import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dump, loadAll } from "js-yaml";
import { describe, expect, test } from "vitest";
import {
  allWebhooksHaveCaBundle,
  preserveWebhookCaBundle,
  preserveWebhookUrl,
} from "../cli/porpoise/installation/preserveWebhooks";
import { packBundlesForConfigMaps } from "./images/packages";
import type { OperatorRbacRules } from "../cli/install/serviceAccounts";
import { PART_OF_PORPOISE_LABEL } from "../cli/install/manifest";
import { parseInstallOptions } from "../cli/install/options";
import type { DeploymentSpec } from "../cli/install/deployments";
import {
  buildInstallManifests,
  isWebhookConfiguration,
  computeBundleRevision,
  type InstallManifestInput,
  type KubernetesManifest,
} from "../cli/install/buildManifests";
import { annotateAgentRevision } from "../cli/install/deployments";

const TESTDATA = join(__dirname, "testdata");
/** The output of `pepr build` 1.1.4, with the certificates, token and module shortened. */
const generated = loadAll(readFileSync(join(TESTDATA, "pepr-build.yaml"), "utf8")) as KubernetesManifest[];
const crd: KubernetesManifest = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "ours" },
};
const IMAGE_ENV = { PORPOISE_IMAGE: "localhost/porpoise/porpoise:0.1.0" };
const options = parseInstallOptions(IMAGE_ENV);
/** A sample of the rules in package.json. The golden file tests only their structure. */
const rbac: OperatorRbacRules = {
  rbac: [
    { apiGroups: ["porpoise.dev"], resources: ["mysqlclusters"], verbs: ["get", "list", "watch", "patch"] },
    {
      apiGroups: ["admissionregistration.k8s.io"],
      resources: ["mutatingwebhookconfigurations"],
      resourceNames: ["pepr-porpoise"],
      verbs: ["get", "patch"],
    },
    {
      apiGroups: [""],
      resources: ["secrets"],
      resourceNames: ["pepr-porpoise-tls"],
      verbs: ["get", "patch"],
    },
  ],
  rbacAdmission: [{ apiGroups: ["storage.k8s.io"], resources: ["storageclasses"], verbs: ["get", "list"] }],
};
const packages = (["module", "agent", "backup"] as const).map((name) =>
  packBundlesForConfigMaps(name, { [`${name}.js`]: Buffer.from(name) }),
);
const install = (change: Partial<InstallManifestInput> = {}) =>
  buildInstallManifests({
    generated,
    crds: [crd],
    rbac,
    revision: computeBundleRevision("the bundle"),
    packages,
    options,
    ...change,
  });
const manifests = install();
const imageless = install({ options: parseInstallOptions({}) });

const isProgram = ({ kind }: KubernetesManifest) => ["ConfigMap", "Deployment"].includes(kind);

test.each([
  ["install.yaml", manifests],
  ["imageless.yaml", imageless.filter(isProgram)],
])("the installation matches the golden file %s (UPDATE_GOLDEN=1 rewrites it)", (name, all) => {
  const file = join(TESTDATA, name);
  const text = all.map((manifest) => dump(manifest, { lineWidth: -1, noRefs: true })).join("---\n");
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(file, text);
  expect(text).toBe(readFileSync(file, "utf8"));
});

test("installing without a Porpoise image changes only the ConfigMaps and Deployments", () => {
  const others = (all: readonly KubernetesManifest[]) => all.filter((one) => !isProgram(one));
  expect(others(imageless)).toEqual(others(manifests));
});

test("CRDs are applied before the objects that use them, and webhooks last", () => {
  const kinds = manifests.map(({ kind }) => kind);
  expect(kinds.slice(-2)).toEqual(["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"]);
  expect(kinds.slice(0, 3)).toEqual(["Namespace", "CustomResourceDefinition", "CustomResourceDefinition"]);
});

test("the operator's pods restart when the bundle changes, not after every build", () => {
  const pods = (bundle: string) =>
    JSON.stringify(
      install({ revision: computeBundleRevision(bundle) }).filter(({ kind }) => kind === "Deployment"),
    );
  expect(pods("a")).toBe(pods("a"));
  expect(pods("a")).not.toBe(pods("b"));
  expect(pods("a")).not.toContain("buildTimestamp");
});

test("a new agent bundle restarts only the controller, which delivers it to running pods", () => {
  const changed = (agent: string) =>
    annotateAgentRevision(manifests, computeBundleRevision(agent)).filter((one, i) => one !== manifests[i]);
  expect(changed("a").map(({ metadata }) => metadata.name)).toEqual(["pepr-porpoise-watcher"]);
  expect(JSON.stringify(changed("a"))).toBe(JSON.stringify(changed("a")));
  expect(JSON.stringify(changed("a"))).not.toBe(JSON.stringify(changed("b")));
});

test("every installed object has the label that uninstall and prune select by", () => {
  expect(
    manifests.filter(({ metadata }) => metadata.labels?.["app.kubernetes.io/part-of"] !== "porpoise"),
  ).toEqual([]);
  expect(Object.keys(PART_OF_PORPOISE_LABEL)).toEqual(["app.kubernetes.io/part-of"]);
});

test("every CRD is annotated so that Helm keeps it", () => {
  const kinds = manifests.filter(({ kind }) => kind === "CustomResourceDefinition");
  expect(kinds.map(({ metadata }) => metadata.annotations?.["helm.sh/resource-policy"])).toEqual([
    "keep",
    "keep",
  ]);
});

interface WebhookScope {
  readonly failurePolicy: string;
  readonly namespaceSelector: { readonly matchExpressions: readonly object[] };
  readonly rules: readonly { readonly apiGroups: readonly string[] }[];
}
const webhooksOf = (list: readonly KubernetesManifest[]) =>
  list.filter(isWebhookConfiguration).flatMap((manifest) => manifest["webhooks"] as WebhookScope[]);

test("the webhooks fail closed, match only Porpoise's kinds, and skip kube-system and pepr-system", () => {
  const webhooks = webhooksOf(manifests);
  expect(webhooks).toHaveLength(2);
  for (const webhook of webhooks) {
    expect(webhook.failurePolicy).toBe("Fail");
    expect(
      webhook.rules.flatMap(({ apiGroups }) => apiGroups).filter((group) => group !== "porpoise.dev"),
    ).toEqual([]);
    expect(webhook.namespaceSelector.matchExpressions).toEqual([
      { key: "kubernetes.io/metadata.name", operator: "NotIn", values: ["kube-system", "pepr-system"] },
    ]);
  }
});

test("the operator's priority class has the ResourceQuota that GKE requires", () => {
  const classes = manifests
    .filter(({ kind }) => kind === "Deployment")
    .map((one) => (one["spec"] as DeploymentSpec).template.spec["priorityClassName"]);
  const quotas = manifests.filter(({ kind }) => kind === "ResourceQuota");
  expect(quotas.map(({ metadata, spec }) => [metadata.namespace, spec])).toEqual([
    [
      "pepr-system",
      {
        hard: { pods: "100" },
        scopeSelector: {
          matchExpressions: [{ scopeName: "PriorityClass", operator: "In", values: [...new Set(classes)] }],
        },
      },
    ],
  ]);
});

interface ServiceSpec {
  readonly ports: readonly { readonly port: number; readonly targetPort: number | string }[];
}

test("the Service targets the webhook port by name, so that all pods stay reachable while the port changes", () => {
  const moved = install({ options: parseInstallOptions({ ...IMAGE_ENV, PORPOISE_WEBHOOK_PORT: "10250" }) });
  const of = (kind: string, list: readonly KubernetesManifest[]) =>
    list.find((one) => one.kind === kind && one.metadata.name === "pepr-porpoise")?.["spec"];
  const { ports } = of("Service", moved) as ServiceSpec;
  expect(ports.find(({ port }) => port === 443)?.targetPort).toBe("https");
  expect(of("Service", moved)).toEqual(of("Service", manifests));
  const containers = [manifests, moved].map(
    (list) => (of("Deployment", list) as DeploymentSpec).template.spec.containers[0],
  );
  expect(containers.map((one) => one?.ports)).toEqual(
    [3000, 10_250].map((port) => [
      { containerPort: port, name: "https" },
      { containerPort: 8081, name: "metrics" },
    ]),
  );
  // The previous release uses the same port name.
  expect(
    containers.map((one) => one?.env?.find(({ name }) => name === "PORPOISE_WEBHOOK_PORT")?.value),
  ).toEqual([undefined, "10250"]);
});

test("the admission disruption budget allows a drain with any number of replicas", () => {
  const budgets = manifests.filter(({ kind }) => kind === "PodDisruptionBudget").map(({ spec }) => spec);
  expect(budgets).toEqual([
    {
      maxUnavailable: 1,
      selector: { matchLabels: { app: "pepr-porpoise", "pepr.dev/controller": "admission" } },
    },
  ]);
});

describe("an installation that watches two namespaces", () => {
  const limited = install({
    options: parseInstallOptions({ ...IMAGE_ENV, PORPOISE_NAMESPACES: "shop, retail,shop" }),
  });
  const listPermissions = (list: readonly KubernetesManifest[], kind: string) =>
    list
      .filter((manifest) => manifest.kind === kind)
      .map(({ metadata, rules }) => ({
        at: `${metadata.namespace ?? ""}/${metadata.name}`,
        resources: (rules as { resources: string[] }[]).flatMap(({ resources }) => resources),
      }));

  test("calls the webhooks only for those namespaces", () => {
    expect(webhooksOf(limited).map(({ namespaceSelector }) => namespaceSelector.matchExpressions)).toEqual(
      Array(2).fill([{ key: "kubernetes.io/metadata.name", operator: "In", values: ["retail", "shop"] }]),
    );
  });

  test("has no permissions elsewhere, except on cluster-scoped resources and in its own namespace", () => {
    const clusterWide = listPermissions(limited, "ClusterRole").flatMap(({ resources }) => resources);
    expect(new Set(clusterWide)).toEqual(
      new Set(
        listPermissions(manifests, "ClusterRole").flatMap(({ resources }) =>
          resources.filter((one) => CLUSTER_SCOPED.includes(one)),
        ),
      ),
    );
    const where = new Set(listPermissions(limited, "Role").map(({ at }) => at.split("/")[0]));
    expect([...where].sort()).toEqual(["pepr-system", "retail", "shop"]);
  });

  test("has the same permissions in a watched namespace as a cluster-wide installation", () => {
    const wide = listPermissions(manifests, "ClusterRole").find(({ at }) => at === "/pepr-porpoise-watcher")!;
    const there = listPermissions(limited, "Role").find(({ at }) => at === "retail/pepr-porpoise-watcher")!;
    expect(there.resources).toEqual(wide.resources.filter((one) => !CLUSTER_SCOPED.includes(one)));
  });

  test("passes the namespaces to both Deployments", () => {
    const known = limited
      .filter(({ kind }) => kind === "Deployment")
      .map((manifest) =>
        JSON.stringify(manifest).includes('{"name":"PORPOISE_NAMESPACES","value":"retail,shop"}'),
      );
    expect(known).toEqual([true, true]);
  });

  test("rejects invalid and reserved namespace names", () => {
    for (const wrong of ["Retail", "a b", "kube-system", "pepr-system"])
      expect(() => parseInstallOptions({ PORPOISE_NAMESPACES: wrong })).toThrow(`got ${wrong}`);
  });
});

const CLUSTER_SCOPED = [
  "storageclasses",
  "mutatingwebhookconfigurations",
  "validatingwebhookconfigurations",
  "nodes",
  "namespaces",
];

interface Client {
  readonly clientConfig: { readonly caBundle?: string; readonly service: { readonly path: string } };
}
const clientsOf = (list: readonly KubernetesManifest[]) =>
  list
    .filter(isWebhookConfiguration)
    .flatMap((manifest) => manifest["webhooks"] as Client[])
    .map(({ clientConfig }) => ({ path: clientConfig.service.path, caBundle: clientConfig.caBundle }));
const path = (list: readonly KubernetesManifest[]) =>
  JSON.stringify(list).match(/"PEPR_API_PATH","value":"([^"]+)"/)?.[1];

test("the manifests contain no build-specific key, certificate or URL, so reapplying them interrupts nothing", () => {
  expect(manifests.filter(({ kind }) => kind === "Secret")).toEqual([]);
  expect(clientsOf(manifests)).toEqual([
    { path: "/mutate/porpoise", caBundle: undefined },
    { path: "/validate/porpoise", caBundle: undefined },
  ]);
  expect(path(manifests)).toBe("porpoise");
});

/** Builds the webhook configurations as a previous release installed them. */
const buildInstalledWebhooks = (url: string, caBundle?: string): KubernetesManifest[] =>
  manifests.filter(isWebhookConfiguration).map((manifest) => {
    const webhooks = (manifest["webhooks"] as Client[]).map((webhook) => ({
      ...webhook,
      clientConfig: {
        service: {
          ...webhook.clientConfig.service,
          path: webhook.clientConfig.service.path.replace("porpoise", url),
        },
        ...(caBundle !== undefined && { caBundle }),
      },
    }));
    return { ...manifest, webhooks };
  });

test("a first installation applies the manifests unchanged", () => {
  expect(preserveWebhookUrl(manifests, [])).toEqual(manifests);
  expect(manifests.map((manifest) => preserveWebhookCaBundle(manifest, undefined))).toEqual(manifests);
});

test("an upgrade keeps the previous release's webhook CA and URL, so that no request fails", () => {
  const installed = buildInstalledWebhooks("token-of-old", "T0xE");
  const kept = preserveWebhookUrl(manifests, installed);
  const applied = kept
    .filter(isWebhookConfiguration)
    .map((manifest, i) => preserveWebhookCaBundle(manifest, installed[i]));
  expect(clientsOf(applied)).toEqual([
    { path: "/mutate/token-of-old", caBundle: "T0xE" },
    { path: "/validate/token-of-old", caBundle: "T0xE" },
  ]);
  expect(path(kept)).toBe("token-of-old");
});

test("a webhook counts as trusted once it has a CA bundle", () => {
  expect(buildInstalledWebhooks("porpoise").map(allWebhooksHaveCaBundle)).toEqual([false, false]);
  expect(buildInstalledWebhooks("porpoise", "T0xE").map(allWebhooksHaveCaBundle)).toEqual([true, true]);
});
