/** Builds the pod for the `toolbox` command. */
import type { V1Container } from "@kubernetes/client-node";
import { names } from "../../../api/kinds/names";
import { ownerOf, type Pod } from "../../../kube/objects";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { stamp } from "../acts/names";
import { HOME, LOGIN, SETUP, STAY } from "./setup";

/** An official image whose repositories have all the tools. They are installed when the pod starts. */
export const DEBIAN = "debian:sid-slim";

export interface Toolbox {
  readonly cluster: MySQLCluster;
  /** The name of the Secret with the username and password. */
  readonly secret: string;
  /** A custom image that already contains the tools. */
  readonly image: string | undefined;
}

/** Stops the pod even if the user disconnects without exiting the shell. */
const HOURS_MAX = 12;
const OWN_USER = 1_000;

/** Only apt needs to run as root. */
const installing = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"], add: ["CHOWN", "DAC_OVERRIDE", "FOWNER", "SETGID", "SETUID"] },
};
const restricted = {
  allowPrivilegeEscalation: false,
  runAsNonRoot: true,
  runAsUser: OWN_USER,
  runAsGroup: OWN_USER,
  capabilities: { drop: ["ALL"] },
};

export function toolboxPod({ cluster, secret, image }: Toolbox, nowMs: number): Pod {
  const { name, namespace } = cluster.metadata;
  const host = (service: string): string => `${service}.${namespace}.svc`;
  const container: V1Container = {
    name: "toolbox",
    image: image ?? DEBIAN,
    command: ["/bin/sh", "-c", `${SETUP}${STAY}`],
    env: [
      { name: "HOME", value: HOME },
      { name: "LANG", value: "C.UTF-8" },
      { name: "PATH", value: `${HOME}/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin` },
      { name: "PRIMARY", value: host(names.primaryService(name)) },
      { name: "REPLICAS", value: host(names.replicasService(name)) },
    ],
    workingDir: HOME,
    volumeMounts: [
      { name: "home", mountPath: HOME },
      { name: "login", mountPath: LOGIN, readOnly: true },
    ],
    // This puts the cause of a failure in the pod's status.
    terminationMessagePolicy: "FallbackToLogsOnError",
    readinessProbe: { exec: { command: ["test", "-e", `${HOME}/ready`] }, periodSeconds: 1 },
    resources: { requests: { cpu: "100m", memory: "128Mi" } },
    securityContext: image === undefined ? installing : restricted,
  };
  const { blockOwnerDeletion: _, ...owner } = ownerOf(cluster);
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `${name}-toolbox-${stamp(nowMs)}`,
      namespace,
      labels: { "app.kubernetes.io/name": "porpoise-toolbox" },
      ownerReferences: [{ ...owner, controller: false }],
    },
    spec: {
      containers: [container],
      volumes: [
        { name: "home", emptyDir: {} },
        { name: "login", secret: { secretName: secret } },
      ],

      restartPolicy: "Never",
      activeDeadlineSeconds: HOURS_MAX * 3_600,
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: { fsGroup: OWN_USER, seccompProfile: { type: "RuntimeDefault" } },
    },
  };
}
