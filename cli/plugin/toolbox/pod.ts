import type { V1Container } from "@kubernetes/client-node";
import { LINUX_NODE_SELECTOR } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { buildClusterOwnerReference, type Pod } from "../../../lib/kube/objects";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { formatNameTimestamp } from "../actions/names";
import { TOOLBOX_HOME, TOOLBOX_CREDENTIALS_PATH, TOOLBOX_SETUP_SCRIPT, KEEP_ALIVE_SCRIPT } from "./setup";

/** An official image whose repositories have all the tools. They are installed when the pod starts. */
export const DEFAULT_TOOLBOX_IMAGE = "debian:sid-slim";

export interface ToolboxPodOptions {
  readonly cluster: MySQLCluster;
  readonly secret: string;
  /** A custom image that already contains the tools. */
  readonly image: string | undefined;
}

/** Stops the pod even if the user disconnects without exiting the shell. */
const MAX_LIFETIME_HOURS = 12;
const NON_ROOT_UID = 1_000;

/** Only apt needs to run as root. */
const APT_SECURITY_CONTEXT = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"], add: ["CHOWN", "DAC_OVERRIDE", "FOWNER", "SETGID", "SETUID"] },
};
const RESTRICTED_SECURITY_CONTEXT = {
  allowPrivilegeEscalation: false,
  runAsNonRoot: true,
  runAsUser: NON_ROOT_UID,
  runAsGroup: NON_ROOT_UID,
  capabilities: { drop: ["ALL"] },
};

export function buildToolboxPod({ cluster, secret, image }: ToolboxPodOptions, nowMs: number): Pod {
  const { name, namespace } = cluster.metadata;
  const host = (service: string): string => `${service}.${namespace}.svc`;
  const container: V1Container = {
    name: "toolbox",
    image: image ?? DEFAULT_TOOLBOX_IMAGE,
    command: ["/bin/sh", "-c", `${TOOLBOX_SETUP_SCRIPT}${KEEP_ALIVE_SCRIPT}`],
    env: [
      { name: "HOME", value: TOOLBOX_HOME },
      { name: "LANG", value: "C.UTF-8" },
      { name: "PATH", value: `${TOOLBOX_HOME}/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin` },
      { name: "PRIMARY", value: host(resourceNames.primaryService(name)) },
      { name: "REPLICAS", value: host(resourceNames.replicasService(name)) },
    ],
    workingDir: TOOLBOX_HOME,
    volumeMounts: [
      { name: "home", mountPath: TOOLBOX_HOME },
      { name: "login", mountPath: TOOLBOX_CREDENTIALS_PATH, readOnly: true },
    ],
    // This puts the cause of a failure in the pod's status.
    terminationMessagePolicy: "FallbackToLogsOnError",
    readinessProbe: { exec: { command: ["test", "-e", `${TOOLBOX_HOME}/ready`] }, periodSeconds: 1 },
    resources: { requests: { cpu: "100m", memory: "128Mi" } },
    securityContext: image === undefined ? APT_SECURITY_CONTEXT : RESTRICTED_SECURITY_CONTEXT,
  };
  const { blockOwnerDeletion: _, ...owner } = buildClusterOwnerReference(cluster);
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `${name}-toolbox-${formatNameTimestamp(nowMs)}`,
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
      imagePullSecrets: cluster.spec.imagePullSecrets?.map((one) => ({ ...one })),
      nodeSelector: LINUX_NODE_SELECTOR,
      tolerations: cluster.spec.pod?.tolerations?.map((one) => ({ ...one })),
      restartPolicy: "Never",
      activeDeadlineSeconds: MAX_LIFETIME_HOURS * 3_600,
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: { fsGroup: NON_ROOT_UID, seccompProfile: { type: "RuntimeDefault" } },
    },
  };
}
