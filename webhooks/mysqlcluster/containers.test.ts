import { expect, test } from "vitest";
import { buildMemberPodTemplate } from "../../capabilities/scaling/instances/pod";
import { resolveClusterForGroup } from "../../capabilities/core/cluster/cluster";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../../test/kit/controller/fakes";
import { listDeclaredMembers } from "../../api/kinds/members";
import { validateContainersAndVolumes } from "./containers";
import {
  RESERVED_CONTAINER_NAMES,
  RESERVED_CONTAINER_PORTS,
  RESERVED_VOLUME_NAMES,
} from "./reservedPodNames";
import { validatePodSettings } from "./pod";
import { runRule } from "../../test/samples/webhookCluster";

/** The schema declares only some fields of Kubernetes objects, but users may write any of them. */
const validate = (next: object, previous?: object): string[] =>
  [validateContainersAndVolumes, validatePodSettings].flatMap((rule) => runRule(rule, next, previous));

const tail = { name: "tail", image: "busybox" };
const logs = { name: "logs-of-mysql", emptyDir: {} };

test.each<[name: string, written: object, expected: string[]]>([
  [
    "accepts a sidecar, a volume and its mount",
    {
      pod: {
        sidecars: [
          {
            ...tail,
            ports: [{ containerPort: 9000 }],
            livenessProbe: { exec: {} },
            volumeMounts: [
              { name: "data", mountPath: "/mysql", readOnly: true },
              { name: "logs-of-mysql", mountPath: "/out" },
            ],
          },
        ],
        volumes: [logs],
        volumeMounts: [{ name: "logs-of-mysql", mountPath: "/scratch" }],
        envFrom: [{ configMapRef: { name: "proxy-settings" } }],
      },
    },
    [],
  ],
  [
    "rejects a sidecar with a reserved name",
    { pod: { sidecars: [{ name: "mysql" }] } },
    ["spec.pod.sidecars[0].name: is reserved; got mysql. Choose a different value."],
  ],
  [
    "rejects an init container with a reserved name",
    { pod: { initContainers: [tail, { name: "porpoise" }] } },
    ["spec.pod.initContainers[1].name: is reserved; got porpoise. Choose a different value."],
  ],
  [
    "rejects names that are invalid in Kubernetes",
    { pod: { sidecars: [{ ...tail, name: "Tail_1" }], volumes: [{ name: "a.b" }] } },
    [
      "spec.pod.sidecars[0].name: must consist of lower-case letters, digits and dashes; got Tail_1. Choose a different value.",
      "spec.pod.volumes[0].name: must consist of lower-case letters, digits and dashes; got a.b. Choose a different value.",
    ],
  ],
  [
    "rejects two containers with the same name",
    { pod: { initContainers: [tail], sidecars: [tail] } },
    ["spec.pod.sidecars[0].name: is already used by an init container; got tail. Choose a different value."],
  ],
  [
    "rejects reserved ports",
    { pod: { sidecars: [{ ...tail, ports: [{ containerPort: 3306 }, { containerPort: 9443 }] }] } },
    [
      "spec.pod.sidecars[0].ports[0].containerPort: is reserved; got 3306. Choose a different value.",
      "spec.pod.sidecars[0].ports[1].containerPort: is reserved; got 9443. Choose a different value.",
    ],
  ],
  [
    "rejects a misspelt field and a missing image",
    { pod: { sidecars: [{ ...tail, volumeMount: [] }, { name: "b" }, { name: "c", image: "" }] } },
    [
      "spec.pod.sidecars[0].volumeMount: unknown to Kubernetes. Use volumeMounts.",
      "spec.pod.sidecars[1].image: is required. Set the container image.",
      'spec.pod.sidecars[2].image: is required; got "". Set the container image.',
    ],
  ],
  [
    "rejects a readiness probe on a sidecar, except in a Job",
    {
      pod: {
        sidecars: [{ ...tail, readinessProbe: { httpGet: { port: 80 } } }],
        initContainers: [{ name: "mesh", image: "m", restartPolicy: "Always", readinessProbe: {} }],
      },
      backup: { job: { pod: { sidecars: [{ ...tail, readinessProbe: {} }] } } },
    },
    [
      "spec.pod.initContainers[0].readinessProbe: is not allowed, because a failing probe would remove MySQL from its Services and block node drains. Use a livenessProbe.",
      "spec.pod.sidecars[0].readinessProbe: is not allowed, because a failing probe would remove MySQL from its Services and block node drains. Use a livenessProbe.",
    ],
  ],
  [
    "rejects a reserved volume name in a pool",
    { readReplicas: [{ name: "r", pod: { volumes: [{ name: "data" }] } }] },
    ["spec.readReplicas[0].pod.volumes[0].name: is reserved; got data. Choose a different value."],
  ],
  [
    "rejects a hostPath volume",
    { witness: { pod: { volumes: [{ name: "n", hostPath: { path: "/var" } }] } } },
    [
      "spec.witness.pod.volumes[0].hostPath: not allowed; got /var. Use a StorageClass that provides local volumes.",
    ],
  ],
  [
    "rejects mounts over the directories of the operator and the image",
    {
      pod: {
        volumes: [logs],
        volumeMounts: ["/data/", "/", "/database", "/var/../data/x", "/usr"].map((mountPath) => ({
          name: logs.name,
          mountPath,
        })),
      },
    },
    ["/data/", "/", "/var/../data/x", "/usr"].map(
      (path, i) =>
        `spec.pod.volumeMounts[${[0, 1, 3, 4][i]}].mountPath: is reserved; got ${path}. Choose a different value.`,
    ),
  ],
  [
    "rejects mounts of unknown or reserved volumes",
    {
      pod: {
        volumeMounts: [{ name: "no", mountPath: "/x" }],
        sidecars: [
          {
            ...tail,
            volumeMounts: [
              { name: "data", mountPath: "/d" },
              { name: "secrets", mountPath: "/s" },
            ],
          },
        ],
      },
    },
    [
      "spec.pod.volumeMounts[0].name: no volume has this name; got no. Add it to volumes.",
      "spec.pod.sidecars[0].volumeMounts[0].name: only MySQL may write to the data volume; got data. Set readOnly: true.",
      "spec.pod.sidecars[0].volumeMounts[1].name: is reserved; got secrets. Add a volume of your own.",
    ],
  ],
  [
    "rejects a pool that drops the volume of an inherited mount",
    {
      pod: { volumes: [logs], volumeMounts: [{ name: logs.name, mountPath: "/x" }] },
      readReplicas: [{ name: "r", pod: { volumes: [] } }],
    },
    [
      "spec.readReplicas[0].pod.volumeMounts[0].name: no volume has this name; got logs-of-mysql. Add it to volumes.",
    ],
  ],
  [
    "rejects an extra volume with a reserved name and path",
    { storage: { extra: [{ name: "data", size: "1Gi", mountPath: "/data/x" }] } },
    [
      "spec.storage.extra[0].name: is reserved; got data. Choose a different value.",
      "spec.storage.extra[0].mountPath: is reserved; got /data/x. Choose a different value.",
    ],
  ],
  [
    "rejects an envFrom entry without a source",
    { pod: { envFrom: [{ name: "settings" }] } },
    [
      'spec.pod.envFrom[0]: must refer to exactly one ConfigMap or Secret; got {"name":"settings"}. Set configMapRef.name or secretRef.name.',
    ],
  ],
  [
    "rejects running as root, and a container-level user",
    { pod: { securityContext: { runAsUser: 0 }, containerSecurityContext: { runAsUser: 1000 } } },
    [
      "spec.pod.securityContext.runAsUser: MySQL does not run as root; got 0. Remove it, or use a non-root UID.",
      "spec.pod.containerSecurityContext.runAsUser: must be set at the pod level; got 1000. Set it in securityContext.",
    ],
  ],
  [
    "warns about lifecycle hooks and a shared PVC",
    {
      pod: {
        terminationGracePeriodSeconds: 90,
        lifecycle: { postStart: { exec: {} }, preStop: { sleep: { seconds: 5 } } },
        volumes: [{ name: "shared", persistentVolumeClaim: { claimName: "dumps" } }],
      },
    },
    [
      "advice: volume shared: all pods share PVC dumps. Unless it is ReadWriteMany, pods on other nodes cannot start. Use an ephemeral volume to give each pod its own.",
      "advice: postStart: if this hook fails, Kubernetes kills and restarts the MySQL container.",
      "advice: preStop: MySQL starts shutting down only after this hook, within the rest of the 90 s grace period.",
    ],
  ],
])("%s", (_, written, expected) => expect(validate(written)).toEqual(expected));

