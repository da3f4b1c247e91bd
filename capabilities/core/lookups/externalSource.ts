/** The connection settings for an external MySQL server, for the initial copy Job and the replication link. */
import { resourceNames } from "../../../api/kinds/names";
import {
  listAccountsToMigrate,
  listSourceEndpoints,
  type ReplicationSourceSpec,
} from "../../../api/kinds/externalSource";
import { selectBehaviourOptions } from "../../../api/mysql/behaviourVariables";
import { getMysqlSeriesName } from "../../../api/mysql/versions";
import type { ExternalLinkSource } from "../../../api/wire/link";
import { mountReadOnly, buildSecretVolume, type PodVolumes } from "../cluster/pods/volumes";
import { readSecret, decodeSecretValue } from "../cluster/secrets/secrets";
import type { ReconcileContext } from "../reconciler/context";

const ACCOUNT = { folder: "/etc/porpoise/outside", keys: ["username", "password"] };
const AUTHORITY = { folder: "/etc/porpoise/outside-ca", keys: ["ca.crt"] };

export interface ResolvedExternalSource {
  readonly config: ExternalLinkSource;
  readonly volumes: readonly PodVolumes[];
  /** The combined resourceVersions of the Secrets. */
  readonly version: string;
}

export async function resolveExternalSource(
  context: ReconcileContext,
  source: ReplicationSourceSpec,
): Promise<ResolvedExternalSource | { readonly waitsFor: string }> {
  const { cluster, kube, namespace, observed } = context;
  const { secretName = "", tls = {}, databases } = source;
  const { mode: tlsMode, verify = "identity", caSecretName } = tls;
  const users = listAccountsToMigrate(source);
  const read = (name: string) => readSecret(kube, namespace, name);
  const needed = [
    { name: secretName, ...ACCOUNT },
    ...(caSecretName === undefined ? [] : [{ name: caSecretName, ...AUTHORITY }]),
  ];
  const versions: string[] = [];
  for (const { name, keys } of needed) {
    const secret = await read(name);
    if (!secret) return { waitsFor: `Secret ${name}, which does not exist` };
    const missingKey = keys.find((key) => secret.data?.[key] === undefined);
    if (missingKey !== undefined) return { waitsFor: `key ${missingKey} in Secret ${name}` };
    versions.push(secret.metadata.resourceVersion ?? "");
  }
  const owner = decodeSecretValue(await read(resourceNames.appSecret(context.name)), "username");
  if (owner === "") return { waitsFor: `Secret ${resourceNames.appSecret(context.name)}` };
  const ca = caSecretName === undefined ? {} : { ca: `${AUTHORITY.folder}/ca.crt` };
  const { options = {} } = observed;
  return {
    config: {
      outside: { endpoints: listSourceEndpoints(source), account: ACCOUNT.folder, tlsMode, verify, ...ca },
      destination: {
        series: getMysqlSeriesName(cluster.spec.version),
        lowerCaseTableNames: options["lower_case_table_names"] ?? "0",
        timeZone: options["default_time_zone"],
        sqlMode: options["sql_mode"],
        options: selectBehaviourOptions(options),
        owner,
        databases,
        users,
        exclude: source.exclude,
      },
    },
    // If accounts are migrated, the whole Secret is mounted, because it may hold their passwords.
    volumes: needed.map(({ name, keys, folder }, at) =>
      mountReadOnly(buildSecretVolume(`outside-${at}`, name, users && at === 0 ? undefined : keys), folder),
    ),
    version: versions.join("-"),
  };
}
