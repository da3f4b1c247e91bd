/**
 * Manages the MySQLUser with which a restore's Job connects to the primary. The account is highly privileged,
 * so it exists only while the Job needs it.
 */
import { GOOD } from "../../../api/kinds/conditions";
import { clusterLabels } from "../../../api/kinds/labels";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { MYSQLUSER_KIND, type MySQLUser } from "../../../api/kinds/mysqluser";
import { API_VERSION } from "../../../api/kinds/names";
import { restoreId } from "../../../api/wire/setAside";
import { readOnly, secretVolume, type PodVolumes } from "../../cluster/pods/volumes";
import { BACKUP_PATHS, jobName } from "../jobs/jobs";
import type { KubeObject, Ref } from "../../../kube/objects";
import type { Context } from "../../run/context";
import { loginGrants } from "./loginGrants";
import { ownerFor } from "./prepare";

const KEYS = ["username", "password", "host", "port", "ca.crt"];

type NamespaceAccess = Pick<Context, "kube" | "namespace">;

const refOf = ({ namespace }: Pick<Context, "namespace">, { metadata }: MySQLRestore): Ref => ({
  apiVersion: API_VERSION,
  kind: MYSQLUSER_KIND,
  namespace,
  name: jobName(metadata),
});

/**
 * Creates the MySQLUser if it is missing. Returns a `waitsFor` phrase, or undefined once the account exists
 * in MySQL.
 */
export async function ensureLogin(context: Context, restore: MySQLRestore): Promise<string | undefined> {
  const { kube, cluster, name: clusterName } = context;
  const ref = refOf(context, restore);
  const { uid = "" } = restore.metadata;
  const user = await kube.get<MySQLUser & KubeObject>(ref);
  if (!user) {
    const { apiVersion, kind, ...at } = ref;
    const metadata = {
      ...at,
      labels: clusterLabels(clusterName, "restore"),
      ownerReferences: [ownerFor(restore, cluster)],
    };
    const name = `restore-${restoreId(uid)}`;
    const grants = loginGrants(cluster.status?.version ?? cluster.spec.version);
    const spec = { cluster: clusterName, name, require: "ssl", grants };
    await kube.create({ apiVersion, kind, metadata, spec } as KubeObject);
    return `MySQLUser ${ref.name} to become ready`;
  }
  const ready = user.status?.conditions?.find(({ type }) => type === "Ready");
  if (user.metadata.deletionTimestamp === undefined && ready?.reason === GOOD) return undefined;
  return `MySQLUser ${ref.name} to become ready${ready ? `: ${ready.message.replace(/\.$/, "")}` : ""}`;
}

/** Deleting the MySQLUser also drops the account in MySQL. */
export const removeLogin = (place: NamespaceAccess, restore: MySQLRestore): Promise<void> =>
  place.kube.delete(refOf(place, restore));

/** Mounts the connection Secret that the controller generates for the MySQLUser. */
export const loginSecret = ({ metadata }: MySQLRestore): readonly PodVolumes[] => [
  readOnly(secretVolume("login", `${jobName(metadata)}-mysql`, KEYS), BACKUP_PATHS.login),
];
