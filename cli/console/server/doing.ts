/** Handlers that dry-run an action, apply it and report its progress. */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import { describeRef, refOf, type KubeObject } from "../../../kube/objects";
import { KubeError } from "../../../kube/port";
import { backupProgress } from "../../plugin/acts/backups";
import { clusterProgress } from "../../plugin/acts/clusters";
import { operationProgress } from "../../plugin/acts/operations";
import type { Progress } from "../../plugin/acts/progress";
import { EXIT, Failure, failureOf } from "../../plugin/frame/failure";
import { yamlOf } from "../../plugin/frame/output";
import { conclusionProgress, restoreProgress } from "../../plugin/restore/objects";
import { plainly, withRemedy } from "../model/refusal";
import type { ActTold, Done, Trial } from "../model/wish";
import type { Room } from "./answers";
import { deedOf, readWish, type Deed } from "./deeds";

/** Returns true if the API server rejected the submitted object. */
const isAboutIt = (error: unknown): error is KubeError =>
  error instanceof KubeError && [400, 403, 409, 422].includes(error.status);

const said = ({ reason }: KubeError): string => withRemedy(plainly(reason));

export async function tryWish(room: Room, body: unknown): Promise<Trial> {
  const wish = readWish(body);
  try {
    return await tryDeed(room, await deedOf(room, wish));
  } catch (error) {
    // An incomplete form is not an error.
    if (error instanceof Failure && LACKING.includes(error.exit))
      return { lacks: error.message, yaml: "", says: [] };
    throw error;
  }
}

const LACKING: readonly number[] = [EXIT.usage, EXIT.absent];

async function tryDeed(room: Room, deed: Deed): Promise<Trial> {
  const { api } = room.connection;
  const yaml = yamlOf(written(deed));
  try {
    const says = await room.warnings.during(() =>
      "object" in deed ? api.tryOut(deed.object) : api.tryPatch(deed.ref, deed.change),
    );
    return { yaml, says };
  } catch (error) {
    if (isAboutIt(error)) return { yaml, says: [], refused: said(error) };
    throw error;
  }
}

export async function doWish(room: Room, body: unknown): Promise<Done> {
  const deed = await deedOf(room, readWish(body));
  const { api } = room.connection;
  const ref = "object" in deed ? refOf(deed.object) : deed.ref;
  try {
    const made = "object" in deed ? await api.create(deed.object) : await api.patch(deed.ref, deed.change);
    if (!made) throw new Failure(`${describeRef(ref)} already exists. Nothing was changed.`);
  } catch (error) {
    if (!isAboutIt(error)) throw error;
    throw new Failure(plainly(error.reason), failureOf(error).exit);
  }
  return { kind: ref.kind, namespace: ref.namespace ?? "", name: ref.name };
}

/** Returns the manifest to display. For a patch, it contains only the changed fields. */
function written(deed: Deed): object {
  if ("object" in deed) return deed.object;
  const { apiVersion, kind, name, namespace } = deed.ref;
  return { apiVersion, kind, metadata: { name, namespace }, ...deed.change };
}

type Can = ActTold["can"];

/** For each kind, returns the progress and the available follow-up actions. */
const FOLLOWED: Readonly<Record<string, (object: never) => Progress & { readonly can?: Can }>> = {
  MySQLCluster: (object: MySQLCluster) => clusterProgress(object),
  MySQLBackup: (object: MySQLBackup) => backupProgress(object),
  MySQLOperation: (object: MySQLOperation) => {
    const progress = operationProgress(object);
    return { ...progress, can: progress.end || object.spec.cancel ? [] : ["cancel"] };
  },
  MySQLRestore: (object: MySQLRestore) => {
    if (object.spec.conclude !== undefined) return conclusionProgress(object);
    const isOpen = object.status?.phase === "AwaitingConclusion";
    return { ...restoreProgress(object), can: isOpen ? ["accept", "revert"] : [] };
  },
};

export async function actTold({ connection, nowMs }: Room, query: URLSearchParams): Promise<ActTold> {
  const [kind = "", namespace = "", name = ""] = ["kind", "namespace", "name"].map(
    (one) => query.get(one) ?? "",
  );
  const progressOf = FOLLOWED[kind];
  if (!progressOf) throw new Failure(`the console cannot show progress for kind ${kind}`, EXIT.usage);
  const found = await connection.api.get<KubeObject & { readonly spec: { readonly cluster?: string } }>({
    apiVersion: API_VERSION,
    kind,
    namespace,
    name,
  });
  if (!found) throw new Failure(`${kind} ${name} no longer exists in namespace ${namespace}.`, EXIT.absent);
  const { step, detail, end, can = [] } = progressOf(found as never);
  const { apiVersion, metadata, spec } = found;
  const yaml = yamlOf({ apiVersion, kind, metadata: { name, namespace }, spec });
  const since = metadata.creationTimestamp;
  const cluster = spec.cluster ?? name;
  return { nowMs: nowMs(), kind, name, cluster, since, step, detail, end, yaml, can };
}
