/** Tests the validation of user-supplied containers and volumes. */
import { expect, test } from "vitest";
import { podTemplate } from "../../capabilities/instances/pod";
import { groupCluster } from "../../capabilities/cluster/cluster";
import { sample, settings } from "../../testkit/controller/fakes";
import { membersOf } from "../../api/kinds/members";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatProblem } from "../../api/kinds/problem";
import { validateContainers } from "./containers";
import { OUR_CONTAINERS, OUR_PORTS, OUR_VOLUMES } from "./ourParts";
import { validatePod } from "./pod";
import { shop } from "./sample";

/** The schema declares only some fields of Kubernetes objects, but users may write any of them. */
const spec = (written: object): MySQLClusterSpec => written;
const said = (next: object, previous?: object): string[] => {
  const change = { next: shop(spec(next)), ...(previous && { previous: shop(spec(previous)) }), facts: {} };
  return [...validateContainers(change), ...validatePod(change)].map(formatProblem);
};

const tail = { name: "tail", image: "busybox" };
const logs = { name: "logs-of-mysql", emptyDir: {} };

test.each<[name: string, written: object, says: string[]]>([
  [
    "accepts a sidecar, a volume and its mount",
    {
      pod: {
        sidecars: [
          {
            ...{ ...tail, ports: [{ containerPort: 9000 }], livenessProbe: { exec: {} } },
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
    ["spec.pod.sidecars[0].name: reserved; got mysql. Choose another."],
  ],
  [
    "rejects an init container with a reserved name",
    { pod: { initContainers: [tail, { name: "porpoise" }] } },
    ["spec.pod.initContainers[1].name: reserved; got porpoise. Choose another."],
  ],
  [
    "rejects names that are invalid in Kubernetes",
    { pod: { sidecars: [{ ...tail, name: "Tail_1" }], volumes: [{ name: "a.b" }] } },
    [
      "spec.pod.sidecars[0].name: must be small letters, digits and dashes; got Tail_1. Choose another.",
      "spec.pod.volumes[0].name: must be small letters, digits and dashes; got a.b. Choose another.",
    ],
  ],
  [
    "rejects two containers with the same name",
    { pod: { initContainers: [tail], sidecars: [tail] } },
    ["spec.pod.sidecars[0].name: taken by an initContainer; got tail. Choose another."],
  ],
  [
    "rejects reserved ports",
    { pod: { sidecars: [{ ...tail, ports: [{ containerPort: 3306 }, { containerPort: 9443 }] }] } },
    [
      "spec.pod.sidecars[0].ports[0].containerPort: reserved; got 3306. Choose another.",
      "spec.pod.sidecars[0].ports[1].containerPort: reserved; got 9443. Choose another.",
    ],
  ],
  [
    "rejects a misspelt field and a missing image",
    { pod: { sidecars: [{ ...tail, volumeMount: [] }, { name: "b" }, { name: "c", image: "" }] } },
    [
      "spec.pod.sidecars[0].volumeMount: unknown to Kubernetes. Use volumeMounts.",
      "spec.pod.sidecars[1].image: a container needs one. Name an image.",
      'spec.pod.sidecars[2].image: a container needs one; got "". Name an image.',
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
      "spec.pod.initContainers[0].readinessProbe: would take MySQL out of its Services and hold up drains. Use a livenessProbe.",
      "spec.pod.sidecars[0].readinessProbe: would take MySQL out of its Services and hold up drains. Use a livenessProbe.",
    ],
  ],
  [
    "rejects a reserved volume name in a pool",
    { readReplicas: [{ name: "r", pod: { volumes: [{ name: "data" }] } }] },
    ["spec.readReplicas[0].pod.volumes[0].name: reserved; got data. Choose another."],
  ],
  [
    "rejects a hostPath volume",
    { witness: { pod: { volumes: [{ name: "n", hostPath: { path: "/var" } }] } } },
    ["spec.witness.pod.volumes[0].hostPath: not allowed; got /var. Use a StorageClass of local volumes."],
  ],
  [
    "rejects mounts over the directories of the operator and the image",
    {
      pod: {
        volumes: [logs],
        volumeMounts: ["/data/", "/", "/database", "/var/../data/x", "/usr"].map((mountPath) => ({
          ...{ name: logs.name, mountPath },
        })),
      },
    },
    ["/data/", "/", "/var/../data/x", "/usr"].map(
      (path, i) =>
        `spec.pod.volumeMounts[${[0, 1, 3, 4][i]}].mountPath: reserved; got ${path}. Choose another.`,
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
      "spec.pod.sidecars[0].volumeMounts[0].name: the data are MySQL's to write; got data. Set readOnly: true.",
      "spec.pod.sidecars[0].volumeMounts[1].name: reserved; got secrets. Add a volume of your own.",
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
      "spec.storage.extra[0].name: reserved; got data. Choose another.",
      "spec.storage.extra[0].mountPath: reserved; got /data/x. Choose another.",
    ],
  ],
  [
    "rejects an envFrom entry without a source",
    { pod: { envFrom: [{ name: "settings" }] } },
    [
      'spec.pod.envFrom[0]: names one ConfigMap or one Secret; got {"name":"settings"}. Write configMapRef: {name: x}, or secretRef.',
    ],
  ],
  [
    "rejects running as root, and a container-level user",
    {
      pod: { securityContext: { runAsUser: 0 }, containerSecurityContext: { runAsUser: 1000 } },
    },
    [
      "spec.pod.securityContext.runAsUser: MySQL does not run as root; got 0. Remove it, or name another user.",
      "spec.pod.containerSecurityContext.runAsUser: is the pod's to say; got 1000. Set it in securityContext.",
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
      "advice: volume shared: all these pods mount claim dumps; unless it is ReadWriteMany, pods on other nodes wait. Use ephemeral for one each.",
      "advice: postStart: if it fails, Kubernetes ends MySQL and starts it again.",
      "advice: preStop: MySQL is asked to stop when it has ended, in what is left of 90 s.",
    ],
  ],
])("%s", (_, written, says) => expect(said(written)).toEqual(says));

test("rejects changing the user that owns the files on existing volumes", () => {
  const of = (runAsUser: number) => ({ pod: { securityContext: { runAsUser } } });
  expect(said(of(1000))).toEqual([]);
  expect(said(of(1000), of(1000))).toEqual([]);
  expect(said(of(999), {})).toEqual([]);
  const pool = { readReplicas: [{ name: "new", ...of(1000) }] };
  expect(said(pool, {})).toEqual([]);
  expect(said({ ...pool, instances: 5 }, { readReplicas: [{ name: "new" }] })).toHaveLength(1);
  expect(said(of(1000), {})).toEqual([
    "spec.pod.securityContext.runAsUser: fixed at creation: the files on the volumes belong to this user; got 999 -> 1000. Put it back.",
  ]);
});

test("reserves every container, volume and port in the controller's pod template", () => {
  const whole = sample({ encryption: { keyring: { secretName: "key" } } });
  const [member] = membersOf(whole);
  const cluster = groupCluster(whole, "");
  const pod = podTemplate({ cluster, member, options: {}, settings }).spec!;
  const containers = [...(pod.initContainers ?? []), ...pod.containers];
  expect(OUR_CONTAINERS).toEqual(expect.arrayContaining(containers.map(({ name }) => name)));
  expect(OUR_VOLUMES).toEqual(expect.arrayContaining((pod.volumes ?? []).map(({ name }) => name)));
  const ports = containers.flatMap((one) => one.ports ?? []).map(({ containerPort }) => containerPort);
  expect(OUR_PORTS).toEqual(expect.arrayContaining(ports));
});
