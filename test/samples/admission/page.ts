/** Generates docs/admission.md from rows.ts. */
import { ANNOTATION, FINALIZER, LABEL } from "../../../api/kinds/labels";
import { OF_ACCOUNTS } from "./accountRows";
import { OF_BACKUPS, OF_RESTORES } from "./backupRows";
import { BESIDE } from "./beside";
import { BY_SCHEMA } from "./bySchema";
import { ADVICE, OF_CLUSTERS, OF_OPERATIONS, OF_OPTIONS, OF_VALUES, type Row } from "./rows";

const INTRODUCTION = `# Admission rules

Porpoise validates resources with CRD schemas and admission webhooks. When \`kubectl apply\` is rejected, the response
lists every problem with its field, its value and a remedy. An accepted request returns two kinds of warning:
\`advice\`, and a \`plan\` of [what the change will do](changes.md). Use \`--dry-run=server\` to see the response without
changing anything.

**Overriding a rule.** If a table lists an override, set it in the \`${ANNOTATION.allow}\` annotation to allow the
change anyway. Separate several values with commas. Set the annotation in the same \`kubectl apply\`, and remove it
afterwards.

**Unsupported fields** are marked in the [API reference](api.md). They are rejected, never silently ignored.
`;

const CLOSING_SECTIONS = `## When the webhooks are unavailable

- Schema rules apply even without the webhooks, and also to \`kubectl scale\`.
- The controller checks the other rules again. If a change breaks one, the controller does not apply it and reports
  the problem in the \`Stalled\` condition. You can then revert the change.
- The controller does not recheck the number of reachable voters, because the primary never removes a voter that the
  quorum needs. Nor does it recheck name collisions, because it
  [never modifies another cluster's objects](deletion.md#object-ownership).

A new release never rejects settings that an existing cluster already has. For example, an option that becomes reserved
keeps its value.

If admission cannot read a related object within two seconds, it skips the checks that need that object. The exception
is an operation on a cluster in another namespace, which is rejected.

## Metadata added by admission

| Resource | Added metadata |
|---|---|
| every kind except MySQLOperation, MySQLBackupSchedule, MySQLBackupStore and MySQLReadPool | the finalizer \`${FINALIZER}\` |
| every resource that refers to a cluster | the label \`${LABEL.cluster}\` |
| MySQLOperation, MySQLBackup and MySQLRestore | the annotation \`${ANNOTATION.requestedBy}\`, which names the user who created the resource and replaces any submitted value |

The [API reference](api.md) lists all other defaults.
`;

/** Returns the page as unformatted Markdown. */
export function admissionPage(): string {
  return [
    INTRODUCTION,
    ...section("MySQLCluster", OF_CLUSTERS),
    ...section("Malformed values", OF_VALUES),
    ...section("MySQL options in `spec.config`", OF_OPTIONS),
    ...section("MySQLOperation", OF_OPERATIONS),
    ...section("MySQLUser and MySQLDatabase", OF_ACCOUNTS),
    ...section("Backups", OF_BACKUPS),
    ...section("MySQLRestore", OF_RESTORES),
    "## Advice",
    "",
    "A response contains at most 20 advice and plan messages. A long message continues on the next line, after `…`.",
    "",
    "| Situation | Message |",
    "|---|---|",
    ...ADVICE.map(({ what, says }) => `| ${what} | ${code(says)} |`),
    "",
    CLOSING_SECTIONS,
  ].join("\n");
}

function section(title: string, rows: readonly Row[]): string[] {
  const hasWaiver = rows.some(({ waiver }) => waiver !== undefined);
  const head = ["Rejected request", "Message", "Schema rule", ...(hasWaiver ? ["Override"] : [])];
  const lines = rows.map(({ what, says, waiver }) => {
    const cells = [what, code(says), isInSchema(says) ? "yes" : ""];
    return [...cells, ...(hasWaiver ? [waiver === undefined ? "" : code(waiver)] : [])];
  });
  const table = [head, head.map(() => "---"), ...lines].map((cells) => `| ${cells.join(" | ")} |`);
  return [`## ${title}`, "", ...table, ""];
}

const isInSchema = (line: string): boolean => [...BY_SCHEMA, ...BESIDE].some(({ says }) => says === line);

const code = (text: string): string => `\`${text.replaceAll("|", "\\|")}\``;
