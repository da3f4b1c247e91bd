import { describe, expect, test } from "vitest";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../../../../test/kit/controller/fakes";
import { buildPodTemplate, type BundleContainerDefinition, type PodTemplateDefinition } from "./pod";
import { CONTAINER_SECURITY_CONTEXT, POD_SECURITY_CONTEXT } from "./security";
import { mountReadOnly } from "./volumes";

const container: BundleContainerDefinition = {
  name: "main",
  imageComponent: "porpoise",
  invocation: { bundle: "own.js", args: ["go"], files: ["node", "own.js"] },
  env: [],
  resources: { requests: { cpu: "1" } },
  volumes: [mountReadOnly({ name: "own", emptyDir: {} }, "/own")],
};
const beside: BundleContainerDefinition = { ...container, imageComponent: "engine" };
const cluster = buildSampleCluster({ imagePullPolicy: "Always", imagePullSecrets: [{ name: "registry" }] });
const own = { name: "own", mountPath: "/own", readOnly: true };
const bin = { name: "bin", mountPath: "/porpoise" };

interface Case {
  readonly name: string;
  readonly definition: Omit<PodTemplateDefinition, "graceSeconds">;
  /** The expected fields of the pod spec and of its only container. */
  readonly pod?: object;
  readonly mainContainer?: object;
  readonly absentFields?: readonly string[];
}

test.each<Case>([
  {
    name: "runs a bundle directly from the Porpoise image",
    definition: { container },
    pod: { volumes: [{ name: "own", emptyDir: {} }] },
    mainContainer: {
      image: SAMPLE_CONTROLLER_SETTINGS.images.porpoise,
      command: ["/porpoise/node", "/porpoise/own.js", "go"],
    },
    absentFields: ["initContainers", "imagePullSecrets", "affinity", "restartPolicy", "serviceAccountName"],
  },
  {
    name: "copies a bundle into another image with an init container that has limits",
    definition: { cluster, container: beside },
    pod: {
      initContainers: [
        expect.objectContaining({
          image: SAMPLE_CONTROLLER_SETTINGS.images.porpoise,
          imagePullPolicy: "Always",
          command: ["/porpoise/node", "/porpoise/install.js", "/porpoise-bin", "node", "own.js"],
          resources: { requests: { cpu: "1" }, limits: { cpu: "1" } },
          securityContext: CONTAINER_SECURITY_CONTEXT,
        }),
      ],
      volumes: [
        { name: "bin", emptyDir: {} },
        { name: "own", emptyDir: {} },
      ],
      imagePullSecrets: [{ name: "registry" }],
    },
    mainContainer: {
      image: "localhost/porpoise/mysql:9.7",
      imagePullPolicy: "Always",
      volumeMounts: [{ ...bin, readOnly: true }, own],
    },
  },
  {
    name: "mounts a bundle that is updated in place as writable",
    definition: {
      cluster,
      container: { ...beside, invocation: { bundle: "own.js", isUpdatedInPlace: true } },
    },
    mainContainer: { volumeMounts: [bin, own] },
  },
  {
    name: "uses spec.image only for MySQL containers",
    definition: { cluster: buildSampleCluster({ image: "corp/mysql:9" }), container },
    mainContainer: { image: SAMPLE_CONTROLLER_SETTINGS.images.porpoise },
  },
  {
    name: "omits settings that the user did not specify",
    definition: { options: { priorityClassName: "high", nodeSelector: undefined }, container },
    pod: { priorityClassName: "high", nodeSelector: { "kubernetes.io/os": "linux" } },
    absentFields: ["tolerations"],
  },
  {
    name: "never restarts a pod that runs to completion",
    definition: { runsOnce: true, serviceAccount: { serviceAccountName: "teller" }, container },
    pod: { restartPolicy: "Never", serviceAccountName: "teller" },
  },
])("$name", ({ definition, pod = {}, mainContainer = {}, absentFields = [] }) => {
  const { spec } = buildPodTemplate({
    settings: SAMPLE_CONTROLLER_SETTINGS,
    metadata: {},
    definition: { graceSeconds: 10, ...definition },
  });
  const always = {
    securityContext: POD_SECURITY_CONTEXT,
    terminationGracePeriodSeconds: 10,
    enableServiceLinks: false,
  };
  expect(spec).toMatchObject({ ...always, ...pod });
  expect(spec?.containers).toMatchObject([
    { name: "main", securityContext: CONTAINER_SECURITY_CONTEXT, ...mainContainer },
  ]);
  expect(Object.keys(spec ?? {}).filter((field) => absentFields.includes(field))).toEqual([]);
});

