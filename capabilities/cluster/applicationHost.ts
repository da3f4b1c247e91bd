/**
 * Chooses the host name for the applications' Secrets. The default is Service `<c>`, which routes to the
 * proxy if there is one, and otherwise to the primary. `<c>-primary` is used instead if an unrelated Service
 * has the name `<c>`, or if the MySQL server certificate is valid only for `<c>-primary`.
 */
import { X509Certificate } from "node:crypto";
import { LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { foreignObjectAt } from "../../kube/foreign";
import { ownerOf, type KubeObject, type Secret } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import type { Cluster } from "./cluster";
import { valueOf } from "./secrets";
import type { Settings } from "./settings";

export interface ApplicationHosts {
  readonly front: string;
  readonly primary: string;
  readonly replicas: string;
}

export function hostsOf(
  name: string,
  namespace: string,
  { clusterDomain }: Pick<Settings, "clusterDomain">,
): ApplicationHosts {
  const host = (service: string): string => `${service}.${namespace}.svc.${clusterDomain}`;
  return {
    front: host(names.service(name)),
    primary: host(names.primaryService(name)),
    replicas: host(names.replicasService(name)),
  };
}

/** Chooses the host that the PEM certificate is valid for. An unreadable certificate excludes neither. */
export function certifiedHost(
  { front, primary }: Pick<ApplicationHosts, "front" | "primary">,
  certificate: string,
): string {
  const isGoodFor = (host: string): boolean => {
    try {
      return new X509Certificate(certificate).checkHost(host) !== undefined;
    } catch {
      return true;
    }
  };
  return !isGoodFor(front) && isGoodFor(primary) ? primary : front;
}

interface ClusterObjects {
  readonly kube: Pick<Kube, "get">;
  readonly cluster: Cluster;
  readonly name: string;
  readonly namespace: string;
  readonly settings: Pick<Settings, "clusterDomain">;
  readonly secrets: ReadonlyMap<string, Secret>;
}

export async function readApplicationHost(context: ClusterObjects): Promise<string> {
  const { kube, cluster, name, namespace, settings, secrets } = context;
  const hosts = hostsOf(name, namespace, settings);
  const service = names.service(name);
  const stored = await kube.get<KubeObject>({ apiVersion: "v1", kind: "Service", namespace, name: service });
  const ours = { name: service, labels: { [LABEL.cluster]: name }, ownerReferences: [ownerOf(cluster)] };
  if (foreignObjectAt(stored, { metadata: ours }, "no pod")) return hosts.primary;
  return certifiedHost(hosts, valueOf(secrets.get(names.tlsSecret(name)), "tls.crt"));
}
