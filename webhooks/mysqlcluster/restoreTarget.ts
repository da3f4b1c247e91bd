/** Validates the source and recovery target of a new cluster (spec.bootstrap.restore) beyond the schema. */
import { hasChanged } from "../../api/plan/diff";
import { firstData } from "../../api/plan/firstData";
import { countGtid, parseGtidSet } from "../../api/mysql/gtid";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { advise, plan, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { beforeBackup, isTime } from "../common/moment";
import type { Change, Facts } from "./rule";

const AT: Path = ["spec", "bootstrap", "restore"];

export function validateRestoreTarget({ next, previous, facts }: Change): Problem[] {
  const { to, skipGtids } = next.spec.bootstrap?.restore ?? {};
  if (previous !== undefined) return [];
  return [
    ...(to?.time === undefined ? [] : moment(to.time, next, facts)),
    ...(to?.gtid === undefined ? [] : transactions([...AT, "to", "gtid"], to.gtid)),
    ...(to?.beforeGtid === undefined ? [] : transactions([...AT, "to", "beforeGtid"], to.beforeGtid, 1)),
    ...(skipGtids === undefined ? [] : transactions([...AT, "skipGtids"], skipGtids)),
    ...(skipGtids !== undefined && to === undefined
      ? [
          refuse(
            [...AT, "skipGtids"],
            "requires a recovery target, because transactions can be skipped only during binary log replay",
            { remedy: "Set spec.bootstrap.restore.to." },
          ),
        ]
      : []),
  ];
}

function moment(time: string, { spec }: MySQLCluster, { backups = [], now }: Facts): Problem[] {
  const named = backups.find(({ metadata }) => metadata.name === spec.bootstrap?.restore?.backup);
  const say = (what: string, remedy: string) => [refuse([...AT, "to", "time"], what, { got: time, remedy })];
  if (!isTime(time)) return say("is not a valid date", "Check the day and month.");
  const early = beforeBackup(time, named?.status?.endTime);
  if (early !== undefined) return say("is outside the recovery window", early);
  if (now === undefined || Date.parse(time) <= now.getTime()) return [];
  return say("is in the future", "Use a time in the past, or set latest: true.");
}

function transactions(path: Path, text: string, most = Infinity): Problem[] {
  const count = counted(text);
  if (count !== undefined && count > 0 && count <= most) return [];
  const what = most === 1 ? "must be a single GTID" : "must be a GTID set";
  return [refuse(path, what, { got: text, remedy: "Use a value such as uuid:23." })];
}

function counted(text: string): number | undefined {
  try {
    return countGtid(parseGtidSet(text));
  } catch {
    return undefined;
  }
}

/** Shows which data is restored, which matters when a user reapplies an old manifest. */
export function planFirstData({ next, previous, facts: { backups = [] } }: Change): Problem[] {
  const restore = next.spec.bootstrap?.restore;
  if (restore === undefined || previous !== undefined) return [];
  const { name } = next.metadata;
  const { what, newer } = firstData({ name, restore, backups });
  const passedOver = newer === undefined ? "" : `; a newer backup exists: ${newer}`;
  return [plan(AT, `${name} is restored from ${what}, unless it has retained volumes${passedOver}`)];
}

/**
 * The field applies only while the cluster has no data. Changing it during the restore would mix two backups
 * on one volume.
 */
export function validateFixedRestore({ next, previous }: Change): Problem[] {
  const [before, after] = [previous?.spec.bootstrap?.restore, next.spec.bootstrap?.restore];
  if (previous === undefined || !hasChanged(before, after)) return [];
  const { name } = next.metadata;
  if (!hasData(previous)) {
    const remedy = `Wait until ${name} is Ready, or delete and recreate it.`;
    return [refuse(AT, "cannot be changed until the cluster is initialised", { remedy })];
  }
  const then =
    after === undefined
      ? "If it is recreated without its volumes, it will start empty"
      : "spec.bootstrap.restore applies only if the cluster is recreated";
  return [advise(AT, `${name} keeps its current data. ${then}.`)];
}

const hasData = ({ metadata, status }: MySQLCluster): boolean =>
  metadata.annotations?.[ANNOTATION.initialised] === "true" || status?.primary !== undefined;