test("rejects changing the user that owns the files on existing volumes", () => {
  const buildSpec = (runAsUser: number) => ({ pod: { securityContext: { runAsUser } } });
  expect(validate(buildSpec(1000))).toEqual([]);
  expect(validate(buildSpec(1000), buildSpec(1000))).toEqual([]);
  expect(validate(buildSpec(999), {})).toEqual([]);
  const pool = { readReplicas: [{ name: "new", ...buildSpec(1000) }] };
  expect(validate(pool, {})).toEqual([]);
  expect(validate({ ...pool, instances: 5 }, { readReplicas: [{ name: "new" }] })).toHaveLength(1);
  expect(validate(buildSpec(1000), {})).toEqual([
    "spec.pod.securityContext.runAsUser: cannot be changed after creation, because this user owns the files on the volumes; got 999 -> 1000. Revert the change.",
  ]);
});

test("reserves every container, volume and port in the controller's pod template", () => {
  const whole = buildSampleCluster({ encryption: { keyring: { secretName: "key" } } });
  const [member] = listDeclaredMembers(whole);
  const cluster = resolveClusterForGroup(whole, "");
  const pod = buildMemberPodTemplate({
    cluster,
    member,
    options: {},
    settings: SAMPLE_CONTROLLER_SETTINGS,
  }).spec!;
  const containers = [...(pod.initContainers ?? []), ...pod.containers];
  expect(RESERVED_CONTAINER_NAMES).toEqual(expect.arrayContaining(containers.map(({ name }) => name)));
  expect(RESERVED_VOLUME_NAMES).toEqual(expect.arrayContaining((pod.volumes ?? []).map(({ name }) => name)));
  const ports = containers.flatMap((one) => one.ports ?? []).map(({ containerPort }) => containerPort);
  expect(RESERVED_CONTAINER_PORTS).toEqual(expect.arrayContaining(ports));
});
