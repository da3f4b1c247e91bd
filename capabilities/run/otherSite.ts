/** Resolves the cluster that this one clones or replicates from, in this or another Kubernetes cluster. */
import { accessDenial, type AccessDenial, type Approval } from "../../api/kinds/access";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { endpointsOf, farName } from "../../api/kinds/outside";
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { loginForReaders } from "../../api/mysql/linkAccount";
import { abilitiesOf, SERIES } from "../../api/mysql/series";
import { portOf } from "../../api/plan/services";
import { ADMIN_PORT } from "../../api/wire/agent";
import type { ArchiveConfig } from "../../api/wire/archive";
import type { Secret } from "../../kube/objects";
import { isOthers } from "../cluster/authorities";
import type { Cluster } from "../cluster/cluster";
import { readSecret, secretObject, valueOf } from "../cluster/secrets";
import type { Context } from "./context";
import { clusterRef, type Place } from "./otherCluster";

export interface FoundSite {
  /** The value of `status.replicaOf.source`. */
  readonly name: string;
  readonly clusterId: string;
  /** Absent if the source is in another Kubernetes cluster. */
  readonly cluster?: MySQLCluster;
  /** Absent if only the source's archive is read. */
  readonly primary?: ArchiveConfig["source"];
  /** Credentials that allow only reading the source's binary log and cloning its data. */
  readonly access: Readonly<Record<"repl-username" | "repl-password" | "ca.crt", string>>;
  /** The user names of the source's agent accounts. */
  readonly agents: readonly string[];
}

export type SoughtSite = FoundSite | { readonly waitsFor: string; readonly denial?: AccessDenial };

type Asking = Pick<Context, "kube" | "cluster">;

/** Where `access` is mounted in the pods that read from the source. */
export const ACCESS_FOLDER = "/etc/porpoise/other";

export const accessSecret = (context: Context, { access }: FoundSite): Secret =>
  secretObject(context, names.link(context.name), access);

/**
 * Defaults to the referring cluster's namespace. Returns undefined if the reference names no local cluster.
 */
export function placeNamed(
  { metadata }: Pick<Cluster, "metadata">,
  { cluster: name, namespace = metadata.namespace }: { cluster?: string; namespace?: string } = {},
): Place | undefined {
  return name === undefined ? undefined : { name, namespace };
}

export async function findNear(
  asking: Asking,
  { name, namespace }: Place,
  action: Approval["action"] = "replicate",
): Promise<SoughtSite> {
  const own = asking.cluster;
  const where = `${namespace}/${name}`;
  const cluster = await asking.kube.get<MySQLCluster>(clusterRef({ name, namespace }));
  if (!cluster) return { waitsFor: `cluster ${where}, which does not exist` };
  const denial = accessDenial(own, action, cluster);
  if (denial) return { waitsFor: denial.waitsFor, denial };
  const [theirs, ours] = [cluster.spec.version ?? own.spec.version, own.spec.version].map(abilitiesOf);
  // A former primary cluster may replicate from a source of a later series, as far as MySQL allows.
  if (theirs && ours && SERIES.indexOf(theirs) > SERIES.indexOf(ours) && !own.status?.term)
    return { waitsFor: `spec.version to be set to ${theirs.name}, which source cluster ${where} runs` };
  return readNearSite(asking, cluster);
}

async function readNearSite(asking: Asking, cluster: MySQLCluster): Promise<SoughtSite> {
  const { name, namespace } = cluster.metadata;
  const where = `${namespace}/${name}`;
  const clusterId = cluster.metadata.annotations?.[ANNOTATION.clusterId];
  const [system, agent, tls] = await Promise.all(
    [names.systemSecret, names.agentSecret, names.tlsSecret].map((of) =>
      readSecret(asking.kube, namespace, of(name)),
    ),
  );
  if (clusterId === undefined || !system || !agent || !tls)
    return { waitsFor: `cluster ${where}, which is still being created` };
  const replication = {
    username: valueOf(system, "repl-username"),
    password: valueOf(system, "repl-password"),
  };
  const { username, password } = loginForReaders(cluster, replication);
  return {
    name: where,
    clusterId,
    cluster,
    primary: primaryOf(cluster, tls),
    access: { "repl-username": username, "repl-password": password, "ca.crt": valueOf(agent, "ca.crt") },
    agents: [valueOf(system, "username"), replication.username],
  };
}

/**
 * Porpoise must not trust an externally issued certificate on the MySQL port, and uses the admin port then.
 */
const primaryOf = (
  { metadata: { name, namespace }, spec }: MySQLCluster,
  tls: Secret,
): ArchiveConfig["source"] =>
  isOthers(tls)
    ? { host: `${names.instancesService(name)}.${namespace}.svc`, port: ADMIN_PORT, isEveryone: true }
    : { host: `${names.primaryService(name)}.${namespace}.svc`, port: portOf(spec.services?.primary) };

/** The source's Secret can override these. */
const AGENTS = ["porpoise", "porpoise_repl"] as const;

export async function findFar(asking: Asking): Promise<SoughtSite> {
  const { spec } = asking.cluster;
  const { clusterId = "", secretName, tls = {} } = spec.replicaOf ?? {};
  const [endpoint] = endpointsOf(spec.replicaOf);
  const site = { name: farName(spec), clusterId };
  if (endpoint === undefined || secretName === undefined)
    return { ...site, access: { "repl-username": "", "repl-password": "", "ca.crt": "" }, agents: AGENTS };
  const { verify = "identity", caSecretName = secretName } = tls;
  const access = await readAccess(asking, { secretName, caSecretName });
  if ("waitsFor" in access) return access;
  return { ...site, ...access, primary: { ...endpoint, ...(verify === "identity" && { isNamed: true }) } };
}

async function readAccess(
  asking: Asking,
  { secretName, caSecretName }: Readonly<Record<"secretName" | "caSecretName", string>>,
): Promise<Pick<FoundSite, "access" | "agents"> | { readonly waitsFor: string }> {
  const [account, authority] = await Promise.all(
    [secretName, caSecretName].map((name) =>
      readSecret(asking.kube, asking.cluster.metadata.namespace, name),
    ),
  );
  const hasLinkAccount = valueOf(account, "link-password") !== "";
  const needed = [
    [secretName, account, "username"],
    [secretName, account, hasLinkAccount ? "link-password" : "password"],
    [caSecretName, authority, "ca.crt"],
  ] as const;
  const [name, secret, key] = needed.find(([, one, wanted]) => valueOf(one, wanted) === "") ?? [];
  if (name !== undefined)
    return { waitsFor: secret ? `key ${key} in Secret ${name}` : `Secret ${name}, which does not exist` };
  const [username = "", password = "", ca = ""] = needed.map(([, one, wanted]) => valueOf(one, wanted));
  return {
    access: {
      "repl-username": hasLinkAccount ? LINK_USERNAME : username,
      "repl-password": password,
      "ca.crt": ca,
    },
    agents: [valueOf(account, "agent-username") || AGENTS[0], username],
  };
}

/** `spec.replicaOf` must name a Porpoise cluster. */
export function findFollowed(asking: Asking): Promise<SoughtSite> {
  const place = placeNamed(asking.cluster, asking.cluster.spec.replicaOf);
  return place ? findNear(asking, place) : findFar(asking);
}
