/**
 * Reconciles the `<cluster>-root`, `<cluster>-app` and `<cluster>-system` Secrets. Their passwords are
 * generated once, and the agents create the accounts. Later reconciles update the owner references, the
 * cluster ID, the CA certificate, the connection URLs and the logins of a replica cluster.
 */
import { buildWithheldHostsPatch, withholdTakenHosts } from "../../core/cluster/publishedHosts";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { DEFAULT_APPLICATION } from "../../../api/plan/dataOrigin";
import { getServiceMysqlPort } from "../../../api/plan/services";
import { REQUIRED_SECRET_KEYS } from "../../../api/wire/paths";
import type { ReconcileContext } from "../../core/reconciler/context";
import { buildApplicationHosts, readApplicationAddresses } from "../../core/cluster/applicationHost";
import { getClientCaBundle } from "../../core/cluster/secrets/clientCaBundle";
import { diffIdentityAnnotations, diffSecretOwners } from "../../core/cluster/secrets/retainedSecrets";
import {
  patchSecret,
  ensureSecret,
  decodeSecretValue,
  awaitAllOrAggregateErrors,
  type SecretChange,
} from "../../core/cluster/secrets/secrets";
import { findSplitAddress, toSplitSecretValues, type SplitAddress } from "../connection/splitAddress";
import { updateUriLogin, updateUrlHost, updateJdbcUrlLogin, type ApplicationLogin } from "./connectionUrls";
import { MYSQL2_TLS_PARAMETER } from "../connection/nodeUrl";
import { describeLoginMismatch, buildLoginPatch, readSourceLogins } from "./sourceLogins";
import { findCredentialSecretProblems } from "./secretProblems";
import { generatePassword, createPasswordGenerator } from "../connection/password";
import {
  buildAppSecretValues,
  buildRootSecretValues,
  buildSystemSecretValues,
  type ApplicationAddress,
} from "./secrets";
import type { Secret } from "../../../lib/kube/objects";
import type { ObservedClusterState } from "../../core/reconciler/observed";

/** Runs after the TLS reconciler, because `<cluster>-app` includes the CA certificate. */
export async function reconcileCredentials(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, name, namespace, settings } = context;
  const port = getServiceMysqlPort(context.cluster.spec.services.primary);
  const hosts = buildApplicationHosts(name, namespace, settings);
  const addresses = await readApplicationAddresses(context);
  const endpoint = { host: addresses.host, port, replicasHost: hosts.replicas };
  const publication = { ...addresses, namespace, clusterDomain: settings.clusterDomain };
  const authority = getClientCaBundle(context.secrets, name, context.observed.credentials?.authority);
  const newPassword = createPasswordGenerator(cluster.spec.passwords);
  const [root, app, system] = await awaitAllOrAggregateErrors([
    ensureSecret(context, resourceNames.rootSecret(name), async () => buildRootSecretValues(newPassword())),
    ensureSecret(
      context,
      resourceNames.appSecret(name),
      async () =>
        withholdTakenHosts(
          buildAppSecretValues(endpoint, { ...getInitialNames(cluster), password: newPassword() }, authority),
          publication,
        ),
      { [ANNOTATION.namespace]: namespace },
    ),
    // The cluster ID is also stored here, so that it survives the loss of either the MySQLCluster or this
    // Secret.
    ensureSecret(
      context,
      resourceNames.systemSecret(name),
      async () => buildSystemSecretValues(generatePassword(), generatePassword()),
      { [ANNOTATION.clusterId]: context.clusterId },
    ),
  ]);
  const logins = await readSourceLogins(context);
  // A retained Secret must not replace the names that a cluster without data asks for.
  const requested = !context.initialised && cluster.spec.bootstrap?.init && getInitialNames(cluster);
  const login = buildLoginPatch(app, { ...requested, ...logins.app });
  // A Secret that was restored from another namespace must not lead applications to the original cluster.
  const writtenFor = app.metadata.annotations?.[ANNOTATION.namespace];
  const former = buildApplicationHosts(name, writtenFor ?? namespace, settings);
  const annotations = writtenFor === namespace ? undefined : { [ANNOTATION.namespace]: namespace };
  const own = {
    ...endpoint,
    clusterHosts: [hosts.main, hosts.primary, former.main, former.primary],
    formerReplicasHost: former.replicas,
  };
  const restored = buildWithheldHostsPatch(app.data ?? {}, { ...publication, takenServices: [] });
  const updated = { ...app, data: { ...app.data, ...restored, ...login } };
  const desired = {
    ...updated.data,
    ...buildAppSecretPatch(updated, authority, own),
    ...buildSplitKeysPatch(updated, endpoint, findSplitAddress(cluster, settings, endpoint.host)),
  };
  const published = Object.entries({ ...desired, ...buildWithheldHostsPatch(desired, publication) });
  const data = Object.fromEntries(published.filter(([key, value]) => value !== (app.data?.[key] ?? null)));
  const [storedRoot, storedApp] = await Promise.all([
    updateManagedSecret(context, root, { data: buildLoginPatch(root, logins.root) }),
    updateManagedSecret(context, app, { annotations, data: Object.keys(data).length > 0 ? data : undefined }),
    updateManagedSecret(context, system, { annotations: diffIdentityAnnotations(system, context, false) }),
  ]);
  const sourceMismatch = describeLoginMismatch(name, { root, app }, logins);
  const secretProblems = {
    ...findCredentialSecretProblems({ root, app, system }),
    ...(sourceMismatch !== undefined && { sourceMismatch }),
  };
  return {
    applicationAddresses: addresses,
    secretProblems,
    loginSecrets: [storedApp, storedRoot],
    systemSecret: system,
    hasCopiedLogins: "password" in logins.app,
  };
}

