/**
 * What the controller's watches wake: the cluster that something is about, and the records about it. A
 * namespace that refuses them (403) is no reason to know nothing of the others.
 */
import { API_VERSION } from "../api/kinds/names";
import type { DeclaredObjects } from "./users/loop";
import { Cache } from "../kube/cache";
import { isAbsentKind, isRefusal } from "../kube/errors";
import { type Log } from "../kube/log";
import type { KubeObject } from "../kube/objects";
import type { RefusalListener, Namespaces } from "../kube/scope";
import { clusterOf, hasteOf, newsOf, newsOfPrograms, type Haste } from "../kube/watchEvents";
import type { WatchBoard, WatchSigns } from "../kube/watches";
import type { RecordObject } from "./records/kind";
import type { ObjectLoop } from "./records/loop";
import type { OpenRecords } from "./records/openRecords";
import { WATCHED_KINDS } from "./rights";
import type { Query, Watchable } from "../kube/port";
import { errorText } from "../api/kinds/errorText";

/** Who is told of every object of a kind. */
interface Told {
  readonly kind: Pick<ObjectLoop<never>["kind"], "kind" | "trim">;
  note(object: KubeObject): void;
}

export interface Watching {
  /** Empty = all. */
  readonly namespaces: Namespaces;
  readonly refusals: RefusalListener;
  readonly log: Log;
  /** Who looks after watches. */
  readonly board: WatchBoard;
  /** What is open of each kind of record. */
  readonly records: readonly Pick<OpenRecords<never>, "kind" | "note">[];
  /** Who looks after single objects, whatever their cluster does. */
  readonly loops?: readonly Told[];
  /** Declared accounts and databases, and the Secrets that they use. */
  readonly declared?: Pick<DeclaredObjects, "kinds" | "secrets" | "note" | "gone">;
  /** Something of this cluster has changed, and the cache knows it. */
  wake(cluster: string, haste: Haste): void;
}

/** A cache of the namespaces that are ours; begins with start(). */
export function keepCache(source: Watchable, watching: Watching): Cache {
  const { log, board, wake, namespaces, refusals, records, loops = [], declared } = watching;
  const isDeclared = ({ kind }: KubeObject): boolean =>
    declared?.kinds.some((query) => query.kind === kind) === true;
  const signs = new Map<string, WatchSigns>();
  /** Also one that never came up is to be heard of. */
  const signsOf = (query: Query): WatchSigns => {
    const name = nameOf(query);
    const known = signs.get(name) ?? board.begin(name);
    signs.set(name, known);
    return known;
  };
  const toWake = wakers(records);
  /** What there is to do at once. @returns whether it may wake a cluster */
  const take = (object: KubeObject): boolean => {
    if (isDeclared(object) || object.kind === "Secret") declared?.note(object);
    if (isDeclared(object)) return false;
    const own = loops.filter(({ kind }) => kind.kind === object.kind);
    own.forEach((loop) => loop.note(object));
    return own.length === 0 || records.some(({ kind }) => kind.kind === object.kind);
  };
  const hooks = {
    alive: (query: Query) => {
      signsOf(query).alive();
      if (query.namespace !== undefined) refusals.granted(query.namespace, nameOf(query));
    },
    failed: (query: Query, error: unknown) => {
      if (isRefusal(error) || isAbsentKind(error)) signsOf(query).refused();
      else signsOf(query);
      if (isRefusal(error) && query.namespace !== undefined)
        refusals.refused(query.namespace, nameOf(query), error);
      else log.warn({ watch: nameOf(query), error: errorText(error) }, "watch lost; begins again");
    },
    missed: (query: Query) => signsOf(query).missed(),
    listed: (object: KubeObject) => {
      const isRecord = take(object) && records.some(({ kind }) => kind.kind === object.kind);
      const key = isRecord ? toWake(object) : undefined;
      if (key !== undefined) wake(key, "now");
    },
    gone: (object: KubeObject) => {
      if (isDeclared(object) || object.kind === "Secret") declared?.gone(object);
    },
    changed: (object: KubeObject) => {
      const key = take(object) ? toWake(object) : undefined;
      if (key !== undefined) wake(key, hasteOf(object));
    },
  };
  return new Cache(source, namespaces, {
    hooks,
    kinds: WATCHED_KINDS,
    told: [...toldBy(records, loops), ...(declared ? [...declared.kinds, declared.secrets] : [])],
  });
}

/** These only tell. Whoever acts reads the object itself. */
const toldBy = (records: Watching["records"], loops: NonNullable<Watching["loops"]>): readonly Query[] => [
  ...[...records, ...loops.filter(({ kind }) => !records.some((one) => one.kind.kind === kind.kind))].map(
    ({ kind: { kind, trim } }) => ({
      apiVersion: API_VERSION,
      kind,
      trim: (object: KubeObject) => trim(object) as KubeObject,
    }),
  ),
];

/** Which cluster an object wakes; undefined = none, or it is no news. */
function wakers(records: Watching["records"]): (object: KubeObject) => string | undefined {
  const isNews = newsOf();
  const isNewRecord = newsOf();
  const isNewOfProgram = newsOfPrograms();
  return (object) => {
    if (object.kind === "Pod" && !isNewOfProgram(object)) return undefined;
    const own = records.find(({ kind }) => kind.kind === object.kind);
    if (own) return isNewRecord(object) ? own.note(object as RecordObject as never) : undefined;
    return object.kind !== "MySQLCluster" || isNews(object) ? clusterOf(object) : undefined;
  };
}

const nameOf = ({ kind, namespace }: Query): string =>
  namespace === undefined ? `cache of ${kind}` : `cache of ${kind} in ${namespace}`;
