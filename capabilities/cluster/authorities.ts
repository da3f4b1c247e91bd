/**
 * The CAs with which clients verify the MySQL server certificate: the cluster's own CA and, for an externally
 * issued certificate, its CAs.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import type { Secret } from "../../kube/objects";
import { valueOf } from "./secrets";

/** A key of Secret `<c>-tls`. It is absent when clients need only the cluster's own CA. */
export const CLIENTS_KEY = "clients-ca.crt";

/** Returns the bundle as PEM, or "" if the Secrets do not contain it. */
export const clientAuthorities = (secrets: ReadonlyMap<string, Secret>, cluster: string): string =>
  valueOf(secrets.get(names.tlsSecret(cluster)), CLIENTS_KEY) ||
  valueOf(secrets.get(names.caSecret(cluster)), "ca.crt");

/**
 * If `<c>-tls` holds an externally issued certificate, no Porpoise component may rely on its CA to
 * authenticate port 3306.
 */
export const isOthers = (tls: Secret | undefined): boolean =>
  tls?.metadata.annotations?.[ANNOTATION.certificate] !== undefined;