/** Returns the application's user name and database from `spec.bootstrap.init`. */
function getInitialNames({
  spec,
}: ReconcileContext["cluster"]): Pick<ApplicationLogin, "username" | "database"> {
  const { owner, database } = { ...DEFAULT_APPLICATION, ...spec.bootstrap?.init };
  return { username: owner, database };
}

/** A Secret without the cluster's label is user-managed, so it is neither adopted nor changed. */
async function updateManagedSecret(
  { kube, cluster, name }: ReconcileContext,
  secret: Secret,
  change: SecretChange = {},
): Promise<Secret> {
  if (secret.metadata.labels?.[LABEL.cluster] !== name) return secret;
  return patchSecret(kube, secret, { ...change, ownerReferences: diffSecretOwners(cluster, secret) });
}

/**
 * Returns the derived keys of the app Secret that are out of date. The CA changes when a cluster is recreated
 * on retained volumes. The URLs follow the login, the application host (`<cluster>-primary` in earlier
 * releases) and the Service port. A URL keeps any host that a user has set.
 */
function buildAppSecretPatch(
  app: Secret,
  authority: string,
  endpoint: ApplicationAddress & {
    readonly clusterHosts: readonly string[];
    readonly formerReplicasHost: string;
  },
): Record<string, string> | undefined {
  const login = readLogin(app);
  const isClusterHost = endpoint.clusterHosts.includes(decodeSecretValue(app, "host"));
  const address = (key: string): string => updateUrlHost(decodeSecretValue(app, key), endpoint);
  const desired = {
    "ca.crt": authority,
    ...(isClusterHost && { host: endpoint.host, port: String(endpoint.port) }),
    ...(decodeSecretValue(app, "replicas-host") === endpoint.formerReplicasHost && {
      "replicas-host": endpoint.replicasHost,
    }),
    uri: updateUriLogin(address("uri"), login),
    "node-url": updateUriLogin(address("node-url"), login) || deriveNodeUrl(address("uri"), login),
    "jdbc-url": updateJdbcUrlLogin(address("jdbc-url"), login),
  };
  const changed = Object.entries({ ...desired, ...buildLostAddressKeys(app, endpoint) }).filter(
    ([key, value]) => value !== "" && value !== decodeSecretValue(app, key),
  );
  if (changed.length === 0) return undefined;
  return Object.fromEntries(changed.map(([key, value]) => [key, Buffer.from(value).toString("base64")]));
}

/**
 * Returns the keys to restore in a Secret that was overwritten with only a login. If `host` or `uri` remains,
 * the user may have chosen another address, which new keys would contradict.
 */
function buildLostAddressKeys(app: Secret, endpoint: ApplicationAddress): Record<string, string> {
  const has = (key: string): boolean => decodeSecretValue(app, key) !== "";
  if (has("host") || has("uri") || !REQUIRED_SECRET_KEYS.app.every(has)) return {};
  const values = Object.entries(buildAppSecretValues(endpoint, readLogin(app), ""));
  return Object.fromEntries(values.filter(([key, value]) => !has(key) && value !== ""));
}

const readLogin = (app: Secret): ApplicationLogin => ({
  username: decodeSecretValue(app, "username"),
  password: decodeSecretValue(app, "password"),
  database: decodeSecretValue(app, "database"),
});

/** Updates the `split-*` keys, or removes them if the cluster has no `split` address. */
function buildSplitKeysPatch(
  app: Secret,
  endpoint: ApplicationAddress,
  split: SplitAddress | undefined,
): Record<string, string | null> {
  const values = toSplitSecretValues(buildAppSecretValues({ ...endpoint, ...split }, readLogin(app), ""));
  const desired = Object.entries(values).map(
    ([key, value]) => [key, split ? Buffer.from(value).toString("base64") : null] as const,
  );
  return Object.fromEntries(desired.filter(([key, value]) => value !== (app.data?.[key] ?? null)));
}

/**
 * Derives the key that Secrets from 0.1.0 and 0.2.0 do not have. Returns "" if a user has customised `uri`.
 */
function deriveNodeUrl(uri: string, login: ApplicationLogin): string {
  const own = updateUriLogin(uri, login);
  return URL.canParse(own) && new URL(own).search === "" ? `${own}?${MYSQL2_TLS_PARAMETER}` : "";
}
