/** Derives `status.backup.pageChecks`, which says whose data the backups have verified (ADR 0101). Pure. */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { BackupJobState } from "../jobs/jobState";

type PageCheckStatus = Pick<NonNullable<NonNullable<MySQLCluster["status"]>["backup"]>, "pageChecks">;
export type PageCheck = NonNullable<PageCheckStatus["pageChecks"]>[number];

/** A dump verifies no pages, and a Job that fails for another reason proves nothing. */
export function derivePageCheck(
  { spec, status = {} }: MySQLBackup,
  jobState: BackupJobState<unknown>,
): PageCheck | undefined {
  const { source: instance, sourceUuid: serverUuid, startTime } = status;
  if (spec.method === "dump" || !instance || !serverUuid || !startTime) return undefined;
  const check = { instance, serverUuid, startTime };
  if (jobState.kind === "done") return { ...check, passed: true };
  const corruption = jobState.kind === "failed" ? jobState.corruption : undefined;
  return corruption && { ...check, passed: false, ...corruption };
}

/** Keeps the last check of each instance, until the instance is gone or its data has been replaced. */
export function buildPageCheckStatus(
  before: PageCheckStatus | undefined,
  latest: PageCheck | undefined,
  instances: readonly ObservedInstance[] | undefined,
): PageCheckStatus {
  const byInstance = new Map(before?.pageChecks?.map((check) => [check.instance, check]));
  if (latest && latest.startTime >= (byInstance.get(latest.instance)?.startTime ?? ""))
    byInstance.set(latest.instance, latest);
  const pageChecks = [...byInstance.values()].filter(
    ({ instance, serverUuid }) =>
      instances?.some(
        ({ name, member }) => name === instance && (!member?.serverUuid || member.serverUuid === serverUuid),
      ) ?? true,
  );
  return pageChecks.length === 0 ? {} : { pageChecks };
}
