/** Resolves the cluster that this one clones or replicates from, in this or another Kubernetes cluster. */
import { findAccessDenial, type AccessDenial, type AccessApproval } from "../../../api/kinds/access";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { listSourceEndpoints, formatRemoteSourceName } from "../../../api/kinds/externalSource";
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { deriveLinkLogin } from "../../../api/mysql/linkAccount";
import { getSeriesFeatures, MYSQL_SERIES } from "../../../api/mysql/series";
import { getServiceMysqlPort } from "../../../api/plan/services";
import { MYSQL_ADMIN_PORT } from "../../../api/wire/agent";
import type { ArchiverConfig } from "../../../api/wire/archive";
import type { Secret } from "../../../lib/kube/objects";
import { hasExternalCertificate } from "../cluster/secrets/clientCaBundle";
import type { DefaultedCluster } from "../cluster/cluster";
import { readSecret, buildSecret, decodeSecretValue } from "../cluster/secrets/secrets";
import type { ReconcileContext } from "../reconciler/context";
import { buildClusterRef, type NamespacedClusterName } from "./siteClients";

export interface ResolvedSourceCluster {
  /** The value of `status.replicaOf.source`. */
  readonly name: string;
  readonly clusterId: string;
  /** Absent if the source is in another Kubernetes cluster. */
  readonly cluster?: MySQLCluster;
  /** Absent if only the source's archive is read. */
  readonly primary?: ArchiverConfig["source"];
  /** Credentials that allow only reading the source's binary log and cloning its data. */
  readonly credentials: Readonly<Record<"repl-username" | "repl-password" | "ca.crt", string>>;
  readonly agentUsernames: readonly string[];
}

export type SourceClusterLookup =
  | ResolvedSourceCluster
  | { readonly waitsFor: string; readonly denial?: AccessDenial };

type LookupContext = Pick<ReconcileContext, "kube" | "cluster">;

/** Where `credentials` are mounted in the pods that read from the source. */
export const SOURCE_CREDENTIALS_PATH = "/etc/porpoise/other";

export const buildSourceCredentialsSecret = (
  context: ReconcileContext,
  { credentials }: ResolvedSourceCluster,
): Secret => buildSecret(context, resourceNames.link(context.name), credentials);

/** Defaults to the referring cluster's namespace. Returns undefined if no local cluster is named. */
export function resolveClusterReference(
  { metadata }: Pick<DefaultedCluster, "metadata">,
  { cluster: name, namespace = metadata.namespace }: { cluster?: string; namespace?: string } = {},
): NamespacedClusterName | undefined {
  return name === undefined ? undefined : { name, namespace };
}

export async function findLocalSourceCluster(
  context: LookupContext,
  { name, namespace }: NamespacedClusterName,
  action: AccessApproval["action"] = "replicate",
): Promise<SourceClusterLookup> {
  const own = context.cluster;
  const sourceName = `${namespace}/${name}`;
  const cluster = await context.kube.get<MySQLCluster>(buildClusterRef({ name, namespace }));
  if (!cluster) return { waitsFor: `cluster ${sourceName}, which does not exist` };
  const denial = findAccessDenial(own, action, cluster);
  if (denial) return { waitsFor: denial.waitsFor, denial };
  const series = getSeriesFeatures(cluster.spec.version ?? own.spec.version);
  const ownSeries = getSeriesFeatures(own.spec.version);
  const isLater = series && ownSeries && MYSQL_SERIES.indexOf(series) > MYSQL_SERIES.indexOf(ownSeries);
  // A former primary cluster may replicate from a source of a later series, as far as MySQL allows.
  if (isLater && !own.status?.term)
    return { waitsFor: `spec.version to be set to ${series.name}, which source cluster ${sourceName} runs` };
  return readLocalSource(context, cluster);
}

