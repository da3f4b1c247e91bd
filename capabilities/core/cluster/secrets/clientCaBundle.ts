/**
 * The CAs with which clients verify the MySQL server certificate: the cluster's own CA and, for an externally
 * issued certificate, its CAs.
 */
import { ANNOTATION } from "../../../../api/kinds/labels";
import { resourceNames } from "../../../../api/kinds/names";
import type { Secret } from "../../../../lib/kube/objects";
import { decodeSecretValue } from "./secrets";

/** A key of Secret `<c>-tls`. It is absent when clients need only the cluster's own CA. */
export const CLIENT_CA_BUNDLE_KEY = "clients-ca.crt";

/** Returns the bundle as PEM, or "" if the Secrets do not contain it. */
export const getClientCaBundle = (secrets: ReadonlyMap<string, Secret>, cluster: string): string =>
  decodeSecretValue(secrets.get(resourceNames.tlsSecret(cluster)), CLIENT_CA_BUNDLE_KEY) ||
  readOwnCaBundle(secrets, cluster);

/** If the CA Secret was overwritten with something else, clients get the bundle that the members still use. */
function readOwnCaBundle(secrets: ReadonlyMap<string, Secret>, cluster: string): string {
  const bundle = decodeSecretValue(secrets.get(resourceNames.caSecret(cluster)), "ca.crt");
  if (bundle === "" || bundle.includes("-----BEGIN CERTIFICATE-----")) return bundle;
  return decodeSecretValue(secrets.get(resourceNames.agentSecret(cluster)), "ca.crt") || bundle;
}

/**
 * If `<c>-tls` holds an externally issued certificate, no Porpoise component may rely on its CA to
 * authenticate port 3306.
 */
export const hasExternalCertificate = (tls: Secret | undefined): boolean =>
  tls?.metadata.annotations?.[ANNOTATION.certificate] !== undefined;
