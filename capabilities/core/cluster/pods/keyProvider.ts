/** Adds `spec.keyProvider` to the pods that read a key file (ADR 0095). Pure. */
import type { MySQLClusterSpec } from "../../../../api/kinds/mysqlcluster";
import type { UserPodOptions } from "./pod";

export type KeyProvider = NonNullable<MySQLClusterSpec["keyProvider"]>;

/** The prefix of the annotations that the Vault Agent Injector reads. */
export const VAULT_INJECTOR_PREFIX = "vault.hashicorp.com/";

/** Returns the provider if the pod reads one of these keys from a file. */
export const selectKeyProvider = (
  { keyProvider = {} }: Pick<MySQLClusterSpec, "keyProvider">,
  keys: readonly ({ readonly file?: string } | undefined)[],
): KeyProvider | undefined => (keys.some((key) => key?.file !== undefined) ? keyProvider : undefined);

/** The sidecars are native ones, so that they let a Job finish and outlast the shutdown of MySQL. */
export function addKeyProvider(options: UserPodOptions, provider: KeyProvider | undefined): UserPodOptions {
  if (provider === undefined) return options;
  const { annotations, sidecars = [], volumes = [], volumeMounts = [] } = provider;
  return {
    ...options,
    annotations: { ...options.annotations, ...annotations },
    initContainers: [
      ...(options.initContainers ?? []),
      ...sidecars.map((sidecar) => ({ ...sidecar, restartPolicy: "Always" })),
    ],
    volumes: [...(options.volumes ?? []), ...volumes],
    volumeMounts: [...(options.volumeMounts ?? []), ...volumeMounts],
  };
}

/** The injector's sidecar is an ordinary container that never exits, so a Job requests only its init container. */
export function addKeyProviderToJob(
  options: UserPodOptions,
  provider: KeyProvider | undefined,
): UserPodOptions {
  const result = addKeyProvider(options, provider);
  if (provider?.annotations?.[`${VAULT_INJECTOR_PREFIX}agent-inject`] === undefined) return result;
  const annotations = {
    ...result.annotations,
    [`${VAULT_INJECTOR_PREFIX}agent-pre-populate`]: "true",
    [`${VAULT_INJECTOR_PREFIX}agent-pre-populate-only`]: "true",
  };
  return { ...result, annotations };
}
