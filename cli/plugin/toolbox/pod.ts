/** The pod of `toolbox`. Pure. */
import type { V1Container } from "@kubernetes/client-node";
import { names } from "../../../api/kinds/names";
import { ownerOf, type Pod } from "../../../kube/objects";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { stamp } from "../acts/names";
import { HOME, LOGIN, SETUP, STAY } from "./setup";

/** Official, and has the tools among its packages: they are installed when the pod starts. */
export const DEBIAN = "debian:sid-slim";

export interface Toolbox {
  readonly cluster: MySQLCluster;
  /** With username and password. */
  readonly secret: string;
  /** Of one's own, with the tools in it; DEBIAN when absent. */
  readonly image: string | undefined;
}

/** Somebody may close his laptop instead of the shell. */
const HOURS_MAX = 12;
const OWN_USER = 1_000;

/** What apt does, it does as root; nothing else needs to be. */
const installing = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"], add: ["CHOWN", "DAC_OVERRIDE", "FOWNER", "SETGID", "SETUID"] },
};
const restricted = {
  ...{ allowPrivilegeEscalation: false, runAsNonRoot: true, runAsUser: OWN_USER, runAsGroup: OWN_USER },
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
    // Why it ended is then in the pod's status.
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
      ...{ name: `${name}-toolbox-${stamp(nowMs)}`, namespace },
      labels: { "app.kubernetes.io/name": "porpoise-toolbox" },
      ownerReferences: [{ ...owner, controller: false }],
    },
    spec: {
      containers: [container],
      volumes: [
        { name: "home", emptyDir: {} },
        { name: "login", secret: { secretName: secret } },
      ],
      ...{
        restartPolicy: "Never",
        activeDeadlineSeconds: HOURS_MAX * 3_600,
        terminationGracePeriodSeconds: 1,
      },
      ...{ automountServiceAccountToken: false, enableServiceLinks: false },
      securityContext: { fsGroup: OWN_USER, seccompProfile: { type: "RuntimeDefault" } },
    },
  };
}
