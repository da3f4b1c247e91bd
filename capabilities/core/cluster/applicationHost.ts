/**
 * Chooses the host name for the applications' Secrets. The default is Service `<c>`, which routes to the
 * proxy if there is one, and otherwise to the primary. `<c>-primary` is used instead if an unrelated Service
 * has the name `<c>`, or if the MySQL server certificate is valid only for `<c>-primary`.
 */
import { X509Certificate } from "node:crypto";
import { LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { findForeignObject } from "../../../lib/kube/foreign";
import { buildClusterOwnerReference, type KubeObject, type Secret } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import type { DefaultedCluster } from "./cluster";
import { decodeSecretValue } from "./secrets/secrets";
import type { ControllerSettings } from "./settings";
import type { KubeObjectCache } from "../../../lib/kube/cache";

export interface ApplicationHosts {
  readonly main: string;
  readonly primary: string;
  readonly replicas: string;
}

export function buildApplicationHosts(
  name: string,
  namespace: string,
  { clusterDomain }: Pick<ControllerSettings, "clusterDomain">,
): ApplicationHosts {
  const host = (service: string): string => `${service}.${namespace}.svc.${clusterDomain}`;
  return {
    main: host(resourceNames.service(name)),
    primary: host(resourceNames.primaryService(name)),
    replicas: host(resourceNames.replicasService(name)),
  };
}

/** Chooses the host that the PEM certificate is valid for. An unreadable certificate excludes neither. */
export function selectHostByCertificate(
  { main, primary }: Pick<ApplicationHosts, "main" | "primary">,
  certificate: string,
): string {
  const isValidFor = (host: string): boolean => {
    try {
      return new X509Certificate(certificate).checkHost(host) !== undefined;
    } catch {
      return true;
    }
  };
  return !isValidFor(main) && isValidFor(primary) ? primary : main;
}

interface ApplicationHostContext {
  readonly kube: Pick<KubeClient, "get">;
  readonly cache?: Pick<KubeObjectCache, "get" | "isNamespaceSynced">;
  readonly cluster: DefaultedCluster;
  readonly name: string;
  readonly namespace: string;
  readonly settings: Pick<ControllerSettings, "clusterDomain">;
  readonly secrets: ReadonlyMap<string, Secret>;
}

export async function readApplicationHost(context: ApplicationHostContext): Promise<string> {
  const { kube, cache, cluster, name, namespace, settings, secrets } = context;
  const hosts = buildApplicationHosts(name, namespace, settings);
  const service = resourceNames.service(name);
  const ref = { apiVersion: "v1", kind: "Service", namespace, name: service };
  // The applier determines the Service's owner from the same sources.
  const cached = cache?.isNamespaceSynced(namespace) ? cache.get(ref) : undefined;
  const stored = cached ?? (await kube.get<KubeObject>(ref));
  const expectedMetadata = {
    name: service,
    labels: { [LABEL.cluster]: name },
    ownerReferences: [buildClusterOwnerReference(cluster)],
  };
  if (findForeignObject(stored, { metadata: expectedMetadata }, "no pod")) return hosts.primary;
  return selectHostByCertificate(
    hosts,
    decodeSecretValue(secrets.get(resourceNames.tlsSecret(name)), "tls.crt"),
  );
}