describe("without a Porpoise image", () => {
  const digest = "ab".repeat(32);
  const packages = (["agent", "backup"] as const).map((name) => ({ name, digest, pieces: 1 }));
  const imageless = { ...SAMPLE_CONTROLLER_SETTINGS, packages };
  const specOf = (definition: Omit<PodTemplateDefinition, "graceSeconds">) =>
    buildPodTemplate({ settings: imageless, metadata: {}, definition: { graceSeconds: 10, ...definition } })
      .spec;
  const sources = (name: string) => [{ configMap: { name: `porpoise-${name}-abababababababab` } }];
  const invocation = { bundle: "backup.js", args: ["list"] };

  test("gives a MySQL pod Node.js and its bundles, from ConfigMaps identified by digest", () => {
    const spec = specOf({ cluster, container: { ...beside, invocation: { bundle: "supervisor.js" } } });
    expect(spec?.containers[0]).toMatchObject({
      image: "localhost/porpoise/mysql:9.7",
      command: ["/porpoise/node", "/porpoise/supervisor.js"],
      volumeMounts: [{ ...bin, readOnly: true }, own],
    });
    const [installer] = spec?.initContainers ?? [];
    expect(installer?.image).toBe("docker.io/library/node:24-slim");
    expect(installer?.command?.slice(-3)).toEqual(["/porpoise-bin", "node", `agent:${digest}`]);
    expect(spec?.volumes).toContainEqual({ name: "packages", projected: { sources: sources("agent") } });
  });

  test("uses the Node.js image for a container that needs nothing else", () => {
    const spec = specOf({ cluster, container: { ...container, invocation } });
    expect(spec?.containers[0]).toMatchObject({
      image: "docker.io/library/node:24-slim",
      command: ["node", "/porpoise-bin/backup.js", "list"],
    });
    expect(spec?.initContainers?.[0]?.command?.slice(-2)).toEqual(["/porpoise-bin", `backup:${digest}`]);
    expect(spec?.volumes).toContainEqual({ name: "packages", projected: { sources: sources("backup") } });
  });
});

test("does not let a user override Porpoise's labels", () => {
  const { metadata } = buildPodTemplate({
    settings: SAMPLE_CONTROLLER_SETTINGS,
    metadata: { labels: { part: "ours" }, annotations: { note: "ours" } },
    definition: { graceSeconds: 10, options: { labels: { part: "theirs", team: "retail" } }, container },
  });
  expect(metadata).toEqual({ labels: { part: "ours", team: "retail" }, annotations: { note: "ours" } });
});

describe("a third-party container", () => {
  const definition = {
    name: "proxy",
    image: "haproxy:3.2",
    args: ["-f", "/own/haproxy.cfg"],
    env: [],
    resources: {},
    volumes: container.volumes,
    ports: [{ containerPort: 3306 }],
  };
  const specOf = (overrides: Partial<PodTemplateDefinition>) =>
    buildPodTemplate({
      settings: SAMPLE_CONTROLLER_SETTINGS,
      metadata: {},
      definition: { graceSeconds: 10, cluster, container: definition, ...overrides },
    }).spec;

  test("uses its image's entrypoint, with the restricted security context and no bundle", () => {
    expect(specOf({})).toEqual({
      enableServiceLinks: false,
      securityContext: POD_SECURITY_CONTEXT,
      terminationGracePeriodSeconds: 10,
      imagePullSecrets: [{ name: "registry" }],
      nodeSelector: { "kubernetes.io/os": "linux" },
      containers: [
        {
          name: "proxy",
          image: "haproxy:3.2",
          imagePullPolicy: "IfNotPresent",
          env: [],
          resources: {},
          args: ["-f", "/own/haproxy.cfg"],
          ports: [{ containerPort: 3306 }],
          securityContext: CONTAINER_SECURITY_CONTEXT,
          volumeMounts: [own],
        },
      ],
      volumes: [{ name: "own", emptyDir: {} }],
    });
  });

  test("can run alongside a Porpoise container", () => {
    const exporter = { ...definition, name: "exporter", volumes: [], command: ["/bin/exporter"] };
    const spec = specOf({ container: beside, sidecars: [exporter] });
    expect(spec?.containers.map(({ name, command }) => [name, command?.[0]])).toEqual([
      ["main", "/porpoise/node"],
      ["exporter", "/bin/exporter"],
    ]);
    expect(spec?.volumes).toEqual([
      { name: "bin", emptyDir: {} },
      { name: "own", emptyDir: {} },
    ]);
  });
});
