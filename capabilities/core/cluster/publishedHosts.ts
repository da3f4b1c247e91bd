/**
 * Keeps the addresses of other applications' Services out of Secrets and statuses. A client would otherwise send
 * its password there.
 */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { belongsToCluster } from "../../../api/kinds/nameConflict";
import type { KubeObjectCache } from "../../../lib/kube/cache";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";

export interface ServiceLookupContext {
  readonly kube: Pick<KubeClient, "get">;
  readonly cache?: Pick<KubeObjectCache, "get" | "isNamespaceSynced">;
  readonly cluster: MySQLCluster;
}

/** Returns those of `services` that exist and do not belong to the cluster. Their addresses must not be published. */
export async function findTakenServices(
  { kube, cache, cluster }: ServiceLookupContext,
  services: readonly string[],
): Promise<string[]> {
  const { namespace = "" } = cluster.metadata;
  const taken = services.map(async (name) => {
    const ref = { apiVersion: "v1", kind: "Service", namespace, name };
    // The applier determines the Service's owner from the same sources.
    const cached = cache?.isNamespaceSynced(namespace) ? cache.get(ref) : undefined;
    const stored = cached ?? (await kube.get<KubeObject>(ref));
    return stored && !belongsToCluster(stored.metadata, cluster.metadata) ? [name] : [];
  });
  return (await Promise.all(taken)).flat();
}

/** No name in this domain resolves (RFC 6761), and it has too many labels to match a Service through a search path. */
const WITHHELD_DOMAIN = "name-taken.porpoise.invalid";
const ADDRESS_KEY = /(^|-)(host|uri|url|dsn)$/;
const HOST = /(?<![\w.-])([a-z0-9-]+)\.([a-z0-9.-]+)/g;

export interface HostPublication {
  readonly namespace: string;
  readonly clusterDomain: string;
  readonly takenServices?: readonly string[];
}

type SecretValues = Readonly<Record<string, string>>;

/**
 * Replaces the host of each taken Service with one that does not resolve, and puts it back once the name is free.
 * The keys stay, because the URLs also hold the published password and a user's parameters. Pure.
 */
export function withholdTakenHosts(
  values: SecretValues,
  { namespace, clusterDomain, takenServices = [] }: HostPublication,
): Record<string, string> {
  const ownDomain = `${namespace}.svc.${clusterDomain}`;
  const publish = (host: string, service: string, domain: string): string =>
    domain === ownDomain || domain === WITHHELD_DOMAIN
      ? `${service}.${takenServices.includes(service) ? WITHHELD_DOMAIN : ownDomain}`
      : host;
  return Object.fromEntries(
    Object.entries(values).map(([key, text]) => [
      key,
      ADDRESS_KEY.test(key) ? text.replace(HOST, publish) : text,
    ]),
  );
}

/** The same for the base64 data of a Secret. Returns only the keys that change. Pure. */
export function buildWithheldHostsPatch(
  data: Readonly<Record<string, string | null>>,
  publication: HostPublication,
): Record<string, string> {
  const values = Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, Buffer.from(value ?? "", "base64").toString()]),
  );
  const changed = Object.entries(withholdTakenHosts(values, publication)).filter(
    ([key, text]) => text !== values[key],
  );
  return Object.fromEntries(changed.map(([key, text]) => [key, Buffer.from(text).toString("base64")]));
}

export const buildWithheldHost = (service: string): string => `${service}.${WITHHELD_DOMAIN}`;
