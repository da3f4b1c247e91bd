/** The subject alternative names of the cluster's certificates. */
import { isIP } from "node:net";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { resourceNames } from "../../api/kinds/names";
import { listCertificateServiceNames } from "../../api/plan/services";

/**
 * Returns every form of a Service name that a client may use: `x`, `x.ns`, `x.ns.svc` and
 * `x.ns.svc.<domain>`.
 */
export function expandServiceDnsNames(name: string, namespace: string, domain: string): string[] {
  return [name, `${name}.${namespace}`, `${name}.${namespace}.svc`, `${name}.${namespace}.svc.${domain}`];
}

/** mysqld's certificate covers the client Services, each pod and localhost. */
export function listServerCertificateNames(
  cluster: string,
  namespace: string,
  domain: string,
  spec: MySQLClusterSpec = {},
): string[] {
  const services = listCertificateServiceNames(cluster, spec);
  return [...services.flatMap((service) => expandServiceDnsNames(service, namespace, domain)), "localhost"];
}

/** This name does not include the namespace, so it must not be used for authorisation. */
export const getAgentCertificateName = (cluster: string): string => `agent.${cluster}.porpoise`;

/** The controller also uses the agents' certificate as its client certificate. */
export function listAgentCertificateNames(cluster: string, namespace: string, domain: string): string[] {
  const pods = `*.${resourceNames.instancesService(cluster)}`;
  return [...expandServiceDnsNames(pods, namespace, domain), getAgentCertificateName(cluster)];
}

/** Splits `spec.tls.sans` into DNS names and IP addresses in canonical form. */
export function splitSubjectAltNames(sans: readonly string[] = []): {
  dnsNames: string[];
  ipAddresses: string[];
} {
  return {
    dnsNames: sans.filter((name) => isIP(name) === 0),
    ipAddresses: sans
      .filter((name) => isIP(name) !== 0)
      .map((ip) => (isIP(ip) === 6 ? new URL(`http://[${ip}]`).hostname.slice(1, -1) : ip)),
  };
}
