/**
 * Manages the `<name>-client` Secret, which holds a client certificate signed by the cluster's CA. The
 * account uses REQUIRE SUBJECT, so the certificate works for that account only. Renewal keeps the subject,
 * while deleting the Secret produces a new one.
 */
import { randomBytes } from "node:crypto";
import { parseDurationMs } from "../../api/kinds/duration";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { accountName, type MySQLUser } from "../../api/kinds/mysqluser";
import { names } from "../../api/kinds/names";
import { clusterNamespaceOf } from "../../api/kinds/object";
import { renewalReason, validForMs } from "../cluster/certificateRenewal";
import { issue, readCertificate, type KeyPair } from "../cluster/certificates";
import { valueOf } from "../cluster/secrets";
import { refOf, type Secret } from "../../kube/objects";
import type { User } from "./kind";
import { isOurs, read, write, type SecretsKube, type Target } from "./ownSecrets";

export interface Around {
  readonly kube: SecretsKube;
  readonly now: Date;
  /** The PEM CA bundle with which clients verify mysqld. */
  readonly authority: string;
  /** The cluster's settings, which determine the certificate's lifetime. */
  readonly tls: MySQLCluster["spec"]["tls"];
  /** True if the Secret is known to exist. */
  readonly isThere: boolean;
}

export interface ClientCertificate {
  /** The subject in MySQL's format, such as "/CN=orders-api.5f0c…". */
  readonly subject: string;
  /** When renewal is due, in Unix milliseconds. */
  readonly renewMs: number;
}

export const clientSecret = ({ metadata }: Pick<MySQLUser, "metadata">): string => `${metadata.name}-client`;

/** Returns undefined if the user needs no certificate, and an error message if it cannot be issued. */
export async function prepareCertificate(
  around: Around,
  user: User,
): Promise<ClientCertificate | string | undefined> {
  const { kube, isThere } = around;
  const name = clientSecret(user);
  if (user.spec.clientCertificate !== true) {
    if (isThere) await remove(kube, user);
    return undefined;
  }
  const stored = await read(kube, user, name);
  if (stored && !isOurs(stored, user))
    return `Secret ${name} already exists and does not belong to this MySQLUser. Delete or rename one of them.`;
  const signer = await readSigner(kube, user);
  return typeof signer === "string" ? signer : keep(around, { user, name, stored }, signer);
}

async function keep(around: Around, target: Target, signer: KeyPair): Promise<ClientCertificate> {
  const { kube, now, authority, tls } = around;
  const { user, stored } = target;
  const lifeMs = parseDurationMs(tls?.duration ?? "90d");
  const renewBeforeMs = parseDurationMs(tls?.renewBefore ?? "30d");
  const held = { certificate: valueOf(stored, "tls.crt"), key: valueOf(stored, "tls.key") };
  const found = await readCertificate(held.certificate, signer.certificate);
  const known = found && commonNameIn(found.subject, accountName(user));
  const isGood = known !== undefined && !renewalReason(found, [], { now, renewBeforeMs });
  const commonName = known ?? `${accountName(user)}.${randomBytes(12).toString("hex")}`;
  const validity = isGood && found ? found : validForMs(lifeMs, now);
  const names = { commonName, dnsNames: [dnsName(user)], usages: ["client"] as const };
  const pair = isGood ? held : await issue(signer, { ...names, ...validity });
  await write(kube, target, { "tls.crt": pair.certificate, "tls.key": pair.key, "ca.crt": authority });
  return { subject: `/CN=${commonName}`, renewMs: validity.notAfter.getTime() - renewBeforeMs };
}

/** Returns the common name, such as "orders-api.5f0c…", if the certificate was issued for this account. */
function commonNameIn(subject: string, account: string): string | undefined {
  const name = subject.replace(/^CN=/, "");
  const isOwn = name.startsWith(`${account}.`) && /^[0-9a-f]{24}$/.test(name.slice(account.length + 1));
  return isOwn ? name : undefined;
}

/** This name must differ from every name that agents accept as a peer. */
const dnsName = ({ spec }: User): string => `user.${spec.cluster}.porpoise`;

async function readSigner(kube: SecretsKube, user: User): Promise<KeyPair | string> {
  const name = names.caSecret(user.spec.cluster);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: clusterNamespaceOf(user), name };
  const secret = await kube.get<Secret>(ref);
  const pair = { certificate: valueOf(secret, "tls.crt"), key: valueOf(secret, "tls.key") };
  if (pair.certificate !== "" && pair.key !== "") return pair;
  return `Waiting for Secret ${name} to contain tls.crt and tls.key, which are needed to sign the client certificate.`;
}

async function remove(kube: SecretsKube, user: User): Promise<void> {
  const stored = await read(kube, user, clientSecret(user));
  if (stored && isOurs(stored, user)) await kube.delete(refOf(stored), stored.metadata.uid);
}
