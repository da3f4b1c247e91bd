/**
 * Copies the source cluster's logins into a replica cluster's `<cluster>-app` and `<cluster>-root` Secrets,
 * so that applications keep their passwords after a promotion.
 */
import { findAccessDenial } from "../../../api/kinds/access";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { replicatesFromRemoteCluster } from "../../../api/kinds/externalSource";
import type { Secret } from "../../../lib/kube/objects";
import { readSecret, decodeSecretValue } from "../../core/cluster/secrets/secrets";
import type { ReconcileContext } from "../../core/reconciler/context";
import { buildClusterRef } from "../../core/lookups/siteClients";
import { resolveClusterReference } from "../../core/lookups/sourceCluster";
import { COMPROMISE_KEY } from "../connection/password";

/** With the record of a compromise, a promotion gives the withdrawn password no overlap. */
const LOGIN_KEYS = {
  app: ["username", "password", "database", COMPROMISE_KEY],
  root: ["username", "password", COMPROMISE_KEY],
} as const;
type AccountName = keyof typeof LOGIN_KEYS;

/** The decoded values of each account's Secret, by key. */
export type SourceLogins = Readonly<Record<AccountName, Readonly<Record<string, string>>>>;

const NO_LOGINS: SourceLogins = { app: {}, root: {} };
/**
 * The states of `status.replicaOf` in which the cluster has the source's accounts and replicates changes to
 * them.
 */
const REPLICATING_STATES = ["Following", "CatchingUp", "Stalled", "Returning"];

const collectLogins = (read: (account: AccountName, key: string) => string): SourceLogins => {
  const readEntries = (account: AccountName) =>
    LOGIN_KEYS[account].map((key) => [key, read(account, key)] as const);
  const readLogin = (account: AccountName) =>
    Object.fromEntries(readEntries(account).filter(([, value]) => value !== ""));
  return { app: readLogin("app"), root: readLogin("root") };
};

export async function readSourceLogins({
  cluster,
  kube,
  initialised,
}: ReconcileContext): Promise<SourceLogins> {
  const { metadata, spec, status } = cluster;
  // The link Secret is a snapshot that can become stale, so it is used only until the cluster is initialised.
  // Later changes arrive with the data (users/builtInReplication.ts).
  if (replicatesFromRemoteCluster(spec) && !initialised && spec.replicaOf?.secretName !== undefined) {
    const linkSecret = await readSecret(kube, metadata.namespace, spec.replicaOf.secretName);
    return collectLogins((account, key) => decodeSecretValue(linkSecret, `${account}-${key}`));
  }
  const sourceRef = resolveClusterReference(cluster, spec.replicaOf);
  if (!sourceRef || (initialised && !REPLICATING_STATES.includes(status?.replicaOf?.state ?? "")))
    return NO_LOGINS;
  const source = await kube.get<MySQLCluster>(buildClusterRef(sourceRef));
  if (!source || findAccessDenial(cluster, "replicate", source)) return NO_LOGINS;
  const [app, root] = await Promise.all(
    [resourceNames.appSecret, resourceNames.rootSecret].map((getName) =>
      readSecret(kube, sourceRef.namespace, getName(sourceRef.name)),
    ),
  );
  return collectLogins((account, key) => decodeSecretValue({ app, root }[account], key));
}

/** Returns the Secret's changed keys with base64 values, or undefined if it already has the login. */
export function buildLoginPatch(
  secret: Secret,
  login: SourceLogins[AccountName],
): Record<string, string> | undefined {
  const changed = Object.entries(login).filter(([key, value]) => value !== decodeSecretValue(secret, key));
  if (changed.length === 0) return undefined;
  return Object.fromEntries(changed.map(([key, value]) => [key, Buffer.from(value).toString("base64")]));
}

/**
 * Returns a warning if a user-managed Secret, which Porpoise never changes, differs from the source's login.
 */
export function describeLoginMismatch(
  clusterName: string,
  secrets: Readonly<Record<AccountName, Secret>>,
  logins: SourceLogins,
): string | undefined {
  const mismatched = (["app", "root"] as const)
    .filter((account) => secrets[account].metadata.labels?.[LABEL.cluster] !== clusterName)
    .filter((account) =>
      Object.keys(buildLoginPatch(secrets[account], logins[account]) ?? {}).some(
        (key) => key !== COMPROMISE_KEY,
      ),
    )
    .map((account) => secrets[account].metadata.name);
  return mismatched.length === 0
    ? undefined
    : `The login in Secret ${mismatched.join(" and Secret ")} differs from the source cluster's. Copy the source's values into the Secret, so that it works after a promotion.`;
}
