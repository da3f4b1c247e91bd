/**
 * Decides whether a new cluster may start on the volumes that an earlier cluster of the same name has left behind
 * (ADR 0155). Admission and the controller share this decision. Pure.
 */
import { isMigrationCheck } from "../kinds/bootstrap";
import { usesEphemeralStorage } from "../kinds/ephemeralStorage";
import { ANNOTATION, FILL_IN_PROGRESS } from "../kinds/labels";
import { applyClusterDefaults, type MySQLCluster } from "../kinds/mysqlcluster";
import { parseInstanceOrdinal } from "../kinds/names";
import { formatFieldPath, rejectField, type FieldPath, type ValidationProblem } from "../kinds/problem";
import { toCanonicalJson } from "../kinds/sortedJson";
import { compareSeries, getMysqlSeriesName } from "../mysql/versions";
import {
  DEFAULT_APPLICATION,
  getDataOrigin,
  inferDataOrigin,
  readDataOrigin,
  type DataClaim,
  type DataOrigin,
} from "./dataOrigin";

type Manifest = Pick<MySQLCluster, "metadata" | "spec">;

/** Ignores claims that are being deleted. The result is in the order of `claims`. */
export function listInstancesWithVolumes(clusterName: string, claims: readonly DataClaim[]): string[] {
  return claims.flatMap(({ metadata: { name, deletionTimestamp } }) => {
    const instance = /^data-(.+)-0$/.exec(name)?.[1];
    const belongsToCluster =
      instance !== undefined && parseInstanceOrdinal(clusterName, instance) !== undefined;
    return belongsToCluster && deletionTimestamp === undefined ? [instance] : [];
  });
}

export const selectDataClaims = <C extends DataClaim>(clusterName: string, claims: readonly C[]): C[] =>
  claims.filter((claim) => listInstancesWithVolumes(clusterName, [claim]).length > 0);

/** A volume that a Job has not finished filling holds nothing, and is filled again. */
export const selectClaimsWithData = <C extends DataClaim>(clusterName: string, claims: readonly C[]): C[] =>
  selectDataClaims(clusterName, claims).filter(
    ({ metadata }) => metadata.annotations?.[ANNOTATION.restored] !== FILL_IN_PROGRESS,
  );

export interface RetainedVolumeFacts {
  /** The claims of the namespace. */
  readonly claims: readonly DataClaim[];
  /** The names in the retained Secret `<cluster>-app`. They stand in for those that old volumes do not record. */
  readonly application?: Pick<DataOrigin, "database" | "owner">;
}

const SOURCE_FIELDS = {
  restore: ["spec", "bootstrap", "restore"],
  requestedAt: ["spec", "bootstrap", "restore"],
  clone: ["spec", "bootstrap", "clone"],
  snapshot: ["spec", "storage", "dataSource"],
  migration: ["spec", "replicaOf"],
  sql: ["spec", "bootstrap", "init"],
} as const satisfies Partial<Record<keyof DataOrigin, FieldPath>>;

const hasSameNames = (a: DataOrigin, b: DataOrigin): boolean =>
  a.database === b.database && a.owner === b.owner;

/** Returns the field that asks for data which the volumes do not hold. A request may be removed, but not changed. */
function findUnmetRequest(manifest: Manifest, origin: DataOrigin): FieldPath | undefined {
  const requested = getDataOrigin(manifest);
  const sources = (Object.keys(SOURCE_FIELDS) as (keyof typeof SOURCE_FIELDS)[]).filter(
    (key) => requested[key] !== undefined,
  );
  const unmet = sources.find((key) => toCanonicalJson(requested[key]) !== toCanonicalJson(origin[key]));
  if (unmet !== undefined) return SOURCE_FIELDS[unmet];
  const { bootstrap, replicaOf } = manifest.spec;
  const asksForNames = bootstrap?.init !== undefined || (sources.length === 0 && replicaOf === undefined);
  return asksForNames && !hasSameNames(requested, origin) ? SOURCE_FIELDS.sql : undefined;
}

const listAnnotations = (claims: readonly DataClaim[], key: string): string[] =>
  claims.flatMap(({ metadata }) => metadata.annotations?.[key] ?? []);

