import { applyClusterDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { createAdvice, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { getCurrentAdoptedImage } from "../../api/mysql/catalog";
import { resolveComponentImage } from "../../api/mysql/images";
import { listIntermediateSeries } from "../../api/mysql/series";
import {
  SUPPORTED_MYSQL_SERIES,
  compareSeries,
  parseMysqlVersion,
  extractPatchVersion,
  getMysqlSeriesName,
  getShippedPatchVersion,
} from "../../api/mysql/versions";
import { hasWaiver } from "../../api/kinds/waivers";
import type { ClusterAdmissionChange } from "./rule";

const PATH = ["spec", "version"];

/**
 * The version must be in the compatibility table. A series downgrade is always rejected, because mysqld
 * cannot open newer data (MySQL 9.7 Reference Manual, "Downgrading MySQL"). `porpoise.dev/allow: downgrade`
 * permits a downgrade within an LTS series.
 */
export function validateMysqlVersion(change: ClusterAdmissionChange): ValidationProblem[] {
  const { next, previous } = change;
  const version = String(applyClusterDefaults(next.spec).version);
  const before = previous && resolvePreviousVersion(previous, version);
  const errors =
    before === undefined ? [] : validateUpgradePath(before, version, hasWaiver(next, "downgrade"));
  const series = getMysqlSeriesName(version);
  if (!SUPPORTED_MYSQL_SERIES.includes(series))
    return errors.length > 0 ? errors : [rejectUnknownVersion(version, SUPPORTED_MYSQL_SERIES)];
  const known = [series, getShippedPatchVersion(series) ?? []].flat();
  return hasImage(change, version) ? errors : [...errors, rejectUnknownVersion(version, known)];
}

/**
 * A patch version selects the tag of its series, which the official image moves with each patch. Switching to
 * the patch's tag would restart the pods, and mirrors may not have it, so the user opts in with `spec.image`.
 */
export function warnUnpinnedPatchVersion({ next, facts }: ClusterAdmissionChange): ValidationProblem[] {
  const spec = applyClusterDefaults(next.spec);
  const { series, patch } = parseMysqlVersion(spec.version) ?? {};
  const engine = facts.mysqlImage;
  if (patch === undefined || engine === undefined) return [];
  if (spec.image ?? spec.imageCatalog ?? getCurrentAdoptedImage({ metadata: next.metadata, spec })) return [];
  // The installation's image has its own tag or digest.
  if (resolveComponentImage("engine", spec, { engine }) === engine) return [];
  const text = `Tag ${series} may contain another patch. To pin it, set spec.image: ${engine}:${spec.version}`;
  return [createAdvice(PATH, text)];
}

function validateUpgradePath(before: string, version: string, mayDowngrade: boolean): ValidationProblem[] {
  const got = `${before} -> ${version}`;
  if (isForbiddenDowngrade(before, version, mayDowngrade)) {
    const remedy = `Restore ${article(version)} ${version} backup.`;
    return [rejectField(PATH, "cannot be downgraded", { got, remedy })];
  }
  const between = listIntermediateSeries(getMysqlSeriesName(before), getMysqlSeriesName(version));
  if (between.length === 0) return [];
  const remedy = `Upgrade to ${between.join(", then to ")} first.`;
  return [rejectField(PATH, `an upgrade cannot skip ${between.join(", ")}`, { got, remedy })];
}

/** YAML parses an unquoted 8.0 as 8, which gets its own remedy. */
function rejectUnknownVersion(got: string, known: readonly string[]): ValidationProblem {
  const intended = known.find((series) => series === `${got}.0`);
  const remedy =
    intended === undefined
      ? `Supported versions: ${known.join(", ")}.`
      : `Write "${intended}", with the quotes.`;
  return rejectField(PATH, "is not a supported MySQL version", { got, remedy });
}

/**
 * An image is available for a series, for the patch release that Porpoise ships, and with a custom image or
 * catalog. The running version also counts, so that an operator upgrade does not lock a cluster that pins a
 * patch release.
 */
function hasImage({ next, previous }: ClusterAdmissionChange, version: string): boolean {
  const { series = "", patch } = parseMysqlVersion(version) ?? {};
  if (
    patch === undefined ||
    (next.spec.image ?? next.spec.imageCatalog) !== undefined ||
    version === getShippedPatchVersion(series)
  )
    return true;
  return previous?.spec.image === undefined && version === extractPatchVersion(next.status?.version);
}

/**
 * Returns the version before a change, with the same precision as `next`. If the spec named only a series,
 * the patch release comes from the status. The primary is upgraded last, so while it runs an older version
 * than the spec, the data is still in that version and the upgrade can be rolled back.
 */
export function resolvePreviousVersion(
  { spec, status }: Pick<MySQLCluster, "spec" | "status">,
  next: string,
): string {
  const version = String(applyClusterDefaults(spec).version);
  const runs = extractPatchVersion(status?.version);
  if (runs !== undefined && isForbiddenDowngrade(version, runs, false)) return runs;
  const isNamed =
    parseMysqlVersion(version)?.patch !== undefined || parseMysqlVersion(next)?.patch === undefined;
  return !isNamed && runs?.startsWith(`${version}.`) ? runs : version;
}

/** `downgradeAllowed` permits a downgrade only within a series. */
export function isForbiddenDowngrade(before: string, version: string, downgradeAllowed: boolean): boolean {
  const [old, desired] = [parseMysqlVersion(before), parseMysqlVersion(version)];
  if (old === undefined || desired === undefined) return false;
  const order = compareSeries(desired.series, old.series);
  if (order !== 0) return order < 0;
  if (old.patch === undefined || desired.patch === undefined) return false;
  return desired.patch < old.patch && !downgradeAllowed;
}

const article = (version: string): string => (/^(8|11|18)/.test(version) ? "an" : "a");
