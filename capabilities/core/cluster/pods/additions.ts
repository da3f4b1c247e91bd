/**
 * Applies the user's containers, volumes and settings to a pod. They are applied last, and only if specified,
 * so that a pod without them stays identical byte for byte.
 */
import type {
  V1Container,
  V1EnvFromSource,
  V1PodDNSConfig,
  V1PodSecurityContext,
  V1PodSpec,
  V1SecurityContext,
  V1Volume,
  V1VolumeMount,
} from "@kubernetes/client-node";
import { omitUnstoredFields } from "./omitUnstoredFields";

/** A Kubernetes structure. The CRD lists its keys and leaves further validation to Kubernetes. */
type RawKubernetesValue = Readonly<Record<string, unknown>>;
type Named = { readonly name: string };

export interface UserPodAdditions {
  readonly runtimeClassName?: string | undefined;
  readonly dnsConfig?: RawKubernetesValue | undefined;
  /** Applies to the pod. */
  readonly securityContext?: RawKubernetesValue | undefined;
  /** Applies to the main container, as do `envFrom`, `volumeMounts` and `lifecycle`. */
  readonly containerSecurityContext?: RawKubernetesValue | undefined;
  readonly envFrom?: readonly RawKubernetesValue[] | undefined;
  readonly volumeMounts?: readonly (Named & { readonly mountPath: string })[] | undefined;
  readonly lifecycle?:
    | { readonly postStart?: RawKubernetesValue; readonly preStop?: RawKubernetesValue }
    | undefined;
  readonly volumes?: readonly Named[] | undefined;
  readonly initContainers?: readonly Named[] | undefined;
  readonly sidecars?: readonly Named[] | undefined;
}

export function applyUserPodAdditions(pod: V1PodSpec, added: UserPodAdditions): V1PodSpec {
  const { runtimeClassName, dnsConfig, securityContext } = added;
  const [main, ...sidecars] = pod.containers;
  const volumes = omitUnstoredFields<V1Volume[]>(added.volumes ?? []);
  const { userInitContainers, userSidecars } = buildUserContainers(pod, added);
  return {
    ...pod,
    ...(runtimeClassName !== undefined && { runtimeClassName }),
    ...(dnsConfig && { dnsConfig: omitUnstoredFields<V1PodDNSConfig>(dnsConfig) }),
    ...(securityContext && {
      securityContext: {
        ...pod.securityContext,
        ...omitUnstoredFields<V1PodSecurityContext>(securityContext),
      },
    }),
    ...(userInitContainers.length > 0 && {
      initContainers: [...(pod.initContainers ?? []), ...userInitContainers],
    }),
    containers: [...(main ? [applyContainerAdditions(main, added)] : []), ...sidecars, ...userSidecars],
    ...(volumes.length > 0 && { volumes: [...(pod.volumes ?? []), ...volumes] }),
  };
}

function applyContainerAdditions(main: V1Container, added: UserPodAdditions): V1Container {
  const { containerSecurityContext, lifecycle } = added;
  const envFrom = omitUnstoredFields<V1EnvFromSource[]>(added.envFrom ?? []);
  const mounts = omitUnstoredFields<V1VolumeMount[]>(added.volumeMounts ?? []);
  const hooks = omitUnstoredFields<V1Container["lifecycle"]>(lifecycle ?? {});
  return {
    ...main,
    ...(envFrom.length > 0 && { envFrom, env: [...CLEARED_NODE_VARIABLES, ...(main.env ?? [])] }),
    ...(hooks && Object.keys(hooks).length > 0 && { lifecycle: { ...main.lifecycle, ...hooks } }),
    ...(containerSecurityContext && {
      securityContext: mergeSecurityContext(
        main.securityContext,
        omitUnstoredFields(containerSecurityContext),
      ),
    }),
    ...(mounts.length > 0 && { volumeMounts: [...(main.volumeMounts ?? []), ...mounts] }),
  };
}

/**
 * Admission cannot see the variables that `envFrom` will supply. These could make the agent's Node.js run
 * arbitrary code or trust any certificate, so they are cleared in `env`, which takes precedence.
 */
const CLEARED_NODE_VARIABLES = ["NODE_OPTIONS", "NODE_TLS_REJECT_UNAUTHORIZED", "NODE_EXTRA_CA_CERTS"].map(
  (name) => ({ name, value: "" }),
);

/**
 * Sidecars are ordinary containers, so MySQL neither waits for their images nor exits with them. A Job's pod
 * would never complete that way, so it gets native sidecars, which Kubernetes starts first and stops last.
 */
function buildUserContainers(
  { restartPolicy }: V1PodSpec,
  { initContainers = [], sidecars = [] }: UserPodAdditions,
): { readonly userInitContainers: V1Container[]; readonly userSidecars: V1Container[] } {
  const build = (list: readonly Named[]) =>
    omitUnstoredFields<V1Container[]>(list).map(applyRestrictedDefaults);
  const [own, next] = [build(initContainers), build(sidecars)];
  if (restartPolicy !== "Never") return { userInitContainers: own, userSidecars: next };
  const attached = next.map((one) => ({ ...one, restartPolicy: "Always" }));
  return { userInitContainers: [...own, ...attached], userSidecars: [] };
}

/** The "restricted" Pod Security level rejects a pod unless every container has these settings. */
const RESTRICTED: V1SecurityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };

const applyRestrictedDefaults = (container: V1Container): V1Container => ({
  ...container,
  securityContext: mergeSecurityContext(RESTRICTED, container.securityContext ?? {}),
});

/** Kubernetes rejects a privileged container that also forbids privilege escalation. */
function mergeSecurityContext(
  defaults: V1SecurityContext = {},
  overrides: V1SecurityContext,
): V1SecurityContext {
  const { allowPrivilegeEscalation, ...rest } = defaults;
  const isPrivileged =
    overrides.privileged === true || overrides.capabilities?.add?.includes("SYS_ADMIN") === true;
  return { ...(!isPrivileged && { allowPrivilegeEscalation }), ...rest, ...overrides };
}
