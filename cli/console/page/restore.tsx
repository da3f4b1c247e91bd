import type { JSX } from "preact";
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import {
  getBackupDataTime,
  isOfFormerHistory,
  sortBackupsNewestFirst,
} from "../../../api/plan/recoverableBackups";
import { formatUtcTimestamp } from "../../plugin/framework/times";
import { getVisibleItems } from "../../plugin/status/accessors";
import { buildRecoveryWindow, selectRestoreDefaults, type RecoveryWindow } from "../model/recoveryWindow";
import { describeBackupContents } from "../model/timeline";
import type { ClusterDetailsResponse } from "../model/wire";
import type { ConsoleActionRequest } from "../model/actions";
import { RadioGroup, TextField, type FormValues, type FormState } from "./fields";
import { DifferenceChoices } from "./differences";
import { Timestamp } from "./components";
import { buildClusterPageLink } from "./routes";
import { type ClusterFormProps, ActionFormPage, createActionRequestBuilder } from "./actionForm";

export function RestoreForm({ facts, route }: ClusterFormProps): JSX.Element {
  const { cluster } = facts;
  const pitrRanges = buildRecoveryWindow(facts)?.pitrRanges ?? [];
  const defaults = selectRestoreDefaults(facts);
  const [at, backup] = [route.query.get("at"), route.query.get("backup")];
  const targetMs = at === null ? (defaults.timeMs ?? NaN) : Date.parse(at);
  const initialValues: FormValues = {
    where: "new",
    into: `${cluster.metadata.name}-restored`,
    from: backup === null && (at !== null || defaults.timeMs !== undefined) ? "moment" : "backup",
    moment: Number.isNaN(targetMs) ? "" : formatUtcTimestamp(targetMs),
    backup: backup ?? defaults.backup?.name ?? "",
  };
  const buildRequest = (fields: FormValues): ConsoleActionRequest => {
    const { from, moment: time = "", backup: chosen = "", ...others } = fields;
    const source: FormValues = from === "moment" ? { time } : { backup: chosen };
    return createActionRequestBuilder(cluster, "restore")({ ...others, ...source });
  };
  return (
    <ActionFormPage
      {...{
        title: "Restore",
        submitLabel: "Restore",
        backLink: buildClusterPageLink(cluster),
        initialValues,
        buildRequest,
      }}
      description="Restoring into a new cluster leaves the original unchanged, so you can compare them before you move the application."
    >
      {(form) => (
        <>
          <Source {...{ form, facts, pitrRanges }} />
          <Target {...{ form, name: cluster.metadata.name }} />
          <details>
            <summary>If an earlier attempt stopped because the data differs</summary>
            <DifferenceChoices {...form} />
          </details>
        </>
      )}
    </ActionFormPage>
  );
}

function Source({
  form,
  facts,
  pitrRanges,
}: {
  readonly form: FormState;
  readonly facts: ClusterDetailsResponse;
  readonly pitrRanges: RecoveryWindow["pitrRanges"];
}): JSX.Element {
  // The status does not know the range of every earlier history.
  const hasArchive = pitrRanges.length > 0 || resolveArchiveSettings(facts.cluster.spec) !== undefined;
  const good = sortBackupsNewestFirst(
    getVisibleItems(facts.backups).filter(({ status }) => status?.phase === "Succeeded"),
  );
  return (
    <>
      <RadioGroup
        {...{ ...form, name: "from", label: "Source" }}
        choices={[
          ...(hasArchive ? [{ value: "moment", label: "A point in time" }] : []),
          { value: "backup", label: "A backup" },
        ]}
      />
      {form.fields["from"] === "moment" && hasArchive ? (
        <TextField
          {...{ ...form, name: "moment", label: "Target time (UTC)" }}
          hint={
            <>
              {pitrRanges.map(({ fromMs, toMs }) => (
                <span key={fromMs}>
                  From <Timestamp atMs={fromMs} /> to <Timestamp atMs={toMs} />.{" "}
                </span>
              ))}
              For a local time, replace Z with an offset, such as +01:00.
            </>
          }
        />
      ) : (
        <RadioGroup
          {...{ ...form, name: "backup", label: "Backup" }}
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
    describeBackupContents(backup),
    backup.status?.size,
    isOfFormerHistory(backup, cluster) && "from a history that the cluster has abandoned",
  ]
    .filter(Boolean)
    .join(", ");
}

function Target({ form, name }: { readonly form: FormState; readonly name: string }): JSX.Element {
  return (
    <>
      <RadioGroup
        {...{ ...form, name: "where", label: "Destination" }}
        choices={[
          { value: "new", label: "A new cluster" },
          {
            value: "here",
            label: `In place, replacing the data of ${name}`,
            hint: "can be reverted until you accept the restore",
          },
        ]}
      />
      {form.fields["where"] === "here" ? (
        <>
          <TextField
            {...{ ...form, name: "databases", label: "Databases", hint: "Leave empty for all databases." }}
          />
          <TextField {...{ ...form, name: "confirm", label: `Type ${name} to confirm` }} />
        </>
      ) : (
        <TextField {...{ ...form, name: "into", label: "Name of the new cluster" }} />
      )}
    </>
  );
}