async function readLocalSource(context: LookupContext, cluster: MySQLCluster): Promise<SourceClusterLookup> {
  const { name, namespace } = cluster.metadata;
  const sourceName = `${namespace}/${name}`;
  const clusterId = cluster.metadata.annotations?.[ANNOTATION.clusterId];
  const [system, agent, tls] = await Promise.all(
    [resourceNames.systemSecret, resourceNames.agentSecret, resourceNames.tlsSecret].map((getName) =>
      readSecret(context.kube, namespace, getName(name)),
    ),
  );
  if (clusterId === undefined || !system || !agent || !tls)
    return { waitsFor: `cluster ${sourceName}, which is still being created` };
  const { username, password } = deriveLinkLogin(decodeSecretValue(system, "repl-password"));
  return {
    name: sourceName,
    clusterId,
    cluster,
    primary: getSourceEndpoint(cluster, tls),
    credentials: {
      "repl-username": username,
      "repl-password": password,
      "ca.crt": decodeSecretValue(agent, "ca.crt"),
    },
    agentUsernames: [decodeSecretValue(system, "username"), decodeSecretValue(system, "repl-username")],
  };
}

/** Uses the admin port if the MySQL port has an external certificate, which Porpoise must not trust. */
export const getSourceEndpoint = (
  { metadata: { name, namespace }, spec }: MySQLCluster,
  tls: Secret,
): ArchiverConfig["source"] =>
  hasExternalCertificate(tls)
    ? {
        host: `${resourceNames.instancesService(name)}.${namespace}.svc`,
        port: MYSQL_ADMIN_PORT,
        isEveryone: true,
      }
    : {
        host: `${resourceNames.primaryService(name)}.${namespace}.svc`,
        port: getServiceMysqlPort(spec.services?.primary),
      };

/** The source's Secret can override these. */
const DEFAULT_AGENT_USERNAMES = ["porpoise", "porpoise_repl"] as const;

export async function findRemoteSourceCluster(context: LookupContext): Promise<SourceClusterLookup> {
  const { spec } = context.cluster;
  const { clusterId = "", secretName, tls = {} } = spec.replicaOf ?? {};
  const [endpoint] = listSourceEndpoints(spec.replicaOf);
  const site = { name: formatRemoteSourceName(spec), clusterId };
  if (endpoint === undefined || secretName === undefined)
    return {
      ...site,
      credentials: { "repl-username": "", "repl-password": "", "ca.crt": "" },
      agentUsernames: DEFAULT_AGENT_USERNAMES,
    };
  const { verify = "identity", caSecretName = secretName } = tls;
  const access = await readAccess(context, { secretName, caSecretName });
  if ("waitsFor" in access) return access;
  return { ...site, ...access, primary: { ...endpoint, ...(verify === "identity" && { isNamed: true }) } };
}

async function readAccess(
  { kube, cluster }: LookupContext,
  { secretName, caSecretName }: Readonly<Record<"secretName" | "caSecretName", string>>,
): Promise<Pick<ResolvedSourceCluster, "credentials" | "agentUsernames"> | { readonly waitsFor: string }> {
  const [account, authority] = await Promise.all(
    [secretName, caSecretName].map((name) => readSecret(kube, cluster.metadata.namespace, name)),
  );
  const hasLinkAccount = decodeSecretValue(account, "link-password") !== "";
  const needed = [
    [secretName, account, "username"],
    [secretName, account, hasLinkAccount ? "link-password" : "password"],
    [caSecretName, authority, "ca.crt"],
  ] as const;
  const [name, secret, key] = needed.find(([, one, wanted]) => decodeSecretValue(one, wanted) === "") ?? [];
  if (name !== undefined)
    return { waitsFor: secret ? `key ${key} in Secret ${name}` : `Secret ${name}, which does not exist` };
  const [username = "", password = "", ca = ""] = needed.map(([, one, wanted]) =>
    decodeSecretValue(one, wanted),
  );
  return {
    credentials: {
      "repl-username": hasLinkAccount ? LINK_USERNAME : username,
      "repl-password": password,
      "ca.crt": ca,
    },
    agentUsernames: [decodeSecretValue(account, "agent-username") || DEFAULT_AGENT_USERNAMES[0], username],
  };
}

/** `spec.replicaOf` must name a Porpoise cluster. */
export function findReplicationSourceCluster(context: LookupContext): Promise<SourceClusterLookup> {
  const clusterRef = resolveClusterReference(context.cluster, context.cluster.spec.replicaOf);
  return clusterRef ? findLocalSourceCluster(context, clusterRef) : findRemoteSourceCluster(context);
}
