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
import { asStored } from "./asStored";

/** A Kubernetes structure. The CRD lists its keys and leaves further validation to Kubernetes. */
type Written = Readonly<Record<string, unknown>>;
type Named = { readonly name: string };

export interface Additions {
  readonly runtimeClassName?: string | undefined;
  readonly dnsConfig?: Written | undefined;
  /** Applies to the pod. */
  readonly securityContext?: Written | undefined;
  /** Applies to the main container, as do `envFrom`, `volumeMounts` and `lifecycle`. */
  readonly containerSecurityContext?: Written | undefined;
  readonly envFrom?: readonly Written[] | undefined;
  readonly volumeMounts?: readonly (Named & { readonly mountPath: string })[] | undefined;
  readonly lifecycle?: { readonly postStart?: Written; readonly preStop?: Written } | undefined;
  readonly volumes?: readonly Named[] | undefined;
  readonly initContainers?: readonly Named[] | undefined;
  readonly sidecars?: readonly Named[] | undefined;
}

export function withAdditions(pod: V1PodSpec, added: Additions): V1PodSpec {
  const { runtimeClassName, dnsConfig, securityContext } = added;
  const [main, ...beside] = pod.containers;
  const volumes = asStored<V1Volume[]>(added.volumes ?? []);
  const { before, next } = containersOf(pod, added);
  return {
    ...pod,
    ...(runtimeClassName !== undefined && { runtimeClassName }),
    ...(dnsConfig && { dnsConfig: asStored<V1PodDNSConfig>(dnsConfig) }),
    ...(securityContext && {
      securityContext: { ...pod.securityContext, ...asStored<V1PodSecurityContext>(securityContext) },
    }),
    ...(before.length > 0 && { initContainers: [...(pod.initContainers ?? []), ...before] }),
    containers: [...(main ? [withOwn(main, added)] : []), ...beside, ...next],
    ...(volumes.length > 0 && { volumes: [...(pod.volumes ?? []), ...volumes] }),
  };
}

function withOwn(main: V1Container, added: Additions): V1Container {
  const { containerSecurityContext, lifecycle } = added;
  const envFrom = asStored<V1EnvFromSource[]>(added.envFrom ?? []);
  const mounts = asStored<V1VolumeMount[]>(added.volumeMounts ?? []);
  const hooks = asStored<V1Container["lifecycle"]>(lifecycle ?? {});
  return {
    ...main,
    ...(envFrom.length > 0 && { envFrom, env: [...UNTOUCHED, ...(main.env ?? [])] }),
    ...(hooks && Object.keys(hooks).length > 0 && { lifecycle: { ...main.lifecycle, ...hooks } }),
    ...(containerSecurityContext && {
      securityContext: secured(main.securityContext, asStored(containerSecurityContext)),
    }),
    ...(mounts.length > 0 && { volumeMounts: [...(main.volumeMounts ?? []), ...mounts] }),
  };
}

/**
 * Admission cannot see the variables that `envFrom` will supply. These could make the agent's Node.js run
 * arbitrary code or trust any certificate, so they are cleared in `env`, which takes precedence.
 */
const UNTOUCHED = ["NODE_OPTIONS", "NODE_TLS_REJECT_UNAUTHORIZED", "NODE_EXTRA_CA_CERTS"].map((name) => ({
  name,
  value: "",
}));

/**
 * Sidecars are ordinary containers, so MySQL neither waits for their images nor exits with them. A Job's pod
 * would never complete that way, so it gets native sidecars, which Kubernetes starts first and stops last.
 */
function containersOf(
  { restartPolicy }: V1PodSpec,
  { initContainers = [], sidecars = [] }: Additions,
): { readonly before: V1Container[]; readonly next: V1Container[] } {
  const [own, next] = [initContainers, sidecars].map((list) => asStored<V1Container[]>(list).map(restricted));
  if (restartPolicy !== "Never") return { before: own ?? [], next: next ?? [] };
  const attached = (next ?? []).map((one) => ({ ...one, restartPolicy: "Always" }));
  return { before: [...(own ?? []), ...attached], next: [] };
}

/** The "restricted" Pod Security level rejects a pod unless every container has these settings. */
const RESTRICTED: V1SecurityContext = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
};

const restricted = (container: V1Container): V1Container => ({
  ...container,
  securityContext: secured(RESTRICTED, container.securityContext ?? {}),
});

/** Kubernetes rejects a privileged container that also forbids privilege escalation. */
function secured(ours: V1SecurityContext = {}, own: V1SecurityContext): V1SecurityContext {
  const { allowPrivilegeEscalation, ...rest } = ours;
  const isPrivileged = own.privileged === true || own.capabilities?.add?.includes("SYS_ADMIN") === true;
  return { ...(!isPrivileged && { allowPrivilegeEscalation }), ...rest, ...own };
}