/** A later series would convert the data irreversibly, without the upgrade check and before any replica cluster. */
function rejectOtherSeries({ metadata, spec }: Manifest, claims: readonly DataClaim[]): ValidationProblem[] {
  const series = getMysqlSeriesName(applyClusterDefaults(spec).version);
  const recorded = listAnnotations(claims, ANNOTATION.dataSeries);
  const [found] = recorded;
  const isAccepted =
    recorded.includes(series) || metadata.annotations?.[ANNOTATION.upgradeChecked] === series;
  if (found === undefined || isAccepted) return [];
  const problem = `the retained volumes of an earlier cluster named ${metadata.name} hold data of MySQL ${found}`;
  const remedy =
    compareSeries(series, found) < 0
      ? `Create the cluster with version "${found}". MySQL ${series} cannot open data of a later series.`
      : `Create the cluster with version "${found}", and upgrade it afterwards. To skip the upgrade check instead, set the annotation ${ANNOTATION.upgradeChecked}: "${series}".`;
  return [rejectField(["spec", "version"], problem, { got: series, remedy })];
}

function describeRecordedEncryption(claims: readonly DataClaim[]): string | undefined {
  const [encryption] = listAnnotations(claims, ANNOTATION.dataEncryption);
  return encryption && `with spec.encryption: ${encryption}`;
}

function findEncryptionConflict(
  { spec }: Manifest,
  claims: readonly DataClaim[],
): [problem: string, change: string] | undefined {
  const withKey = describeRecordedEncryption(claims);
  if (withKey) return spec.encryption ? undefined : ["are encrypted", withKey];
  // Volumes from before 0.7.0 record neither their series nor their encryption.
  const isKnown = listAnnotations(claims, ANNOTATION.dataSeries).length > 0;
  return spec.encryption && isKnown ? ["are not encrypted", "without spec.encryption"] : undefined;
}

/** Describes the manifest that opens the volumes as they are, in place of the request at `path`. */
function describeWayToKeep(path: FieldPath, origin: DataOrigin, claims: readonly DataClaim[]): string {
  const field = path[1] === "bootstrap" ? "spec.bootstrap" : formatFieldPath(path);
  const needsNames = !hasSameNames(origin, DEFAULT_APPLICATION);
  const changes = [
    !(needsNames && field === "spec.bootstrap") && `without ${field}`,
    needsNames && `with spec.bootstrap: {init: {database: ${origin.database}, owner: ${origin.owner}}}`,
    describeRecordedEncryption(claims),
  ];
  return changes.filter(Boolean).join(" and ");
}

/** Applies only to a cluster that has no ID yet. One with an ID has chosen its volumes. */
export function validateRetainedVolumes(
  manifest: Manifest,
  { claims, application }: RetainedVolumeFacts,
): ValidationProblem[] {
  const { metadata, spec } = manifest;
  const isEphemeral = usesEphemeralStorage(spec);
  const retained = (isEphemeral ? selectDataClaims : selectClaimsWithData)(metadata.name, claims);
  if (retained.length === 0) return [];
  const names = retained.map((claim) => claim.metadata.name).sort();
  const reject = (path: FieldPath, problem: string, change = `without ${formatFieldPath(path)}`) => [
    rejectField(
      path,
      `the retained volumes of an earlier cluster named ${metadata.name} ${problem}: ${names.join(", ")}`,
      {
        remedy: `To use their data, create the cluster ${change}. Otherwise choose another name, or delete them with: kubectl delete pvc ${names.join(" ")} -n ${metadata.namespace}`,
      },
    ),
  ];
  // The cluster would take over the Secrets of the volumes, and overwrite the cluster ID that is stored there.
  if (isEphemeral) return reject(["spec", "storage", "emptyDir"], "still exist");
  // The production policy does not apply to a check, which would start the earlier cluster instead.
  if (isMigrationCheck(manifest))
    return reject(
      ["spec", ...(spec.replicaOf ? ["replicaOf"] : ["bootstrap", "clone"]), "checkOnly"],
      "still exist",
      "from its own manifest",
    );
  const origin = readDataOrigin(retained) ?? {
    ...inferDataOrigin(manifest, retained),
    ...(spec.bootstrap?.init && application),
  };
  const path = findUnmetRequest(manifest, origin);
  if (path !== undefined) return reject(path, "hold other data", describeWayToKeep(path, origin, retained));
  const conflict = findEncryptionConflict(manifest, retained);
  return conflict ? reject(["spec", "encryption"], ...conflict) : rejectOtherSeries(manifest, retained);
}
