/**
 * Reconciles the `<cluster>-root`, `<cluster>-app` and `<cluster>-system` Secrets. Their passwords are
 * generated once, and the agents create the accounts. Later reconciles update the owner references, the
 * cluster ID, the CA certificate, the connection URLs and the logins of a replica cluster.
 */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { portOf } from "../../api/plan/services";
import type { Context } from "../run/context";
import { hostsOf, readApplicationHost } from "../cluster/applicationHost";
import { clientAuthorities } from "../cluster/authorities";
import { identityChange, ownersChange } from "../cluster/retainedSecrets";
import { changeSecret, ensureSecret, valueOf, together, type SecretChange } from "../cluster/secrets";
import { followed, ledTo, followedJdbc, type Login } from "./addresses";
import { NODE_TLS } from "../cluster/nodeUrl";
import { differing, loginChange, readFollowedLogins } from "./followed";
import { secretFaults } from "./secretFaults";
import { makePassword, passwordMaker } from "../cluster/password";
import { appValues, rootValues, systemValues, type ApplicationAddress } from "./secrets";
import type { Secret } from "../../kube/objects";
import type { Observed } from "../run/observed";

/** Runs after the TLS reconciler, because `<cluster>-app` includes the CA certificate. */
export async function reconcileCredentials(context: Context): Promise<Partial<Observed>> {
  const { cluster, name, namespace, settings } = context;
  const port = portOf(context.cluster.spec.services.primary);
  const hosts = hostsOf(name, namespace, settings);
  const place = { host: await readApplicationHost(context), port, replicasHost: hosts.replicas };
  const authority = clientAuthorities(context.secrets, name) || (await readAuthority(context));
  const newPassword = passwordMaker(cluster.spec.passwords);
  const [root, app, system] = await together([
    ensureSecret(context, names.rootSecret(name), async () => rootValues(newPassword())),
    ensureSecret(context, names.appSecret(name), async () =>
      appValues(place, { ...firstNames(cluster), password: newPassword() }, authority),
    ),
    // The cluster ID is also stored here, so that it survives the loss of either the MySQLCluster or this
    // Secret.
    ensureSecret(
      context,
      names.systemSecret(name),
      async () => systemValues(makePassword(), makePassword()),
      {
        [ANNOTATION.clusterId]: context.clusterId,
      },
    ),
  ]);
  const logins = await readFollowedLogins(context);
  const login = loginChange(app, logins.app);
  const own = { ...place, own: [hosts.front, hosts.primary] };
  const addresses = appChange({ ...app, data: { ...app.data, ...login } }, authority, own);
  await Promise.all([
    keep(context, root, { data: loginChange(root, logins.root) }),
    keep(context, app, { data: (login ?? addresses) && { ...login, ...addresses } }),
    keep(context, system, { annotations: identityChange(system, context, false) }),
  ]);
  const differs = differing(name, { root, app }, logins);
  const secrets = { ...secretFaults({ root, app, system }), ...(differs !== undefined && { differs }) };
  return { applicationHost: place.host, secrets };
}

/** Returns the application's user name and database from `spec.bootstrap.init`. */
function firstNames({ spec }: Context["cluster"]): Pick<Login, "username" | "database"> {
  const { owner = "app", database = "app" } = spec.bootstrap?.init ?? {};
  return { username: owner, database };
}

/** A Secret without the cluster's label is user-managed, so it is neither adopted nor changed. */
async function keep(
  { kube, cluster, name }: Context,
  secret: Secret,
  change: SecretChange = {},
): Promise<void> {
  if (secret.metadata.labels?.[LABEL.cluster] !== name) return;
  await changeSecret(kube, secret, { ...change, ownerReferences: ownersChange(cluster, secret) });
}

/**
 * Returns the derived keys of the app Secret that are out of date. The CA changes when a cluster is recreated
 * on retained volumes. The URLs follow the login, the application host (`<cluster>-primary` in earlier
 * releases) and the Service port. A URL keeps any host that a user has set.
 */
function appChange(
  app: Secret,
  authority: string,
  place: Pick<ApplicationAddress, "host" | "port"> & { readonly own: readonly string[] },
): Record<string, string> | undefined {
  const [username, password, database] = [
    valueOf(app, "username"),
    valueOf(app, "password"),
    valueOf(app, "database"),
  ];
  const login = { username, password, database };
  const isOurs = place.own.includes(valueOf(app, "host"));
  const address = (key: string): string => ledTo(valueOf(app, key), place);
  const wanted = {
    "ca.crt": authority,
    ...(isOurs && { host: place.host, port: String(place.port) }),
    uri: followed(address("uri"), login),
    "node-url": followed(address("node-url"), login) || nodeUrlOf(address("uri"), login),
    "jdbc-url": followedJdbc(address("jdbc-url"), login),
  };
  const changed = Object.entries(wanted).filter(
    ([key, value]) => value !== "" && value !== valueOf(app, key),
  );
  if (changed.length === 0) return undefined;
  return Object.fromEntries(changed.map(([key, value]) => [key, Buffer.from(value).toString("base64")]));
}

/**
 * Derives the key that Secrets from 0.1.0 and 0.2.0 do not have. Returns "" if a user has customised `uri`.
 */
function nodeUrlOf(uri: string, login: Login): string {
  const own = followed(uri, login);
  return URL.canParse(own) && new URL(own).search === "" ? `${own}?${NODE_TLS}` : "";
}

async function readAuthority({ kube, name, namespace }: Context): Promise<string> {
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: names.caSecret(name) };
  return valueOf(await kube.get(ref), "ca.crt");
}
