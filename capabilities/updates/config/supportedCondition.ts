/** Computes the Supported condition: whether the running MySQL series still receives upstream fixes. Pure. */
import { findMysqlSeries, findNextSeries, getSeriesSupportStatus } from "../../../api/mysql/series";
import { getMysqlSeriesName, extractPatchVersion } from "../../../api/mysql/versions";
import {
  falseCondition,
  trueCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

export function computeSupportedCondition({ cluster, members, now }: ClusterStatusContext): ConditionFinding {
  const version = members.writer?.mysqlVersion ?? cluster.status?.version ?? String(cluster.spec.version);
  return evaluateVersionSupport(version, now);
}

/** `version` may come from the server or from the spec. */
export function evaluateVersionSupport(version: string, now: Date): ConditionFinding {
  const series = getMysqlSeriesName(extractPatchVersion(version) ?? version);
  const known = findMysqlSeries(series);
  if (known === undefined)
    return trueCondition("Supported", `No end-of-life date is known for MySQL ${version}.`);
  const next = findNextSeries(series);
  const remedy = next === undefined ? "" : ` Upgrade to ${next}.`;
  const state = getSeriesSupportStatus(series, now);
  if (state === "ended")
    return falseCondition(
      "Supported",
      "VersionEnded",
      `MySQL ${series} reached end of life on ${known.endOfLife} and no longer receives security fixes.${remedy}`,
    );
  if (state === "ending")
    return falseCondition(
      "Supported",
      "VersionEnding",
      `MySQL ${series} reaches end of life on ${known.endOfLife}.${remedy}`,
    );
  return trueCondition("Supported", `MySQL ${series} is supported until ${known.endOfLife}.`);
}
