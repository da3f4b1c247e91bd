/**
 * The Secrets `<c>-root`, `<c>-app`, `<c>-system`: their passwords are made once, the agents make the
 * accounts. Kept in step are only whose they are (retainedSecrets.ts), the cluster's identity and the CA,
 * which may be another one.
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

/** Ensures the Secrets. They come after tls: `<c>-app` carries the CA. */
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
    // The cluster's id lies beside the passwords too: whoever loses one of the two objects can restore it.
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

/** What spec.bootstrap.init calls the account of the application, and its database. */
function firstNames({ spec }: Context["cluster"]): Pick<Login, "username" | "database"> {
  const { owner = "app", database = "app" } = spec.bootstrap?.init ?? {};
  return { username: owner, database };
}

/** A Secret without our label is the user's own: it is read, and neither owned nor changed. */
async function keep(
  { kube, cluster, name }: Context,
  secret: Secret,
  change: SecretChange = {},
): Promise<void> {
  if (secret.metadata.labels?.[LABEL.cluster] !== name) return;
  await changeSecret(kube, secret, { ...change, ownerReferences: ownersChange(cluster, secret) });
}

/**
 * What follows from the rest of it. A cluster made anew over kept volumes has a new CA; clients read it here.
 * The addresses have the login in them that a person may have changed, the host that applications are given
 * (releases before had `<c>-primary`), and the port of the Service. An address of another host is a person's.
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

/** For a Secret of 23bafbb or c43395c4; "" where a person has written another `uri`. */
function nodeUrlOf(uri: string, login: Login): string {
  const own = followed(uri, login);
  return URL.canParse(own) && new URL(own).search === "" ? `${own}?${NODE_TLS}` : "";
}

async function readAuthority({ kube, name, namespace }: Context): Promise<string> {
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: names.caSecret(name) };
  return valueOf(await kube.get(ref), "ca.crt");
}
