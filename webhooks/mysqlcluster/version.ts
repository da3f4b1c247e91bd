/** Validates MySQL versions and upgrade paths. */
import { withDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { refuse, type Problem } from "../../api/kinds/problem";
import { seriesBetween } from "../../api/mysql/series";
import {
  KNOWN_SERIES,
  compareSeries,
  parseVersion,
  patchOf,
  seriesOf,
  shippedPatch,
} from "../../api/mysql/versions";
import { isAllowed } from "../../api/kinds/waivers";
import type { Change } from "./rule";

const PATH = ["spec", "version"];

/**
 * The version must be in the compatibility table. A series downgrade is always rejected, because mysqld
 * cannot open newer data (MySQL 9.7 Reference Manual, "Downgrading MySQL"). `porpoise.dev/allow: downgrade`
 * permits a downgrade within an LTS series.
 */
export function validateVersion(change: Change): Problem[] {
  const { next, previous } = change;
  const version = String(withDefaults(next.spec).version);
  const before = previous && versionBefore(previous, version);
  const wrong = before === undefined ? [] : validateStep(before, version, isAllowed(next, "downgrade"));
  const series = seriesOf(version);
  if (!KNOWN_SERIES.includes(series)) return wrong.length > 0 ? wrong : [unknown(version, KNOWN_SERIES)];
  const known = [series, shippedPatch(series) ?? []].flat();
  return hasImage(change, version) ? wrong : [...wrong, unknown(version, known)];
}

function validateStep(before: string, version: string, downgradeAllowed: boolean): Problem[] {
  const got = `${before} -> ${version}`;
  if (goesBack(before, version, downgradeAllowed)) {
    const remedy = `Restore ${article(version)} ${version} backup.`;
    return [refuse(PATH, "cannot be downgraded", { got, remedy })];
  }
  const between = seriesBetween(seriesOf(before), seriesOf(version));
  if (between.length === 0) return [];
  const remedy = `Upgrade to ${between.join(", then to ")} first.`;
  return [refuse(PATH, `an upgrade cannot skip ${between.join(", ")}`, { got, remedy })];
}

/** YAML parses an unquoted 8.0 as 8, which gets its own remedy. */
function unknown(got: string, known: readonly string[]): Problem {
  const meant = known.find((series) => series === `${got}.0`);
  const remedy =
    meant === undefined ? `Supported versions: ${known.join(", ")}.` : `Write "${meant}", with the quotes.`;
  return refuse(PATH, "is not a supported MySQL version", { got, remedy });
}

/**
 * An image is available for a series, for the patch release that Porpoise ships, and with a custom image or
 * catalog. The running version also counts, so that an operator upgrade does not lock a cluster that pins a
 * patch release.
 */
function hasImage({ next, previous }: Change, version: string): boolean {
  const { series = "", patch } = parseVersion(version) ?? {};
  if (
    patch === undefined ||
    (next.spec.image ?? next.spec.imageCatalog) !== undefined ||
    version === shippedPatch(series)
  )
    return true;
  return previous?.spec.image === undefined && version === patchOf(next.status?.version);
}

/**
 * Returns the version before a change, with the same precision as `next`. If the spec named only a series,
 * the patch release comes from the status. The primary is upgraded last, so while it runs an older version
 * than the spec, the data is still in that version and the upgrade can be rolled back.
 */
export function versionBefore({ spec, status }: Pick<MySQLCluster, "spec" | "status">, next: string): string {
  const version = String(withDefaults(spec).version);
  const runs = patchOf(status?.version);
  if (runs !== undefined && goesBack(version, runs, false)) return runs;
  const isNamed = parseVersion(version)?.patch !== undefined || parseVersion(next)?.patch === undefined;
  return !isNamed && runs?.startsWith(`${version}.`) ? runs : version;
}

/** `downgradeAllowed` permits a downgrade only within a series. */
export function goesBack(before: string, version: string, downgradeAllowed: boolean): boolean {
  const [old, wanted] = [parseVersion(before), parseVersion(version)];
  if (old === undefined || wanted === undefined) return false;
  const order = compareSeries(wanted.series, old.series);
  if (order !== 0) return order < 0;
  if (old.patch === undefined || wanted.patch === undefined) return false;
  return wanted.patch < old.patch && !downgradeAllowed;
}

const article = (version: string): string => (/^(8|11|18)/.test(version) ? "an" : "a");
