/**
 * The connection settings for an external MySQL server, which the initial copy Job and the replication link
 * use.
 */
import { names } from "../../api/kinds/names";
import { accountsOf, endpointsOf, type NamedSource } from "../../api/kinds/outside";
import { seriesOf } from "../../api/mysql/versions";
import type { FromOutside } from "../../api/wire/link";
import { readOnly, secretVolume, type PodVolumes } from "../cluster/pods/volumes";
import { readSecret, valueOf } from "../cluster/secrets";
import type { Context } from "./context";

const ACCOUNT = { folder: "/etc/porpoise/outside", keys: ["username", "password"] };
const AUTHORITY = { folder: "/etc/porpoise/outside-ca", keys: ["ca.crt"] };

export interface FoundOutside {
  readonly config: FromOutside;
  readonly volumes: readonly PodVolumes[];
  /** The combined resourceVersions of the Secrets. */
  readonly version: string;
}

export async function findOutside(
  context: Context,
  source: NamedSource,
): Promise<FoundOutside | { readonly waitsFor: string }> {
  const { cluster, kube, namespace, observed } = context;
  const { secretName = "", tls: { verify = "identity", caSecretName } = {}, databases } = source;
  const users = accountsOf(source);
  const read = (name: string) => readSecret(kube, namespace, name);
  const needed = [
    { name: secretName, ...ACCOUNT },
    ...(caSecretName === undefined ? [] : [{ name: caSecretName, ...AUTHORITY }]),
  ];
  const versions: string[] = [];
  for (const { name, keys } of needed) {
    const secret = await read(name);
    if (!secret) return { waitsFor: `Secret ${name}, which does not exist` };
    const lacking = keys.find((key) => secret.data?.[key] === undefined);
    if (lacking !== undefined) return { waitsFor: `key ${lacking} in Secret ${name}` };
    versions.push(secret.metadata.resourceVersion ?? "");
  }
  const owner = valueOf(await read(names.appSecret(context.name)), "username");
  if (owner === "") return { waitsFor: `Secret ${names.appSecret(context.name)}` };
  const ca = caSecretName === undefined ? {} : { ca: `${AUTHORITY.folder}/ca.crt` };
  const lowerCaseTableNames = observed.options?.["lower_case_table_names"] ?? "0";
  return {
    config: {
      outside: { endpoints: endpointsOf(source), account: ACCOUNT.folder, verify, ...ca },
      destination: { series: seriesOf(cluster.spec.version), lowerCaseTableNames, owner, databases, users },
    },
    // If accounts are migrated, the whole Secret is mounted, because it may hold their passwords.
    volumes: needed.map(({ name, keys, folder }, at) =>
      readOnly(secretVolume(`outside-${at}`, name, users && at === 0 ? undefined : keys), folder),
    ),
    version: versions.join("-"),
  };
}
