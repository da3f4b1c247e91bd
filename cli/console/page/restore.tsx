/** The restore form, which selects the source and the destination. */
import type { JSX } from "preact";
import { describeBackupSize, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import {
  getBackupDataTime,
  isOfFormerHistory,
  sortBackupsNewestFirst,
} from "../../../api/plan/recoverableBackups";
import { formatUtcTimestamp } from "../../plugin/framework/times";
import { getVisibleItems } from "../../plugin/status/accessors";
import { buildRecoveryWindow, type RecoveryWindow } from "../model/recoveryWindow";
import type { ClusterDetailsResponse } from "../model/wire";
import type { ConsoleActionRequest } from "../model/actions";
import { RadioGroup, TextField, type FormValues, type FormState } from "./fields";
import { Timestamp } from "./components";
import { buildClusterPageLink, type ConsoleRoute } from "./routes";
import { ActionFormPage, createActionRequestBuilder } from "./actionForm";

interface RestoreFormProps {
  readonly facts: ClusterDetailsResponse;
  readonly route: ConsoleRoute;
}

export function RestoreForm({ facts, route }: RestoreFormProps): JSX.Element {
  const { cluster, nowMs } = facts;
  const range = buildRecoveryWindow(facts);
  const reach = range?.reach;
  const [at, backup] = [route.query.get("at"), route.query.get("backup")];
  const targetMs = at === null ? (reach?.toMs ?? nowMs) : Date.parse(at);
  const first: FormValues = {
    where: "new",
    into: `${cluster.metadata.name}-restored`,
    from: backup === null && reach ? "moment" : "backup",
    moment: Number.isNaN(targetMs) ? "" : formatUtcTimestamp(targetMs),
    backup: backup ?? range?.backups.at(-1)?.name ?? "",
  };
  const wish = (fields: FormValues): ConsoleActionRequest => {
    const { from, moment: time = "", backup: chosen = "", ...others } = fields;
    return createActionRequestBuilder(
      cluster,
      "restore",
    )({ ...others, ...(from === "moment" ? { time } : { backup: chosen }) });
  };
  return (
    <ActionFormPage
      {...{ title: "Restore", verb: "Restore", back: buildClusterPageLink(cluster), first, wish }}
      about="Restoring into a new cluster leaves the original unchanged, so you can compare them before you move the application."
    >
      {(filled) => (
        <>
          <Source {...{ filled, facts, reach }} />
          <Target {...{ filled, name: cluster.metadata.name }} />
        </>
      )}
    </ActionFormPage>
  );
}

function Source({
  filled,
  facts,
  reach,
}: {
  readonly filled: FormState;
  readonly facts: ClusterDetailsResponse;
  readonly reach: RecoveryWindow["reach"];
}): JSX.Element {
  const good = sortBackupsNewestFirst(
    getVisibleItems(facts.backups).filter(({ status }) => status?.phase === "Succeeded"),
  );
  return (
    <>
      <RadioGroup
        {...{ ...filled, name: "from", label: "Source" }}
        choices={[
          ...(reach ? [{ value: "moment", label: "A point in time" }] : []),
          { value: "backup", label: "A backup" },
        ]}
      />
      {filled.fields["from"] === "moment" && reach ? (
        <TextField
          {...{ ...filled, name: "moment", label: "Target time (UTC)" }}
          hint={
            <>
              From <Timestamp atMs={reach.fromMs} /> to <Timestamp atMs={reach.toMs} />. For a local time,
              replace Z with an offset, such as +01:00.
            </>
          }
        />
      ) : (
        <RadioGroup
          {...{ ...filled, name: "backup", label: "Backup" }}
          choices={good.map((backup) => ({
            value: backup.metadata.name,
            label: backup.metadata.name,
            hint: describeBackupChoice(backup, facts.cluster),
          }))}
        />
      )}
    </>
  );
}

function describeBackupChoice(backup: MySQLBackup, cluster: MySQLCluster): string {
  const time = getBackupDataTime(backup);
  return [
    time && formatUtcTimestamp(Date.parse(time)),
    describeBackupSize(backup.status),
    isOfFormerHistory(backup, cluster) && "from a history that the cluster has abandoned",
  ]
    .filter(Boolean)
    .join(", ");
}

function Target({ filled, name }: { readonly filled: FormState; readonly name: string }): JSX.Element {
  return (
    <>
      <RadioGroup
        {...{ ...filled, name: "where", label: "Destination" }}
        choices={[
          { value: "new", label: "A new cluster" },
          {
            value: "here",
            label: `In place, replacing the data of ${name}`,
            hint: "can be reverted until you accept the restore",
          },
        ]}
      />
      {filled.fields["where"] === "here" ? (
        <>
          <TextField
            {...{ ...filled, name: "databases", label: "Databases", hint: "Leave empty for all databases." }}
          />
          <TextField {...{ ...filled, name: "confirm", label: `Type ${name} to confirm` }} />
        </>
      ) : (
        <TextField {...{ ...filled, name: "into", label: "Name of the new cluster" }} />
      )}
    </>
  );
}
