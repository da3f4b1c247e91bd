/**
 * Copies the source cluster's logins into a replica cluster's `<cluster>-app` and `<cluster>-root` Secrets,
 * so that applications keep their passwords after a promotion.
 */
import { accessDenial } from "../../api/kinds/access";
import { LABEL } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { isFar } from "../../api/kinds/outside";
import type { Secret } from "../../kube/objects";
import { readSecret, valueOf } from "../cluster/secrets";
import type { Context } from "../run/context";
import { clusterRef } from "../run/otherCluster";
import { placeNamed } from "../run/otherSite";

const KEYS = { app: ["username", "password", "database"], root: ["username", "password"] } as const;
type Whose = keyof typeof KEYS;

/** The decoded values of each account's Secret, by key. */
export type Logins = Readonly<Record<Whose, Readonly<Record<string, string>>>>;

const NONE: Logins = { app: {}, root: {} };
/**
 * The states of `status.replicaOf` in which the cluster has the source's accounts and replicates changes to
 * them.
 */
const FOLLOWS = ["Following", "CatchingUp", "Stalled", "Returning"];

const loginsIn = (read: (whose: Whose, key: string) => string): Logins => {
  const of = (whose: Whose) => KEYS[whose].map((key) => [key, read(whose, key)] as const);
  const known = (whose: Whose) => Object.fromEntries(of(whose).filter(([, value]) => value !== ""));
  return { app: known("app"), root: known("root") };
};

export async function readFollowedLogins({ cluster, kube, initialised }: Context): Promise<Logins> {
  const { metadata, spec, status } = cluster;
  // The link Secret is a snapshot that can become stale, so it is used only until the cluster is initialised.
  if (isFar(spec) && !initialised && spec.replicaOf?.secretName !== undefined) {
    const told = await readSecret(kube, metadata.namespace, spec.replicaOf.secretName);
    return loginsIn((whose, key) => valueOf(told, `${whose}-${key}`));
  }
  const place = placeNamed(cluster, spec.replicaOf);
  if (!place || (initialised && !FOLLOWS.includes(status?.replicaOf?.state ?? ""))) return NONE;
  const other = await kube.get<MySQLCluster>(clusterRef(place));
  if (!other || accessDenial(cluster, "replicate", other)) return NONE;
  const [app, root] = await Promise.all(
    [names.appSecret, names.rootSecret].map((of) => readSecret(kube, place.namespace, of(place.name))),
  );
  return loginsIn((whose, key) => valueOf({ app, root }[whose], key));
}

/** Returns the Secret's changed keys with base64 values, or undefined if it already has the login. */
export function loginChange(secret: Secret, login: Logins[Whose]): Record<string, string> | undefined {
  const changed = Object.entries(login).filter(([key, value]) => value !== valueOf(secret, key));
  if (changed.length === 0) return undefined;
  return Object.fromEntries(changed.map(([key, value]) => [key, Buffer.from(value).toString("base64")]));
}

/**
 * Returns a warning if a user-managed Secret, which Porpoise never changes, differs from the source's login.
 */
export function differing(
  c: string,
  secrets: Readonly<Record<Whose, Secret>>,
  logins: Logins,
): string | undefined {
  const own = (["app", "root"] as const)
    .filter((whose) => secrets[whose].metadata.labels?.[LABEL.cluster] !== c)
    .filter((whose) => loginChange(secrets[whose], logins[whose]) !== undefined)
    .map((whose) => secrets[whose].metadata.name);
  return own.length === 0
    ? undefined
    : `The login in Secret ${own.join(" and Secret ")} differs from the source cluster's. After a promotion it replaces the source's login on both clusters. Copy the source's values into the Secret to avoid this.`;
}
