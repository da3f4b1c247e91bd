/**
 * Chooses the host name for the applications' Secrets. The default is Service `<c>`, which routes to the
 * proxy if there is one, and otherwise to the primary. `<c>-primary` is used instead if an unrelated Service
 * has the name `<c>`, or if the MySQL server certificate is valid only for `<c>-primary`.
 */
import { X509Certificate } from "node:crypto";
import { resourceNames } from "../../../api/kinds/names";
import { hasBinlogService, hasProxy } from "../../../api/plan/services";
import type { Secret } from "../../../lib/kube/objects";
import type { DefaultedCluster } from "./cluster";
import { findTakenServices, type ServiceLookupContext } from "./publishedHosts";
import { decodeSecretValue } from "./secrets/secrets";
import type { ControllerSettings } from "./settings";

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

interface ApplicationHostContext extends ServiceLookupContext {
  readonly cluster: DefaultedCluster;
  readonly name: string;
  readonly namespace: string;
  readonly settings: Pick<ControllerSettings, "clusterDomain">;
  readonly secrets: ReadonlyMap<string, Secret>;
}

export interface ApplicationAddresses {
  readonly host: string;
  /** The Services of a Secret or the status that belong to something else (publishedHosts.ts). */
  readonly takenServices: readonly string[];
}

export async function readApplicationAddresses(
  context: ApplicationHostContext,
): Promise<ApplicationAddresses> {
  const { cluster, name, namespace, settings, secrets } = context;
  const [main, primary] = [resourceNames.service(name), resourceNames.primaryService(name)];
  const takenServices = await findTakenServices(context, [
    main,
    primary,
    resourceNames.replicasService(name),
    ...(hasProxy(cluster.spec) ? [resourceNames.proxy(name)] : []),
    ...(hasBinlogService(cluster.spec) ? [resourceNames.binlog(name)] : []),
  ]);
  const hosts = buildApplicationHosts(name, namespace, settings);
  const certificate = decodeSecretValue(secrets.get(resourceNames.tlsSecret(name)), "tls.crt");
  // `<c>` is an alias of `<c>-primary`, so it is not created while that name is taken.
  const hasMain = !takenServices.includes(main) && !takenServices.includes(primary);
  return { host: hasMain ? selectHostByCertificate(hosts, certificate) : hosts.primary, takenServices };
}
