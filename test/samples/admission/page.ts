/** Generates docs/admission.md from rows.ts. */
import { ANNOTATION, CLEANUP_FINALIZER, LABEL } from "../../../api/kinds/labels";
import { ACCOUNT_REJECTION_ROWS } from "./accountRows";
import { BACKUP_REJECTION_ROWS, RESTORE_REJECTION_ROWS } from "./backupRows";
import type { AdmissionDocRow } from "./fixtures";
import { OPERATION_REJECTION_ROWS } from "./operationRows";
import {
  ADMISSION_ADVICE_ROWS,
  CLUSTER_REJECTION_ROWS,
  OPTION_REJECTION_ROWS,
  MALFORMED_VALUE_ROWS,
} from "./rows";

const INTRODUCTION = `# Admission rules

Porpoise validates resources with CRD schemas and admission webhooks. When \`kubectl apply\` is rejected, the response
lists every problem with its field, its value and a remedy. An accepted request returns two kinds of warning:
\`advice\`, and a \`plan\` of [what the change will do](changes.md). Use \`--dry-run=server\` to see the response without
changing anything.

Some rules have an **override**. To allow such a change anyway, set the override in the \`${ANNOTATION.allow}\`
annotation in the same \`kubectl apply\`, and remove it afterwards. Separate several overrides with commas.

The tables show the start of an example message, without the rejected value and the remedy. The API server itself
enforces the schema rules. The [API reference](api.md) gives the range and format of each field.
`;

const CLOSING_SECTIONS = `Admission does not look up PriorityClasses. The \`Stalled\` condition reports a pod that Kubernetes rejects.

## When the webhooks are unavailable

- Schema rules apply even without the webhooks, and also to \`kubectl scale\`.
- The controller checks the other rules again. If a change breaks one, the controller does not apply it and reports
  the problem in the \`Stalled\` condition. You can then revert the change.
- The controller does not recheck the number of reachable voters, because the primary never removes a voter that the
  quorum needs. Nor does it recheck name collisions, because it
  [never modifies another cluster's objects](deletion.md#object-ownership).

A rule that a new release adds does not apply to an existing cluster until its spec changes. Even then, an option that
has become reserved keeps its value, and names, addresses and character sets are checked only when they change.

If admission cannot read a related object within two seconds, it skips the checks that need that object. The exception
is an operation on a cluster in another namespace, which is rejected.

## Metadata added by admission

| Resource | Added metadata |
| --- | --- |
| every kind except MySQLOperation, MySQLBackupSchedule, MySQLBackupStore and MySQLReadPool | the finalizer \`${CLEANUP_FINALIZER}\` |
| every resource that refers to a cluster | the label \`${LABEL.cluster}\` |
| MySQLOperation, MySQLBackup and MySQLRestore | the annotation \`${ANNOTATION.requestedBy}\`, which names the user who created the resource and replaces any submitted value |

The [API reference](api.md) lists all other defaults.
`;

export function renderAdmissionPage(): string {
  return [
    INTRODUCTION,
    ...renderSection("MySQLCluster", CLUSTER_REJECTION_ROWS),
    ...renderSection("Malformed values", MALFORMED_VALUE_ROWS),
    ...renderSection("MySQL options in `spec.config`", OPTION_REJECTION_ROWS),
    ...renderSection("MySQLOperation", OPERATION_REJECTION_ROWS),
    ...renderSection("MySQLUser and MySQLDatabase", ACCOUNT_REJECTION_ROWS),
    ...renderSection("Backups", BACKUP_REJECTION_ROWS),
    ...renderSection("MySQLRestore", RESTORE_REJECTION_ROWS),
    "## Advice",
    "",
    "Admission warns about settings that have no effect or an unexpected one, and about options, quantities, pod settings,",
    "grants and hosts that MySQL or Kubernetes would reject later. The table gives examples.",
    "A response contains at most 20 advice and plan messages. A long message continues on the next line, after `…`.",
    "",
    "| Situation | Message |",
    "| --- | --- |",
    ...ADMISSION_ADVICE_ROWS.map(
      ({ description, expectedMessage }) => `| ${description} | ${formatCodeCell(expectedMessage)} |`,
    ),
    "",
    CLOSING_SECTIONS,
  ].join("\n");
}

/** A schema rule's message states the whole rule, so its description would only repeat it. */
function renderSection(title: string, rows: readonly AdmissionDocRow[]): string[] {
  const formatMessage = (row: AdmissionDocRow): string =>
    formatCodeCell(removeValueAndRemedy(row.expectedMessage));
  const describeRequest = ({ description, waiver }: AdmissionDocRow): string =>
    waiver === undefined ? description : `${description} (**override:** ${formatCodeCell(waiver)})`;
  const table = rows
    .filter((row) => !row.isSchemaRule)
    .map((row) => `| ${describeRequest(row)} | ${formatMessage(row)} |`);
  const list = rows.filter((row) => row.isSchemaRule).map((row) => `- ${formatMessage(row)}`);
  return [
    `## ${title}`,
    "",
    "| Rejected request | Message |",
    "| --- | --- |",
    ...table,
    "",
    ...(list.length > 0 ? ["Schema rules:", "", ...list, ""] : []),
  ];
}

/** "spec.x: is reserved; got y. Remove it." gives "spec.x: is reserved". */
const removeValueAndRemedy = (message: string): string => message.replace(/(; got |\. [A-Z]).*/, "");

const formatCodeCell = (text: string): string => `\`${text.replaceAll("|", "\\|")}\``;
